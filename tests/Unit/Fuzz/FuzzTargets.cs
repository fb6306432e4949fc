using System.Text;
using Trefoil.Admin.Snapshots;
using Trefoil.Assertions.Cluster;
using Trefoil.Assertions.Engine;
using Trefoil.Assertions.Http;
using Trefoil.Assertions.Learning;
using Trefoil.Assertions.Lenses;
using Trefoil.Assertions.Model;
using Trefoil.Assertions.Records;
using Trefoil.Assertions.Reliability;
using Trefoil.Client;
using Trefoil.Consensus;
using Trefoil.Consensus.Machines;
using Trefoil.Consensus.Membership;
using Trefoil.ControlPlane;
using Trefoil.KeyValue.Commands;
using Trefoil.KeyValue.Engine.Encodings;
using Trefoil.Node.Configuration;
using Trefoil.Primitives;
using Trefoil.Replication;
using Trefoil.Replication.Migration;
using Trefoil.Security;
using Trefoil.Sharding;
using Trefoil.Simulator.Linearizability;
using Trefoil.Simulator.Scenarios;
using Trefoil.Unit.Assertions.Lenses;
using Trefoil.Unit.Wire.Rdb;
using Trefoil.Wire.Grpc;
using Trefoil.Wire.Peer;
using Trefoil.Wire.Rdb;
using Trefoil.Wire.Resp;

namespace Trefoil.Unit.Fuzz;

/// <summary>The parsers that <see cref="ParserFuzzTests"/> feeds. A new parser gets a line here.</summary>
internal static class FuzzTargets
{
    private static readonly string Id = new('a', 64);
    private static readonly Header Sender = new("c", default, new NodeId(1, 1), 1);

