using Google.Protobuf;
using Trefoil.Primitives;
using Trefoil.Sharding;
using Trefoil.Sharding.Routing;
using Trefoil.TimeSeries.Gather;
using Trefoil.TimeSeries.Gather.Messages;
using Trefoil.TimeSeries.Http;
using Trefoil.TimeSeries.InfluxQl;
using Trefoil.TimeSeries.Model;
using Trefoil.TimeSeries.Patterns;
using Trefoil.TimeSeries.Prometheus;
using Trefoil.TimeSeries.Query;
using Trefoil.TimeSeries.Schema;
using Trefoil.TimeSeries.Store;
using Trefoil.Unit.TimeSeries.Gather;
using Trefoil.Unit.TimeSeries.Prometheus;
using Trefoil.Unit.TimeSeries.Query;
using Trefoil.Wire.LineProtocol;

namespace Trefoil.Unit.Fuzz;

/// <summary>The parsers of time series. A query that parses is also run, on a cluster in memory.</summary>
internal static class TimeSeriesTargets
{
    private static readonly QueryLimits Limits = new()
    {
        MaxBuckets = 500,
        MaxRows = 10_000,
        MaxSeries = 1000,
        Timeout = TimeSpan.FromSeconds(10),
        Memory = new QueryMemory(ParserFuzzTests.IsLong ? 256 << 20 : 8 << 20),
    };

    private static readonly string[] Queries =
    [
        "SELECT v FROM m WHERE «host = 'a№' OR »v > 1 AND «s !~ /x/ AND »time < now() - 1h / 2",
        "SELECT v FROM m WHERE «(v < 1 OR »b = true«)»",
        "SELECT v FROM m WHERE «(»v«) * 2» > «abs(-»pow(v, 2)«)»",
        "SELECT «v + »1 AS a FROM m WHERE «s + »'' != '' AND time > '2020-01-01' «- 1d»",
        "SELECT «difference(»mean(v)«)» FROM m WHERE time >= 0 AND time < 2h GROUP BY time(10m, 1s) fill(linear)",
        "«SELECT max(v) AS v FROM (»SELECT v FROM m«) GROUP BY host»",
        "«SELECT min(*), max(/v/) FROM (»SELECT * FROM m«)»",
        "SELECT «*, »v::float FROM g.autogen./m/ ORDER BY time DESC LIMIT 2 OFFSET 1",
        "EXPLAIN ANALYZE SELECT v FROM «(SELECT v FROM »m«)» WHERE «(time > №s AND v > 1) OR »time < 1h",
        "SELECT «relative_strength_index(»holt_winters(sum(v), 2, 2)«, 2)» FROM m WHERE time < 1h GROUP BY time(9m)",
        "SHOW SERIES CARDINALITY WHERE «time = № OR »time > now() GROUP BY «t№, »*; KILL QUERY 9 ON a",
        "SELECT top(v, host, 2) FROM «m, »m GROUP BY «t№, »* SLIMIT 1 tz('Europe/Zurich')",
        "SELECT «percentile(v, №), »count(distinct(s)) FROM m WHERE «v != № AND »log(2, 2) = sin(1)",
        "SHOW TAG VALUES FROM «/a/, »m WITH KEY IN («a, »host) WHERE «host != '№' AND »true",
        "DELETE FROM /n/ WHERE «(host = '№' AND »host =~ /a/«)» AND time < 1h",
        "CREATE CONTINUOUS QUERY q ON g RESAMPLE EVERY «1s» FOR «9h» BEGIN SELECT «max(v), »top(v, host, 1) INTO o "
            + "FROM m WHERE «v > № AND »time > 0 GROUP BY time(1h, «1m») tz('Europe/Zurich') END",
        "CREATE CONTINUOUS QUERY q ON g BEGIN SELECT sum(v) INTO g..:MEASUREMENT FROM «(SELECT v FROM »m«)» "
            + "GROUP BY time(«1h») END; SHOW CONTINUOUS QUERIES STATUS; DROP CONTINUOUS QUERY q ON g",
        "DROP SERIES FROM n WHERE «host = '№' OR »host = 'a'; «/* */ -- \n»",
        "CREATE DATABASE \"«\\\"»\" WITH DURATION «1h» NAME a; ALTER RETENTION POLICY a ON g DURATION 1d",
    ];

    public static FuzzTarget InfluxQl()
    {
        var (cluster, nonsense) = (Cluster(), new NonsenseQueries(new Prng(1)));
        return new(input => Run(ref cluster, FuzzTargets.Text(input)), Queries)
        {
            Examples = [.. Enumerable.Range(0, 30).Select(_ => System.Text.Encoding.UTF8.GetBytes(nonsense.Next()))],
        };
    }

    public static FuzzTarget Json()
    {
        var cluster = Cluster();
        return new(
            input =>
            {
                QueryParameters.TryReadBound(FuzzTargets.Text(input), out _);
                Run(ref cluster, JsonQuery.TryTranslate(input, out var text) is null ? text : "");
            },
            """{"measurement":"m","filter":"«v = № OR »v > 1","tags":{«"t№":"",»"host":"a"},"fields":[«"v",»"s"]}""",
            """{"measurement":"m","aggregate":{"field":"v","function":"max"},"group_by":["a"],"group_by_time":"1h"}""",
            """{"measurement":"m","time_range":{"start":0,"end":1},"limit":1,"offset":null,"filter":null}""",
            """{"group_by_time":«[{"a":»"\ud800"«}]»}""", """{«"a№":1e99,»"b":true}""");
    }

