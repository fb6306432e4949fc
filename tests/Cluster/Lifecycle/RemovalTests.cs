using Trefoil.Assertions.Rpc;
using Trefoil.Cluster.Harness;
using Trefoil.Cluster.Managed;
using Trefoil.Replication.Merkle;
using Xunit;
using static Trefoil.Cluster.Lifecycle.NodeCalls;
using static Trefoil.Cluster.Managed.SeededNodes;

namespace Trefoil.Cluster.Lifecycle;

/// <summary>Nodes leave a manual cluster. With one copy of claims and points, replication hides no mistake.</summary>
public sealed class RemovalTests
{
    private static readonly string[] OneCopy = ["--assertion-replicas", "1", "--timeseries-replicas", "1"];

    [Fact]
    public async Task A_node_is_removed_under_load_and_leaves_everything_behind_or_is_kept_if_it_cannot()
    {
        using var nodes = new SeededNodes("serve", 3, seeds: 3, OneCopy);
        var ledger = await FormAsync(nodes);
        var (staying, leaving) = (nodes[0], nodes[2]);
        for (var i = 0; i < 30; i++)
        {
            await ledger.WriteAsync(leaving);
        }

        var removal = staying.ClusterAsync("remove", leaving.Address);
        await ledger.WriteDuringAsync(removal, nodes.All);
        (await removal).Ok();

        Assert.EndsWith("takes no claim; takes no point; ", await ledger.WriteAsync(leaving));
        Assert.Equal(503, (await GetAsync($"{leaving.Api}/v1/query?prefix=c/")).Status);
        Assert.Equal(503, (await leaving.QueryAsync("SELECT * FROM m")).Status);
        Assert.Equal(503, (await GetAsync($"{leaving.Influx}/health")).Status);
        Assert.Contains("was removed from its cluster", (await GetAsync($"{leaving.Api}/readyz")).Body);
        Assert.Contains("was removed from its cluster", $"{await StoreAsPeerAsync(leaving)}");
        leaving.Destroy();
        Assert.Equal("", await ledger.LackAsync(staying));

        await IsKeptWithModelsOffAsync(staying, nodes[1]);
    }

    [Fact]
    [Trait(Soak.Trait, Soak.Only)]
    public async Task Hints_for_a_forgotten_node_go_to_the_new_owners_of_its_points()
    {
        using var nodes = new SeededNodes("serve", 3, seeds: 3, OneCopy);
        await FormAsync(nodes);
        var (staying, lost, ledger) = (nodes[0], nodes[2], new Ledger());
        lost.Destroy();
        var written = await Task.WhenAll(Enumerable.Range(0, 60).Select(_ => ledger.WritePointAsync(staying, "any")));
        Assert.All(written, Assert.True);
        var check = (await staying.ClusterAsync("check")).Output;
        var drain = await staying.ClusterAsync("drain", nodes[1].Address);

        var forget = await staying.ClusterAsync("forget", lost.Address, "--yes", "-o", "json");

        forget.Ok();
        await ledger.AwaitWholeAsync(staying);
        Assert.Matches("\"lost_ranges\": ?1[012]", forget.Output);
        Assert.Equal(1, drain.ExitCode);
        Assert.Contains($"{lost.Address} is down and cannot take claims", drain.Error);
        Assert.Contains("claims-unavailable", check);
        Assert.Contains("points-unavailable", check);
    }

    [Fact]
    [Trait(Soak.Trait, Soak.Only)]
    public async Task An_emptied_primary_without_replicas_gets_its_slots_back_after_confirmation()
    {
        using var nodes = new SeededNodes("serve", 3, seeds: 3, "--assertions", "false", "--timeseries", "false");
        var (asked, primary) = (nodes[0], nodes[2]);
        await StartAsync(nodes.All);
        await AwaitVotersAsync(primary);
        Assert.Equal("OK", await primary.CallAsync("CLUSTER", "ADDSLOTSRANGE", "0", "16383"));
        await EmptyAsync(primary, asked);

        Assert.Contains("data without another copy is lost", (await asked.ClusterAsync("replace", primary.Address)).Error);
        (await asked.ClusterAsync("replace", primary.Address, "--yes")).Ok();

        await Eventually.Equals("a write", "OK", () => asked.CallAsync("SET", "a", "1"), Deadline);
        Assert.Equal("1", await primary.CallAsync("DBSIZE"));
    }

