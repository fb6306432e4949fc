using Trefoil.Cluster.Compatibility;
using Trefoil.Cluster.Harness;
using Trefoil.Cluster.Lifecycle;
using Trefoil.Cluster.Managed;
using Trefoil.Cluster.TimeSeries;
using Xunit;
using static Trefoil.Cluster.Machines.Health;
using static Trefoil.Cluster.Managed.SeededNodes;

namespace Trefoil.Cluster.Machines;

/// <summary>All nodes are killed, and the first to start again has a wrong clock.</summary>
[Interop]
[Trait(Soak.Trait, "yes")]
public sealed class ColdStartClockTests : IDisposable
{
    private readonly WallClocks _clocks = new();

    public static TheoryData<int, string> Cases =>
        new MatrixTheoryData<int, string>(Soak.IsOn ? [3, 5] : [3], ["+365d", "-8h"]);

    public void Dispose() => _clocks.Dispose();

    [Theory]
    [MemberData(nameof(Cases))]
    public async Task Nothing_expires_and_the_check_names_the_clock(int size, string offset)
    {
        using var nodes = OfSize(size);
        var ledger = await FillAsync(nodes);
        var wrong = (await HoldersAsync(nodes))[0];
        nodes.All.ForEach(node => node.Dispose());
        _clocks.Attach(wrong);
        _clocks.Set(wrong, offset);

        await StartAsync(wrong);
        await StartAsync(nodes.All.Except([wrong]));

        await Eventually.Equals("SET", "OK", () => wrong.CallAsync("SET", "{k}after", "1", "EX", "3600"), Deadline);
        await AssertKeptAsync(nodes);
        (await AwaitFindingAsync(nodes[0], $"clock-wrong: {wrong.Address}")).Ok();
        await wrong.StopAsync();
        _clocks.Set(wrong, "+0");
        await StartAsync(wrong);
        await AwaitWellAsync(nodes, ledger);
        await AssertKeptAsync(nodes);
        Assert.Equal("1", await wrong.CallAsync("EXISTS", "{k}after"));
        Assert.False(Directory.Exists(Path.Combine(wrong.Data, "damaged")));
    }

    /// <summary>Below feature level 5, a node of the last release that starts alone trusts its clock.</summary>
    /// <remarks>Only a full stop upgrades such a cluster.</remarks>
    [Fact]
    public async Task A_node_that_has_stored_a_wrong_time_heals()
    {
        using var nodes = new SeededNodes("start", 3, seeds: 3);
        nodes.All.ForEach(node => (node.Program, node.Flags) = (Release.LastBuilt().Program, ["--feature-level", "4"]));
        var ledger = await FillAsync(nodes);
        var wrong = (await HoldersAsync(nodes))[2];
        await wrong.StopAsync();
        (wrong.Program, wrong.Flags) = (Tool.Trefoil, []);
        wrong.Start();
        await wrong.LogsAsync("runs an older release in this node's cluster");
        (wrong.Program, wrong.Flags) = (Release.LastBuilt().Program, ["--feature-level", "4"]);
        nodes.All.ForEach(node => node.Dispose());
        _clocks.Attach(wrong);
        _clocks.Set(wrong, "+365d");
        await StartAsync(wrong);
        await ledger.WriteClaimAsync(wrong);
        await wrong.StopAsync();
        _clocks.Set(wrong, "+0");

        nodes.All.ForEach(node => (node.Program, node.Flags) = (Tool.Trefoil, []));
        await StartAsync(nodes.All);

        await wrong.LogsAsync("store of points to");
        await AwaitWellAsync(nodes, ledger);
        await AssertKeptAsync(nodes);
    }

    [Fact]
    public async Task A_static_node_keeps_its_points_and_stores_no_wrong_time()
    {
        using var cluster = await PointCluster.StartAsync(3, copies: 3, "quorum");
        var (wrong, client) = (cluster.Nodes[0], cluster.Clients[0]);
        await client.RowsAsync("CREATE RETENTION POLICY month ON k DURATION 30d REPLICATION 3 DEFAULT", "k");
        await client.MustWriteAsync("k", "kept v=1");
        await Task.WhenAll(cluster.Nodes.Select(node => node.StopAsync()));
        _clocks.Attach(wrong.Port, wrong.Variables);
        _clocks.Set(wrong.Port, "+365d");

        await wrong.StartAsync();
        var unconfirmed = await client.WriteAsync("k", "kept v=4");
        Assert.Contains("confirmed this node's clock", unconfirmed.Body);
        await Task.WhenAll(cluster.Nodes.Skip(1).Select(node => node.StartAsync()));

        await Eventually.See(
            "check", "the clock", () => Tool.TrefoilAsync("cluster", "check", "--node", $"127.0.0.1:{wrong.Port}"),
            run => run.Output.Contains("s fast, and is ignored"), Deadline);
        await wrong.StopAsync();
        _clocks.Set(wrong.Port, "+0");
        await wrong.StartAsync();
        await client.MustWriteAsync("k", "kept v=2");
        await Eventually.Equals("the sum", "[0,3]", SumAsync, Deadline);

        async Task<string> SumAsync() => $"{(await client.RowsAsync("SELECT sum(v) FROM kept", "k")).SingleOrDefault()}";
    }