    public static IReadOnlyDictionary<string, Func<FuzzTarget>> All { get; } = new Dictionary<string, Func<FuzzTarget>>
    {
        ["influxql"] = TimeSeriesTargets.InfluxQl,
        ["json-query"] = TimeSeriesTargets.Json,
        ["pattern"] = TimeSeriesTargets.Pattern,
        ["line-protocol"] = TimeSeriesTargets.Lines,
        ["prometheus"] = TimeSeriesTargets.Samples,
        ["peer-question"] = TimeSeriesTargets.Questions,
        ["peer-answer"] = TimeSeriesTargets.Answers,
        ["point-records"] = TimeSeriesTargets.Records,
        ["point-log"] = StoredPointTargets.Records,
        ["point-blocks"] = StoredPointTargets.Blocks,
        ["point-hints"] = StoredPointTargets.Hints,
        ["wal"] = LogTargets.Segments,
        ["raft-snapshot"] = LogTargets.RaftSnapshots,
        ["hint-log"] = LogTargets.Hints,
        ["claim-log"] = LogTargets.Claims,
        ["key-log"] = KeyTargets.Records,
        ["key-snapshot"] = KeyTargets.Snapshots,
        ["import-values"] = ImportTargets.Values,
        ["import-commands"] = ImportTargets.Commands,
        ["cli-arguments"] = CliTargets.Arguments,
        ["cli-answers"] = CliTargets.Answers,
        ["cli-files"] = () => new(CliTargets.Files, "«m v=№\r\n»", "m s=\"«a\n»\"", "«a»",
            "# DDL\rCREATE DATABASE «a»\r# DML\r# CONTEXT-DATABASE: a\rm v=1 1", "sep=;\ntime;a;b\n«13/01/2024 1:02 PM +01;1.234,5;\"x\"\n»",
            "#constant measurement,m\n#concat,tag,c,«${a}»\n#datatype dateTime:2006-01-02,long:.,field\nt,a,b|boolean:y:n|y\n«2024-01-02,1,y\n»",
            "name,tags,time,v\nm,\"«a=b,»c=d\",«1»,1", "subject,predicate,value,type,confidence,validTo\n«a,b,1,Number,5%,1 Feb 2024\n»",
            "[«{\"subject\":\"é\",\n\"predicate\":\"a\"},»«[»]"),
        ["resp-command"] = () => new(
            Commands, "«*2\r\n$3\r\nGET\r\n$1\r\nk\r\n»", "«*1\r\n»", "SET «\"a\\x41\\n\" 'b\\'' »\r\n"),
        ["resp-reply"] = () => new(
            Replies, "«*1\r\n»:1\r\n", "«%1\r\n+k\r\n»=5\r\ntxt:a\r\n", "«~2\r\n_\r\n,1.5\r\n»", "-MOVED 1 a:1\r\n",
            "*1\r\n*3\r\n:0\r\n:5\r\n*2\r\n$1\r\na\r\n:1\r\n",
            "*1\r\n*3\r\n:0\r\n:5\r\n*4\r\n_\r\n:1\r\n+id\r\n%1\r\n+ip\r\n+a\r\n",
            "*1\r\n%2\r\n+slot_ranges\r\n+«0-5 »7\r\n+attempt\r\n:1\r\n"),
        ["rdb"] = () => new(
            Rdb, "\0\u00c3\u0005\u000b\0a\u00e0\u0001\0", "\u0001\u0080\0\0\u00ff\u00ff«\u0001a»",
            "\u0016\u0001\u0001f\u0001v\u0007\0\0\0\0\0\0\0", "\u0018\u0007\0\0\0\0\0\0\0\u0001\u0002\u0001f\u0001v",
            "\u0017\u000f\u000f\0\0\0\u0003\0\u0081f\u0002\u0081v\u0002\u0007\u0001\u00ff",
            "\u0003\u0001\u0001a\u00031.5", "\u000b\u000a\u0002\0\0\0\u0001\0\0\0\u0007\0",
            "\u0010\u000c\u000c\0\0\0\u0002\0\u0081a\u0002\u0005\u0001\u00ff",
            "\u000a\u000e\u000e\0\0\0\u000a\0\0\0\u0001\0\0\u0001a\u00ff", "\u0009\u0007\u0001\u0001a\u0001\0b\u00ff")
        { Examples = [.. FuzzTarget.Kinds()] },
        ["glob"] = () => new(Glob, "«*a»b «a»", "«?[^a-c]\\x*» «adx»", "[«a-»*«*» a"),
        ["number"] = () => new(Numbers, "-«1».«5»e-«1»", "0x«f».8p«1»", "(inf", "«0»1"),
        ["toml"] = Toml,
        ["redis.conf"] = () => new(
            input => _ = new RedisConf("redis.conf", Text(input), true, []).SecurityProblems(new()).Count(),
            "«save № 1\n»bind «-::* »*\ndir «\"\\x00»\"", "user default «on »#«0» ~*\ntls-port «1»\n«port 0\r\n»"),
        ["users"] = Users,
        ["claim-json"] = ClaimJson,
        ["claim-query"] = () => new(
            ClaimQuery, $"/v1/a%2F?lens=skeptic&asOf=2020-01-01T00:00:00.«5»Z&trust=«{Id}:0.5,»{Id}:1&explain=true",
            "/?validAt=-«1»&minTier=Clinical&lifecycle=«Approved,»Proposed&decay=true«&a№=%41+»"),
        ["claim-records"] = () => new(ClaimRecords)
        {
            Examples =
            [
                .. Golden("Assertions", "records"), .. Golden("Assertions", "canonical"),
                .. Assertions.Learning.ModelSamples.Encodings(),
            ],
        },
        ["claim-model"] = () => new(ClaimModel) { Examples = [SampleModels.WithTable.Model.Encode()] },
        ["header-text"] = () => new(Headers, "«1»m", "[«:»1]:80", "«a.»b:1", "«1:2,»3:4", "a%20«%c3»", "ByTime:«1»"),
        ["history"] = () => new(
            input => JepsenLog.Read(Text(input).Split('\n')),
            "«INFO  jepsen.util - 0\t:invoke\t:cas\t[1 2]\nINFO  jepsen.util - 0\t:ok\t:cas\t[1 2]\n»"),
        ["swim"] = Swim,
        ["raft"] = () => Binary(Raft),
        ["toolkit"] = () => Binary(input => _ = (MachineCodec.Read(input), MachineCommand.Decode(input))),
        ["topology"] = () => Binary(Topologies),
        ["control"] = () => Binary(input => _ = (ControlCodec.Read(input), Identity.Decode(input))),
        ["replication"] = () => Binary(input => _ = (ReplicaCodec.Read(input), MigrationCodec.Read(input))),
        ["envelope"] = () => new(Envelope) { Examples = [.. Golden("Wire", "peer-envelope")] },
        ["gossip-cipher"] = () => new(Gossip) { Examples = [Cipher().Seal("ping"u8, 1000), Cipher().Seal([], 0)] },
    };

