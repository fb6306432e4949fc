using Trefoil.Primitives;
using Trefoil.Sharding;
using Trefoil.Unit.Testing;
using Trefoil.Unit.TimeSeries.Cluster;
using Xunit;

namespace Trefoil.Unit.TimeSeries.Agreement;

/// <summary>Collectors repeat their CREATE statements at every start, at whichever node answers.</summary>
public sealed class StaleCreateTests
{
    private static readonly string[] Repeated =
    [
        "CREATE DATABASE {0}", "CREATE DATABASE {0} WITH DURATION 1h NAME month", "CREATE DATABASE {0} WITH DURATION 2h",
        "CREATE RETENTION POLICY month ON {0} DURATION 3h REPLICATION 1 DEFAULT",
        "CREATE RETENTION POLICY short ON {0} DURATION 4h REPLICATION 1 DEFAULT",
    ];

    private long _nowMs = TimeProvider.System.GetUtcNow().ToUnixTimeMilliseconds() - 3_600_000;

    [Fact]
    public async Task A_stale_node_asks_the_others_first()
    {
        await using var cluster = await PointCluster.StartAsync(nodes: 3, copies: 3);
        await cluster.StopListeningAsync(2);
        await RunAsync(cluster, 0, "CREATE DATABASE d WITH DURATION 720h NAME month");

        Assert.Null(await RunAsync(cluster, 2, "CREATE DATABASE d"));

        Assert.Equal("month 720h, default month", await cluster.SchemaAsync(2, "d"));
    }

    [Theory]
    [InlineData("CREATE DATABASE d")]
    [InlineData("DROP MEASUREMENT m")]
    public async Task In_quorum_mode_a_lone_node_changes_nothing(string statement)
    {
        await using var cluster = await PointCluster.StartAsync(nodes: 2, copies: 2);
        await cluster.StopListeningAsync(1);

        Assert.Contains("nothing was changed", await cluster.RunAsync(0, statement), StringComparison.Ordinal);
    }

    [Fact]
    public async Task What_a_lone_node_creates_overrides_nothing_that_was_there_before()
    {
        var random = new Prng(1);
        await using var cluster = await PointCluster.StartAsync(nodes: 2, copies: 2, ReplicationMode.Asynchronous);
        string[] databases = [.. Enumerable.Range(0, 20).Select(number => $"d{number}")];
        foreach (var database in databases.Where(_ => random.Chance(0.3)))
        {
            await RunAsync(cluster, 0, $"CREATE DATABASE {database} WITH DURATION 720h NAME month");
        }

        await SplitAsync(cluster);
        foreach (var database in databases)
        {
            await RunAsync(cluster, 0, $"CREATE DATABASE {database} WITH DURATION 720h NAME month");
            await RunAsync(cluster, 0, Query(database, "sum"));
            for (var i = 0; i < 3; i++)
            {
                await RunAsync(cluster, 1, string.Format(null, Repeated[random.Below(Repeated.Length)], database));
            }

            await RunAsync(cluster, 1, Query(database, "max"));
        }

        await HealAsync(cluster, databases);
        foreach (var database in databases)
        {
            Assert.Matches("month 720h, (short 4h, )?default (month|short), sum", await cluster.SchemaAsync(1, database));
        }
    }

    [Fact]
    public async Task A_lone_node_changes_no_default_that_the_others_have_chosen()
    {
        await using var cluster = await PointCluster.StartAsync(nodes: 3, copies: 3, ReplicationMode.Asynchronous);
        await RunAsync(cluster, 0, "CREATE DATABASE known WITH DURATION 720h NAME month");
        await cluster.StopListeningAsync(2);
        await RunAsync(cluster, 0, "CREATE DATABASE d WITH DURATION 720h NAME month");
        await RunAsync(cluster, 0, "CREATE RETENTION POLICY year ON known DURATION 9000h REPLICATION 1 DEFAULT");
        await SplitAsync(cluster);

        await RunAsync(cluster, 2, "CREATE DATABASE d");
        await RunAsync(cluster, 2, "CREATE RETENTION POLICY month ON known DURATION 720h REPLICATION 1 DEFAULT");

        await cluster.ListenAgainAsync(2);
        await HealAsync(cluster, ["d", "known"], stale: 2);
        Assert.EndsWith("default month", await cluster.SchemaAsync(0, "d"));
        Assert.EndsWith("default year", await cluster.SchemaAsync(0, "known"));
    }

    [Fact]
    public async Task An_earlier_drop_that_a_lone_node_had_missed_spares_what_it_created()
    {
        await using var cluster = await PointCluster.StartAsync(nodes: 2, copies: 2, ReplicationMode.Asynchronous);
        await SplitAsync(cluster);
        await RunAsync(cluster, 0, "DROP DATABASE d");
        await RunAsync(cluster, 1, "CREATE DATABASE d");

        await HealAsync(cluster, ["d"]);

        Assert.Equal("autogen 0h, default autogen", await cluster.SchemaAsync(0, "d"));
    }

    private static string Query(string database, string function) =>
        $"CREATE CONTINUOUS QUERY q ON {database} BEGIN SELECT {function}(v) INTO o FROM m GROUP BY time(1h) END";

    private static async Task SplitAsync(PointCluster cluster)
    {
        await cluster.StopListeningAsync(0);
        await cluster.StopListeningAsync(1);
    }

    private static async Task HealAsync(PointCluster cluster, string[] databases, int stale = 1)
    {
        await cluster.ListenAgainAsync(0);
        await cluster.ListenAgainAsync(1);
        await using var comparing = cluster.Compare(stale);
        await Eventually.True(
            "the nodes agree", async () => await AllAsync(0) == await AllAsync(stale), TimeSpan.FromSeconds(30));

        async Task<string> AllAsync(int node) =>
            string.Join('\n', await Task.WhenAll(databases.Select(name => cluster.SchemaAsync(node, name))));
    }

    private Task<string?> RunAsync(PointCluster cluster, int node, string statement)
    {
        cluster.SetClocks(_nowMs += 100);
        return cluster.RunAsync(node, statement);
    }
}
