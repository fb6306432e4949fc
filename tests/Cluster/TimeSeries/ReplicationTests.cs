using Trefoil.Cluster.Harness;
using Trefoil.Primitives;
using Xunit;

namespace Trefoil.Cluster.TimeSeries;

/// <summary>Points on several nodes: what is acknowledged outlives a node, and a node that returns has what it missed.</summary>
public sealed class ReplicationTests
{
    private static readonly TimeSpan Minute = TimeSpan.FromSeconds(60);

    [Fact]
    [Trait(Soak.Trait, Soak.Only)]
    public async Task One_of_three_is_killed_under_load_writes_go_on_and_no_acknowledged_point_is_lost()
    {
        using var cluster = await PointCluster.StartAsync(nodes: 3, copies: 3, "Quorum");
        var writers = cluster.Clients.Select((client, number) => new PointWriter(client.Port, number, first: 0, seed: number)).ToArray();
        await PointWriter.AwaitAsync(writers, 10_000);

        writers[2].ExpectKill();
        await cluster.Nodes[2].KillAsync();
        await writers[2].EndedAsync();
        await PointWriter.AwaitAsync(writers[..2], 20_000 + (int)writers[..2].Sum(writer => writer.Acknowledged));
        await Task.WhenAll(writers[..2].Select(writer => writer.StopAsync()));

        // What the dead node took from clients may be on one of the others only.
        foreach (var writer in writers)
        {
            var there = (await Task.WhenAll(writer.NumbersAsync(cluster.Clients[0]), writer.NumbersAsync(cluster.Clients[1]))).SelectMany(numbers => numbers).ToHashSet();
            Assert.Equal([], Enumerable.Range(0, (int)writer.Acknowledged).Where(number => !there.Contains(number)));
        }

        await cluster.Nodes[2].StartAsync();
        foreach (var writer in writers[..2])
        {
            await Eventually.See(
                "the node that was killed returns", $"what writer {writer.Number} wrote is equal on all", () => SumsAsync(cluster, writer.Number), sums => sums.Distinct().Count() == 1, Minute);
        }
    }

    [Fact]
    public async Task Where_all_owners_must_acknowledge_a_dead_one_makes_writes_fail_with_how_many_there_are_while_stale_reads_go_on()
    {
        using var cluster = await PointCluster.StartAsync(nodes: 2, copies: 2, "Synchronous");
        await cluster.Clients[1].MustWriteAsync("k", "load,writer=0 n=1i 1");
        await cluster.Nodes[1].KillAsync();

        var (status, body) = await cluster.Clients[0].WriteAsync("k", "load,writer=0 n=2i 2");

        Assert.Equal(503, status);
        Assert.StartsWith("""{"error":"QuorumNotReached {got: 1, needed: 2}: """, body, StringComparison.Ordinal);
        cluster.Clients[0].AddHeader("X-Trefoil-Retry-On", "503");
        Assert.Equal(504, (await cluster.Clients[0].WriteAsync("k", "load,writer=0 n=2i 2")).Status);
        Assert.Equal(204, (await cluster.Clients[0].WriteAsync("k", "load,writer=0 n=3i 3", "&consistency=one")).Status);
        Assert.Contains("pass stale=true", await cluster.Clients[0].QueryAsync("SELECT n FROM load", "k"), StringComparison.Ordinal);
        cluster.Clients[0].AllowsStale = true;
        Assert.Equal(3, (await cluster.Clients[0].RowsAsync("SELECT n FROM load", "k")).Count);

        await cluster.Nodes[1].StartAsync();
        await cluster.Clients[0].MustWriteAsync("k", "load,writer=0 n=4i 4");
        var sums = await Eventually.See("the node that was killed returns", "equal points", () => SumsAsync(cluster, 0), sums => sums.Distinct().Count() == 1, Minute);
        Assert.Equal("4 10", sums[0]);
    }