    public static string Text(byte[] input) => Encoding.UTF8.GetString(input);

    private static IEnumerable<byte[]> Golden(string area, string name) => FuzzTarget.FromGolden(area, name);

    private static FuzzTarget Binary(Action<byte[]> read) =>
        new(read) { Examples = [.. FuzzTarget.Kinds(), .. FuzzTarget.Kinds(1)] };

    private static void Commands(byte[] input)
    {
        var (parser, at) = (new CommandParser(), 0);
        while (parser.Read(input.AsSpan(at), out var used) is ParseStatus.Command or ParseStatus.Nothing)
        {
            at += used;
        }
    }

    private static void Replies(byte[] input)
    {
        new ReplyScanner().TryFind(input, out _);
        var reader = new RespReplyReader();
        reader.Feed(input);
        while (reader.TryRead(out var reply))
        {
            _ = (reply.ToString(), Redirect.Parse(reply, default), Trefoil.Client.SlotMap.Parse(reply, default));
            _ = (Trefoil.Client.SlotMap.Parse(reply, default, isDirect: true), MigrationRow.ReadAll(reply));
        }
    }

    private static void Rdb(byte[] input)
    {
        var reader = new RdbReader(input);
        Payloads.Show(ref reader);
        DumpPayload.TryOpen(input, out _);
    }

    /// <summary>The pattern, a space, the text.</summary>
    private static void Glob(byte[] input)
    {
        var space = Math.Max(0, Array.IndexOf(input, (byte)' '));
        GlobPattern.IsMatch(input.AsSpan(0, space), input.AsSpan(space + 1));
    }

    private static void Numbers(byte[] input) => _ = (
        LongDoubleReader.TryRead(input, out _), DoubleText.TryParse(input, out _),
        DoubleText.TryParseBound(input, out _), IntegerText.TryParse(input, out _), RdbScore.TryParse(input, out _));

    /// <summary>Without the rules that hash a password, which take tens of milliseconds each.</summary>
    private static FuzzTarget Users() => new(
        input => UsersFile.Write(UsersFile.Read(string.Concat(Text(input).Split('>', '<')), _ => null, out _) ?? []),
        "# c\nuser a on nopass ~a* %R~b &c +@all -get admin «claims:read,write:a%20/» -db:read:x -token:t\r\nuser b",
        "user a $pbkdf2$«1»$00$00 token:t:«0»");

    private static FuzzTarget Toml() => new(
        input => _ = (ClusterFile.Read(Text(input), "cluster.toml"), ScenarioReader.Read(Text(input), "scenario")),
        "a = «[»1«]»", "a = «{b.c = »1«}»", "[«a.»b]\n«k№ = 0x1_f # c\n»", "«a» = [«1.5e3, »true]",
        "s = \"\"\"«\\u00e9\\\n »\"\"\"\nt = '''«''a»'''",
        "node_id = \"n0\"\nreplication_factor = 1\n«[[nodes]]\nid = \"n№\"\naddress = \"a:1\"\nshards = [0, 1]\n»");

