using Trefoil.Cluster.Harness;
using Trefoil.Cluster.Managed;
using Xunit;
using static Trefoil.Cluster.Lifecycle.NodeCalls;
using static Trefoil.Cluster.Managed.SeededNodes;

namespace Trefoil.Cluster.Lifecycle;

/// <summary>Nodes of a managed cluster stop and come back.</summary>
public sealed class RestartTests
{
    private static readonly string[] KeysOnly = ["--assertions", "false", "--timeseries", "false"];

    [Fact]
    [Trait(Soak.Trait, Soak.Only)]
    public async Task Nodes_return_at_new_addresses_first_one_and_then_all()
    {
        using var nodes = new SeededNodes("start", 3, seeds: 3);
        await StartAsync(nodes.All);
        var primary = (await nodes.ShardsAsync(1))[0][0];
        var ledger = await Ledger.OpenAsync(nodes.All);
        foreach (var moving in new List<SeededNode>[] { [primary], nodes.All })
        {
            moving.ForEach(node => node.Dispose());
            moving.ForEach(node => node.Move());
            await StartAsync(moving);

            await ledger.AwaitWholeAsync(nodes.All);
            await Eventually.See("check", "no finding", primary.PollCheckAsync,
                check => check.Output.EndsWith("all is well.\n", StringComparison.Ordinal), Deadline);
        }
    }

    [Fact]
    public async Task A_restarted_node_marks_a_member_that_stopped_before_it_as_failed()
    {
        using var nodes = new SeededNodes("start", 3, seeds: 3, [.. KeysOnly, "--swim-probe-interval-ms", "300"]);
        await StartAsync(nodes.All);
        var shard = (await nodes.ShardsAsync(1))[0];
        var (restarted, absent) = (shard[1], shard[2]);
        await absent.StopAsync();
        await SeeFlagsAsync(shard[0], "slave,fail");

        restarted.Dispose();
        await StartAsync(restarted);

        await SeeFlagsAsync(restarted, "slave,fail");
        await StartAsync(absent);
        await SeeFlagsAsync(restarted, "slave");

        Task SeeFlagsAsync(SeededNode node, string flags) => Eventually.Equals("the flags", flags, async () =>
            (await RespCall.LocalAsync(node.Port, "CLUSTER", "NODES")).Split('\n')
                .Single(line => line.Contains($" {absent.Address}@")).Split(' ')[2], Deadline);
    }

    [Fact]
    public async Task A_copy_of_a_running_node_is_refused()
    {
        using var nodes = new SeededNodes("start", 2, seeds: 0, KeysOnly);
        var (original, copy) = (nodes[0], nodes[1]);
        await StartAsync(original);
        await original.StopAsync();
        (await Tool.RunAsync("bash", "-c", "mkdir -p \"$1\" && cp -R \"$0\"/. \"$1\"", original.Data, copy.Data)).Ok();
        await StartAsync(original);

        copy.Start();

        await copy.LogsAsync($"is already running at {original.Address}");
        Assert.DoesNotContain("ready:", copy.Log, StringComparison.Ordinal);
    }

    /// <summary>The lease and the election timeout outlast the test, so only a hand-over can explain success.</summary>
    [Fact]
    public async Task SIGTERM_hands_over_the_primary_role_and_Raft_leadership()
    {
        using var nodes = new SeededNodes(
            "start", 3, seeds: 3, [.. KeysOnly, "--lease-ms", "60000", "--election-timeout-ms", "15000"]);
        await StartAsync(nodes.All);
        var shard = (await nodes.ShardsAsync(1))[0];
        var (leaving, staying) = (shard[0], shard[1]);
        var id = await RespCall.LocalAsync(leaving.Port, "CLUSTER", "MYID");
        await Eventually.Equals("the founder leads", id, () => staying.InfoAsync("raft", "raft_leader"), Deadline);
        Assert.Equal("OK", await leaving.CallAsync("SET", "a", "1"));

        await leaving.StopAsync();

        var soon = TimeSpan.FromSeconds(10);
        await Eventually.Equals("the new primary", "1", () => staying.CallAsync("GET", "a"), soon);
        await Eventually.See("the new leader", "another", () => staying.InfoAsync("raft", "raft_leader"),
            leader => leader.Length > 0 && leader != id, soon);
    }

