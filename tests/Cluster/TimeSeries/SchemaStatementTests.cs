using Trefoil.Cluster.Harness;
using Xunit;

namespace Trefoil.Cluster.TimeSeries;

/// <summary>SHOW and DELETE on one node and on five, with influxd as the judge of what its release knows.</summary>
[Interop]
public sealed class SchemaStatementTests(PointNode node) : IClassFixture<PointNode>
{
    private const string ByPolicy = "measurements {} name,database,retention policy";

    private static readonly string[] Statements =
    [
        "MEASUREMENTS", "MEASUREMENTS WITH MEASUREMENT =~ /b/", "SERIES", "TAG KEYS", "TAG VALUES WITH KEY !~ /r/",
        "SERIES EXACT CARDINALITY FROM autogen././", "MEASUREMENT EXACT CARDINALITY FROM autogen././",
    ];

    private static readonly string[] Conditions =
    [
        "h !~ /a/", "h != 'a'", "h != 'c'", "h = ''", "h != ''", "h =~ /.*/", "h !~ /.*/", "h !~ /^$/", "none != 'a'",
        "h = 'a' AND r = 'y'", "h != 'a' OR r = 'x'", "(h = 'b' OR k = '1') AND r !~ /z/", "h != 'b' AND h != 'c'",
        "_name = 'a'", "_name !~ /a/", "_name != 'a' AND h = 'a'",
    ];

    /// <summary>In order. InfluxDB 1.6.7 cannot judge these.</summary>
    private static readonly (string Statement, string Answer)[] Newer =
    [
        ("SHOW TAG KEYS WITH KEY = k", "a {} tagKey / k"),
        ("SHOW TAG KEYS FROM ab WITH KEY !~ /h/ WHERE h = 'b' LIMIT 1", "ab {} tagKey / r"),
        ("SHOW TAG KEYS WITH KEY IN (k, z)", "a {} tagKey / k / pp {} tagKey / z"),
        ("SHOW TAG VALUES FROM p.a WITH KEY = h", "a {} key,value / h | c"),
        ("SHOW MEASUREMENTS ON k.p", $"{ByPolicy} / a | k | p / pp | k | p"),
        ("SHOW MEASUREMENTS ON k.* WHERE h != 'a'", $"{ByPolicy} / b | k | autogen / a | k | p"),
        ("SHOW MEASUREMENTS ON *.* LIMIT 2 OFFSET 6", $"{ByPolicy} / pp | k | p / far | other | autogen"),
        ("SHOW MEASUREMENTS ON k.none", "error: retention policy not found: none"),
        ("SHOW MEASUREMENTS WHERE h !~ /a/ AND time > 1", "measurements {} name / a / ab"),
        ("SHOW SHARDS", "error: SHOW SHARDS is not supported: shards are not spans of time here; "
            + "'trefoil ts shards' lists them"),
        ("DELETE FROM b WHERE s != 'x'",
            "error: fields not supported in WHERE clause during deletion: s is no tag of b"),
        ("DELETE FROM p.a WHERE time < 5s; SELECT v FROM a, p.a", "a {} time,v / 1 | 1 / 5000000000 | 3"),
        ("DELETE FROM p./a/, no", ""),
        ("SHOW MEASUREMENTS ON k.p", $"{ByPolicy} / pp | k | p"),
        ("SELECT v FROM a, no", "a {} time,v / 1 | 1"),
    ];

    [Fact]
    public Task One_node_answers_as_influxdb() => CompareAsync([node.Client]);

    [Fact]
    public async Task Five_nodes_answer_as_influxdb()
    {
        using var cluster = await PointCluster.StartAsync(5, copies: 2, "Synchronous");
        await CompareAsync(cluster.Clients);
    }

    private static async Task CompareAsync(List<InfluxClient> nodes)
    {
        using var influx = await InfluxServer.StartAsync();
        await FillAsync(influx.Client);
        await FillAsync(nodes[0]);
        string[] judged =
        [
            .. Statements.SelectMany(shown => Conditions.Select(condition => $"SHOW {shown} WHERE {condition}")),
            "SHOW SUBSCRIPTIONS", "SHOW SERIES FROM p.a", "SHOW TAG KEYS FROM p.a", "SHOW SERIES FROM other..far",
            "SHOW FIELD KEYS FROM other..far", "SHOW SERIES EXACT CARDINALITY FROM p.a", "DELETE FROM other..far",
        ];
        var expected = new List<(string Statement, string Answer)>();
        foreach (var statement in judged)
        {
            expected.Add((statement, await AskAsync(influx.Client, statement)));
        }

        var differences = new List<string>();
        foreach (var (place, (statement, answer)) in expected.Concat(Newer).Index())
        {
            var actual = await AskAsync(nodes[place % nodes.Count], statement);
            differences.AddRange(answer == actual ? [] : [$"{statement}\n  expected: {answer}\n  trefoil: {actual}"]);
        }

        Assert.True(differences.Count == 0, string.Join('\n', differences));
    }

    private static async Task FillAsync(InfluxClient client)
    {
        await client.QueryAsync(
            "CREATE DATABASE k; CREATE DATABASE other; CREATE RETENTION POLICY p ON k DURATION INF REPLICATION 1");
        await client.MustWriteAsync("other", "far,h=a v=1 1");
        await client.MustWriteAsync("k", """
            a,h=a v=1 1
            ab,h=a,r=x v=1 1
            ab,h=b,r=y v=2 2
            an v=1 1
            an,h=a v=1 1
            b,h=b s="x" 1
            no,r=x v=1 1
            """);
        Assert.Equal(
            (204, ""),
            await client.WriteAsync("k", "pp,z=a v=1 1\na,h=c,k=1 v=2 2\na,h=c,k=1 v=3 5000000000", "&rp=p"));
    }

    private static async Task<string> AskAsync(InfluxClient client, string statement) =>
        string.Join(" / ", Answer.Lines(await client.QueryAsync(statement, "k")));
}