    private static FuzzTarget ClaimJson() => new(
        input => _ = (
            AssertionJson.TryRead(input, out _), ActJson.TryReadVote(input, out _), ActJson.TryReadStep(input, out _),
            ActJson.TryReadRetraction(input, out _), ActJson.TryReadRemoval(input, out _)),
        """{"subject":"a://«b/»c","predicate":"\u0070","object":{"Number":1«0».5},"confidence":0.«5»}""",
        $$"""{"subject":"a","predicate":"p","object":{"type":"Text","value":"«a»"},"confidence":1,"agent":"{{Id}}"}""",
        $$"""{"parents":[«{"id":"{{Id}}","kind":"Supersedes"},»null],"validFrom":1,"sourceClass":"Clinical"}""",
        $$"""{"id":"{{Id}}","value":1,"state":"Rejected"}""", """{"object":«{"value":[»1«]}»}""", """{"«a»":1}""");

    private static void ClaimQuery(byte[] input)
    {
        // No listener takes a longer request line.
        if (RequestTarget.TryRead(Text(input[..Math.Min(input.Length, 64 << 10)]), out var target) is null)
        {
            RequestTarget.DecodePath(target.Path, out _);
            foreach (var (name, value) in target.Parameters)
            {
                LensQuery.TryParse([new(name, value.ToString())], out _);
                QueryCursor.TryRead(value, [], out _);
            }
        }
    }

    private static void ClaimModel(byte[] input)
    {
        if (ReliabilityModel.TryDecode(input, out var model))
        {
            var options = new LensOptions { Lens = LensKind.Reliability, Explain = true, Model = new("", 1, 0, model) };
            Lens.Resolve(LensCase.Fold(LensWorld.History(new Prng((ulong)input.Sum(one => one)))), options).ToJson();
        }
    }

    private static void ClaimRecords(byte[] input) =>
        _ = (RecordCodec.TryRead(input), ClaimPage.TryRead(input, out _), AssertionCodec.TryDecode(input.AsSpan(), out _));

    private static void Headers(byte[] input)
    {
        var text = Text(input);
        _ = (GrpcTimeout.TryRead(text, out _), GrpcStatus.Read(text, text), HostPort.TryParse(text, out _));
        _ = (SessionToken.TryRead(text, out _), Passage.TryRead(text), EpochHistory.TryParse(text, out _));
        _ = (ShardingStrategy.Parse(text), NodeId.TryParse(text, out _));
    }

    private static FuzzTarget Swim()
    {
        var (packet, stream) = (new ByteWriter(), StreamCodec.Encode(Sender, new StreamMessage.Same()));
        PacketCodec.Write(packet, Sender, new PacketMessage.Gossip());
        return new(input => _ = (
            PacketCodec.TryRead(input, "c", default, out _, out _, []),
            StreamCodec.TryRead(input, "c", default, 1000, out _, out _)))
        {
            Examples = [.. FuzzTarget.Kinds(packet.ToArray()[..^1]), .. FuzzTarget.Kinds(stream[..^1])],
        };
    }

    private static void Raft(byte[] input)
    {
        var reader = new ByteReader(input);
        _ = (RaftCodec.TryRead(ref reader, out _), ConfigurationCodec.TryDecode(input, out _));
    }

    private static void Topologies(byte[] input) =>
        _ = (Topology.TryDecode(input, out _), TopologyCommandCodec.TryDecode(input, out _));

    private static void Envelope(byte[] input) =>
        _ = (PeerEnvelope.Read(input, out _), new PacketSeal([""], "fuzz").TryOpen(input, out _));

    private static PacketCipher Cipher() => new(["new", "old"], "fuzz", new byte[PacketCipher.SessionBytes]);

    private static void Gossip(byte[] input) => _ = Cipher().Open(input, 1000, out _, out _);
}