    [Fact]
    public async Task A_stopping_node_is_unready_and_serves_for_the_shutdown_delay()
    {
        using var nodes = new SeededNodes("start", 1, seeds: 0, "--shutdown-delay-ms", "15000");
        var node = nodes[0];
        await StartAsync(node);
        var ledger = await Ledger.OpenAsync(node);

        await node.TerminateAsync();

        await Eventually.See("/readyz", "stopping", () => GetAsync($"{node.Api}/readyz"),
            answer => answer.Status == 503 && answer.Body.Contains("stopping"), Deadline);
        Assert.Equal(503, (await GetAsync($"{node.Influx}/health")).Status);
        Assert.Equal("", await ledger.WriteAsync(node));
    }

    [Fact]
    public async Task Damaged_stores_are_set_aside_and_fetched_again()
    {
        using var nodes = new SeededNodes("start", 3, seeds: 3);
        await StartAsync(nodes.All);
        var node = (await nodes.ShardsAsync(1))[0][0];
        var ledger = await Ledger.OpenAsync(nodes.All);
        for (var i = 0; i < 30; i++)
        {
            await ledger.WriteAsync(node);
        }

        await nodes.AwaitCopiesAsync();
        Assert.Equal("OK", await RespCall.LocalAsync(node.Port, "SAVE"));
        node.Dispose();
        Damage(node, "db/kv", "dump.rdb");
        Damage(node, "wal/assertions", "*.wal");
        Damage(node, "wal/ts", "*.wal");

        await StartAsync(node);

        Assert.Equal(3, Directory.GetDirectories(Path.Combine(node.Data, "damaged")).Length);
        await nodes.AwaitCopiesAsync();
        await ledger.AwaitWholeAsync(node);

        await RestartWithDamagedPointsAsync(node);

        Assert.Equal(4, Directory.GetDirectories(Path.Combine(node.Data, "damaged")).Length);
        await ledger.AwaitWholeAsync(node);
        await Eventually.See(
            "/readyz", "200", () => GetAsync($"{node.Api}/readyz"), answer => answer.Status == 200, Deadline);
    }

    [Fact]
    public async Task Check_names_a_damaged_store_that_has_no_copy_and_the_node_keeps_it()
    {
        using var nodes = new SeededNodes("start", 1, seeds: 0, "--assertions", "false");
        var node = nodes[0];
        await StartAsync(node);

        await RestartWithDamagedPointsAsync(node);

        Assert.Contains("store-damaged", (await node.ClusterAsync("check")).Output);
        Assert.Equal(503, (await GetAsync($"{node.Influx}/health")).Status);
        Assert.False(Directory.Exists(Path.Combine(node.Data, "damaged")));
    }

    /// <summary>A running node leaves this file when a read meets a damaged block, as DamageTests shows.</summary>
    private static async Task RestartWithDamagedPointsAsync(SeededNode node)
    {
        await node.StopAsync();
        await File.WriteAllTextAsync(Path.Combine(node.Data, "db/ts/damaged"), "");
        await StartAsync(node);
    }

    /// <summary>Flips a byte in the first half of a file, which later writes prove to have been durable.</summary>
    internal static void Damage(SeededNode node, string directory, string pattern)
    {
        var path = Directory.GetFiles(Path.Combine(node.Data, directory), pattern).Order(StringComparer.Ordinal).First();
        var bytes = File.ReadAllBytes(path);
        bytes[Array.FindLastIndex(bytes, value => value != 0) / 3] ^= 1;
        File.WriteAllBytes(path, bytes);
    }
}