    [Fact]
    public async Task The_file_changes_mode_owners_and_states_but_not_the_strategy_and_a_query_needs_only_its_shards()
    {
        using var cluster = await PointCluster.StartAsync(nodes: 2, copies: 2, "Synchronous", "\"ByMeasurement\"");
        await cluster.Clients[0].MustWriteAsync("k", "load,writer=0 n=1i 1");
        await Task.WhenAll(cluster.Nodes.Select(node => node.StopAsync()));

        cluster.Edit("\"Synchronous\"", "\"Asynchronous\"");
        var shard = (int)(Hash64.Of("load"u8) % 12);
        var others = Enumerable.Range(0, 12).Where(other => other % 2 == 1 && other != shard);
        cluster.Edit("replica_shards = [1, 3, 5, 7, 9, 11]", $"replica_shards = [{(shard % 2 == 1 ? shard : "")}]\ntags = {{ rack = \"r1\" }}");
        await cluster.Nodes[0].StartAsync();
        await cluster.Clients[0].MustWriteAsync("k", "load,writer=0 n=2i 2"); // the other owner is away

        // Some shards have no living owner now. Only a query that needs them fails.
        cluster.Clients[0].AllowsStale = true;
        Assert.Equal(2, (await cluster.Clients[0].RowsAsync("SELECT n FROM load", "k")).Count);
        Assert.Contains($"shard {others.First()} is unavailable", await cluster.Clients[0].QueryAsync("SELECT n FROM /load/", "k"), StringComparison.Ordinal);

        cluster.Clients[0].AllowsStale = false;
        cluster.Edit("\"ByMeasurement\"", "\"BySeries\"");
        var (code, said) = await cluster.Nodes[1].StartRefusedAsync();
        Assert.Equal(1, code);
        Assert.Contains("placed by", said, StringComparison.Ordinal);
        Assert.Contains("Restore the previous settings", said, StringComparison.Ordinal);

        cluster.Edit("\"BySeries\"", "\"ByMeasurement\"");
        cluster.Edit("shard_count", $"read_only_shards = [{shard}]\nshard_count");
        await cluster.Nodes[1].StartAsync();
        await Eventually.Equals("the node starts as before", "2 3", async () => (await SumsAsync(cluster, 0))[1], Minute);
        await ShardStateSteps.FollowTheFileAsync(cluster, shard);
    }

    [Fact]
    public async Task What_is_said_at_one_node_is_so_at_all_also_at_one_that_was_killed_meanwhile()
    {
        using var cluster = await PointCluster.StartAsync(nodes: 3, copies: 3, "Quorum");
        var (one, other, third) = (cluster.Clients[0], cluster.Clients[1], cluster.Clients[2]);
        await one.RowsAsync("CREATE DATABASE house", "");
        await other.MustWriteAsync("house", "room t=1 1\nroom t=2 2\nroof t=1 1");

        // A quorum has the write when it is acknowledged. Queries read one replica, which may be the third.
        var copies = await Task.WhenAll(cluster.Clients.Select(node => node.RowsAsync("SELECT t FROM room", "house", local: true)));
        Assert.InRange(copies.Count(rows => rows.Count == 2), 2, 3);
        await Eventually.See("the third copy", "two rows", () => third.RowsAsync("SELECT t FROM room", "house"), rows => rows.Count == 2, Minute);
        await Eventually.See(
            "a node with all shards", "it reads its own copies",
            () => third.QueryAsync("EXPLAIN SELECT t FROM room", "house"),
            plan => plan.Contains("only this one"), Minute);

        await cluster.Nodes[2].KillAsync();
        await one.RowsAsync("DELETE FROM room WHERE time = 1", "house");
        await other.RowsAsync("DROP MEASUREMENT roof", "house");
        await other.RowsAsync("CREATE DATABASE garden", "");
        await cluster.Nodes[2].StartAsync();

        await Eventually.See("the node that was killed returns", "it has what was written to a new database", () => third.WriteAsync("garden", "tree h=1 1"), answer => answer.Status == 204, Minute);
        foreach (var client in cluster.Clients)
        {
            Assert.Equal(2, Assert.Single(await client.RowsAsync("SELECT t FROM room", "house", local: true))[0].GetInt64());
            Assert.Empty(await client.RowsAsync("SELECT t FROM roof", "house", local: true));
        }
    }

    private static async Task<string[]> SumsAsync(PointCluster cluster, int writer) => await Task.WhenAll(cluster.Clients.Select(async client =>
        await client.RowsAsync($"SELECT count(n), sum(n) FROM load WHERE writer = '{writer}'", "k", local: true) is [var row] ? $"{row[1]} {row[2]}" : ""));
}