    [Fact]
    public async Task A_static_node_that_has_stored_a_wrong_time_is_unready_and_names_the_remedy()
    {
        using var cluster = await PointCluster.StartAsync(2, copies: 2, "asynchronous");
        var (wrong, client) = (cluster.Nodes[0], cluster.Clients[0]);
        await Task.WhenAll(cluster.Nodes.Select(node => node.StopAsync()));
        _clocks.Attach(wrong.Port, wrong.Variables);
        _clocks.Set(wrong.Port, "+365d");
        await wrong.StartAsync();
        await client.MustWriteAsync("k", "alone v=1");
        await wrong.StopAsync();
        _clocks.Set(wrong.Port, "+0");

        await Task.WhenAll(cluster.Nodes.Select(node => node.StartAsync()));

        await Eventually.See(
            "check", "the remedy", () => Tool.TrefoilAsync("cluster", "check", "--node", $"127.0.0.1:{wrong.Port}"),
            run => run.Output.Contains("replace it by an empty one"), Deadline);
        Assert.Equal(503, (await client.SendAsync("GET", "/health")).Status);
        Assert.Equal(200, (await cluster.Clients[1].SendAsync("GET", "/health")).Status);
    }

    [Fact]
    public async Task One_of_two_nodes_serves_alone_but_removes_nothing_by_its_own_clock()
    {
        using var nodes = new SeededNodes("start", 2, seeds: 1, "--key-min-copies", "1");
        await StartAsync(nodes[0]);
        await StartAsync(nodes[1]);
        await nodes.AwaitCopiesAsync();
        await nodes[0].QueryAsync("CREATE DATABASE d");
        await WriteExpiringAsync(nodes);
        await nodes[1].StopAsync();
        await nodes[0].StopAsync();
        _clocks.Attach(nodes[0]);
        _clocks.Set(nodes[0], "+365d");

        await StartAsync(nodes[0]);

        await Eventually.Equals("SET", "OK", () => nodes[0].CallAsync("SET", "alone", "1"), Deadline);
        string[] commands =
            ["GET {k}before", "MGET alone {k}before", "INCR {k}before", "KEYS *", "SCAN 0", "RANDOMKEY", "SORT l GET *"];
        foreach (var command in commands)
        {
            Assert.Contains("confirmed this node's clock", await nodes[0].CallAsync(command.Split(' ')));
        }

        Assert.Equal("OK", await nodes[0].CallAsync("SET", "own", "1", "PX", "1"));
        await Eventually.Equals("a key of its own time", "0", () => nodes[0].CallAsync("EXISTS", "own"), Deadline);
        await nodes[0].CallAsync("DEL", "own");
        await nodes[0].StopAsync();
        _clocks.Set(nodes[0], "+0");
        await StartAsync(nodes.All);
        await AssertKeptAsync(nodes);
        Assert.Equal("1", await nodes[0].CallAsync("PEXPIRE", "alone", "1"));
        await Eventually.Equals("the keys once expiry has resumed", "1", () => nodes[0].CallAsync("DBSIZE"), Deadline);
    }

    private static async Task<Ledger> FillAsync(SeededNodes nodes)
    {
        var ledger = await FoundAsync(nodes, nodes.All);
        await WriteExpiringAsync(nodes);
        return ledger;
    }

    private static async Task WriteExpiringAsync(SeededNodes nodes)
    {
        await nodes[0].QueryAsync("CREATE RETENTION POLICY month ON d DURATION 30d REPLICATION 3");
        var points = string.Concat(Enumerable.Range(0, 100).Select(n => $"kept,s={n} v=1\n"));
        var write = await NodeCalls.PostAsync($"{nodes[0].Influx}/write?db=d&rp=month&consistency=all", points);
        Assert.Equal((204, "OK"), (write.Status, await nodes[0].CallAsync("SET", "{k}before", "1", "EX", "3600")));
    }

    private static async Task AssertKeptAsync(SeededNodes nodes)
    {
        foreach (var node in nodes.All)
        {
            var exists = await Eventually.See(
                "EXISTS", "a number", () => node.CallAsync("EXISTS", "{k}before"), reply => reply.Length == 1, Deadline);
            var count = await Eventually.See(
                "the points", "a complete answer", () => node.QueryAsync("SELECT count(v) FROM month.kept"),
                answer => answer.Status == 200 && !answer.Body.Contains("warning") && !answer.Body.Contains("error"),
                Deadline);
            Assert.Equal("1", exists);
            Assert.Contains(",100]]", count.Body);
        }
    }
}