    public static FuzzTarget Pattern() => new(
        input =>
        {
            var text = FuzzTargets.Text(input);
            new PatternCompiler().Compile(text, out _)?.IsMatch(text[..Math.Min(40, text.Length)]);
        },
        "«(»a«)*»", "^(«web-№\\.a|»b)$", "«(?i:[^\\W[:^alpha:]a-\\x{10f}]|»\\pL«){1,}?»", "«a{0,30}»", "[«[:»]",
        "(?P<«a»>\\Q«(»\\E\\b\\012.\\p{^Greek})", "«(?ms-U)x{1»");

    public static FuzzTarget Lines()
    {
        var loader = new PointLoader();
        return new(
            input => _ = (
                loader.TryRead(input, TimePrecision.Seconds, 0), RepeatedRequests.AllHaveTimes(input, isPacked: false)),
            "m«,t№=a\\ » v=1 1", "m «f№=-1i,»b=t", "m s=\"«\\\"\n»\",u=«1»u -«1»", "«m№ v=1.5e3\n# c\r\n»",
            "m «v=1,»v=2");
    }

    /// <summary>Each input is taken for a Snappy block, a remote write and a remote read.</summary>
    public static FuzzTarget Samples()
    {
        byte[][] messages =
        [
            new Trefoil.TimeSeries.Prometheus.Messages.WriteRequest
            {
                Series =
                    { Remote.Series("__name__=m|a=bbbbbbbbbbbbbbbbbbbbbbbb|c=", (1, 1), (-1, double.NaN), (1, 1)) },
            }.ToByteArray(),
            new Trefoil.TimeSeries.Prometheus.Messages.RemoteRead
            {
                Selections = { Remote.Select("__name__=~m.*|a!=b|c!~(d)") },
            }.ToByteArray(),
        ];
        return new(input =>
        {
            using var body = new WriteBody(new(long.MaxValue), WriteBody.MaxBytes);
            body.Unpack(input);
            var batch = new PointBatch();
            try
            {
                new SampleLoader(batch, WriteBody.MaxBytes).TryRead(input);
                SeriesSelection.Parse(input);
            }
            catch (InvalidDataException)
            {
                // Answered with 400.
            }

            Xunit.Assert.Equal(batch.Count, BatchCheck.Count(batch.Bytes)); // else other owners refuse the batch
        })
        { Examples = [.. messages, .. messages.Select(message => Snappier.Snappy.CompressToArray(message))] };
    }

    /// <summary>The examples are what a coordinator sends for the queries above.</summary>
    public static FuzzTarget Questions()
    {
        var (cluster, asked) = (Cluster(), new List<byte[]>());
        var peer = cluster[1];
        cluster.Said = (_, question, parts) =>
        {
            asked.Add(question.ToByteArray());
            return parts;
        };
        foreach (var query in new FuzzTarget(_ => { }, Queries[..11]).Seeds)
        {
            Run(ref cluster, FuzzTargets.Text(query));
        }

        return new(input => Answer(peer, input)) { Examples = asked };
    }

    public static FuzzTarget Answers() => new(input =>
    {
        var reader = new PartReader();
        reader.Add(input);
        while (reader.Next() is not null)
        {
        }
    })
    { Examples = [.. FuzzTarget.FromGolden("TimeSeries", "parts")] };

    public static FuzzTarget Records() => new(input =>
    {
        var reader = new ByteReader(input);
        _ = (CatalogRecord.TryRead(ref reader), SchemaCodec.TryRead(input), BatchCheck.Count(input));
    })
    {
        Examples =
        [
            .. FuzzTarget.FromGolden("TimeSeries", "log-records"),
            .. FuzzTarget.FromGolden("TimeSeries", "schema-records"),
        ],
    };

    private static AskedCluster Cluster()
    {
        var placement = new ShardPlacement(new ShardingStrategy.BySeries(), 2);
        var cluster = new AskedCluster(placement, shard => [shard], Limits);
        cluster.Write(NonsenseQueries.Points);
        return cluster;
    }

    private static void Run(ref AskedCluster cluster, string query)
    {
        if (ParsedQuery.Parse(query) is not ParsedQuery.Parsed { Statements: var statements })
        {
            return;
        }

        _ = cluster[0].Engine.RunAsync(statements, new QueryRequest { Database = "g" }).ToBlockingEnumerable().Count();
        if (!statements.All(statement => statement is Statement.Select or Statement.ShowSchema))
        {
            cluster.Dispose();
            cluster = Cluster();
        }
    }

    private static void Answer(AskedStore peer, byte[] input)
    {
        try
        {
            var writer = new PartWriter();
            foreach (var part in peer.Parts.Answer(Question.Parser.ParseFrom(input), CancellationToken.None))
            {
                writer.Write(part);
            }
        }
        catch (InvalidProtocolBufferException)
        {
            // The library's refusal, before any code of ours.
        }
    }
}