    [Fact]
    public async Task One_command_lets_an_emptied_node_take_the_place_of_its_predecessor()
    {
        using var nodes = new SeededNodes("serve", 3, seeds: 3);
        var ledger = await FormAsync(nodes);
        var (primary, replica) = (nodes[0], nodes[2]);
        Assert.Equal("OK", await replica.CallAsync("CLUSTER", "REPLICATE", await primary.CallAsync("CLUSTER", "MYID")));
        await Eventually.Equals("the copy", "up", () => replica.InfoAsync("replication", "master_link_status"), Deadline);
        await AwaitVotersAsync(primary);

        await EmptyAsync(replica, primary);
        Assert.Contains($"`trefoil cluster replace {replica.Address}`", (await primary.ClusterAsync("check")).Output);
        (await primary.ClusterAsync("replace", replica.Address)).Ok();

        Assert.Equal(3, (await primary.TopologyAsync()).Nodes.Count);
        Assert.Equal(await primary.CallAsync("DBSIZE"), await replica.CallAsync("DBSIZE"));
        await ledger.AwaitWholeAsync(replica);
    }

    /// <summary>A node is not removed with the only copy of a model that is switched off.</summary>
    private static async Task IsKeptWithModelsOffAsync(SeededNode staying, SeededNode leaving)
    {
        await leaving.StopAsync();
        leaving.Flags = ["--assertions", "false", "--timeseries", "false"];
        await StartAsync(leaving);
        await Eventually.See("the restart", "a node with keys only", staying.TopologyAsync,
            topology => topology.Nodes.Any(node => !node.KeepsAssertions && !node.KeepsTimeSeries), Deadline);

        var removal = await staying.ClusterAsync("remove", leaving.Address);

        Assert.Equal(1, removal.ExitCode);
        Assert.Contains("Restart it with assertions = true", removal.Error);
    }

    /// <summary>What a peer with an old topology does when it takes the node for an owner.</summary>
    private static async Task<SyncAnswer> StoreAsPeerAsync(SeededNode node)
    {
        using var calls = OutsideCalls.NewClient();
        return await new SyncClient(calls).AskAsync(
            node.Rpc, new SyncRequest.StoreRecords(default, []), Deadline, CancellationToken.None);
    }

    private static Task<string> AwaitVotersAsync(SeededNode node) => Eventually.See(
        "voters", "three", () => node.InfoAsync("raft", "raft_voters"), ids => ids.Split(',').Length == 3, Deadline);

    /// <summary>Restarts a node with an empty disk, and waits until it has joined beside its predecessor.</summary>
    private static async Task EmptyAsync(SeededNode node, SeededNode asked)
    {
        node.Destroy();
        await StartAsync(node);
        await Eventually.See("joining", "four members", asked.TopologyAsync, seen => seen.Nodes.Count == 4, Deadline);
        await Eventually.See("joining", "its own view", node.TopologyAsync, seen => seen.Nodes.Count == 4, Deadline);
    }

    /// <summary>Gives the first node all slots, and waits until every node serves its share of the ranges.</summary>
    private static async Task<Ledger> FormAsync(SeededNodes nodes)
    {
        await StartAsync(nodes.All);
        await Eventually.See("balancing", "ranges on all three nodes", nodes[0].TopologyAsync, topology =>
            topology.Nodes.Count == 3 && new[] { topology.Ranges, topology.TimeSeries }.All(map =>
                map.Ranges.All(range => range.Serving == range.Owners.Count)
                && topology.Nodes.All(node => map.Ranges.Count(range => range.IsServedBy(node.Id)) is 5 or 6 or 16)),
            Deadline);
        Assert.Equal("OK", await nodes[0].CallAsync("CLUSTER", "ADDSLOTSRANGE", "0", "16383"));
        return await Ledger.OpenAsync(nodes.All);
    }
}
