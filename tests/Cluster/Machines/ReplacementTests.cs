using System.Security.Cryptography;
using System.Text.RegularExpressions;
using Trefoil.Cluster.Harness;
using Trefoil.Cluster.Lifecycle;
using Trefoil.Cluster.Managed;
using Trefoil.Cluster.Shards;
using Xunit;
using static Trefoil.Cluster.Machines.Health;
using static Trefoil.Cluster.Managed.SeededNodes;

namespace Trefoil.Cluster.Machines;

/// <summary>The machines of a cluster change, by the steps in docs/operating/node-lifecycle.md.</summary>
public sealed class ReplacementTests
{
    [Theory]
    [MemberData(nameof(AckModes.Sample), MemberType = typeof(AckModes))]
    [Trait(Soak.Trait, Soak.Only)]
    public async Task A_dead_machine_is_replaced_at_another_address(string ack)
    {
        using var nodes = new SeededNodes("start", 4, seeds: 3, AckModes.Flags(ack));
        var ledger = await FoundAsync(nodes, nodes.All[..3]);
        var (shard, successor) = ((await nodes.ShardsAsync(1))[0], nodes[3]);
        await using (var load = new MachineLoad(ledger, nodes.All))
        {
            await load.AwaitWritesAsync(shard);
            shard[0].Destroy();

            await StartAsync(successor);
            await load.AwaitWritesAsync(shard[1]); // A primary cannot be forgotten until a replica has taken over.
            (await shard[1].ClusterAsync("forget", shard[0].Address, "--yes")).Ok();
            await load.AwaitWritesAsync(shard[1], shard[2], successor);
        }

        await AwaitWellAsync(nodes, ledger);
        shard[1].Destroy();
        await ledger.AwaitWholeAsync(shard[2], successor);
    }

    [Theory]
    [MemberData(nameof(AckModes.Sample), MemberType = typeof(AckModes))]
    [Trait(Soak.Trait, Soak.Only)]
    public async Task Three_nodes_become_five_and_then_three_without_the_first_primary(string ack)
    {
        using var nodes = new SeededNodes("start", 5, seeds: 3, AckModes.Flags(ack));
        var ledger = await FoundAsync(nodes, nodes.All[..3]);
        var (shard, added) = ((await nodes.ShardsAsync(1))[0], nodes.All[3..]);
        await using (var load = new MachineLoad(ledger, nodes.All))
        {
            await StartAsync(added);
            await load.AwaitWritesAsync(nodes.All);
            await nodes.AwaitCopiesAsync();
            foreach (var leaving in shard[..2])
            {
                (await shard[2].ClusterAsync("drain", leaving.Address)).Ok();
                (await shard[2].ClusterAsync("remove", leaving.Address)).Ok();
                await leaving.StopAsync();
                await load.AwaitWritesAsync(added);
            }
        }

        await AwaitWellAsync(nodes, ledger);
        shard[2].Destroy();
        await ledger.AwaitWholeAsync(added);
    }

    /// <summary>There are more keys than the backlog holds, so each new machine gets a streamed snapshot.</summary>
    [Theory]
    [MemberData(nameof(Sizes))]
    [Trait(Soak.Trait, "yes")]
    public async Task Every_machine_is_replaced_in_turn_under_load(int count)
    {
        using var nodes = new SeededNodes("start", count, seeds: count, "--repl-backlog-size", "16384");
        var ledger = await FoundAsync(nodes, nodes.All);
        var large = Enumerable.Range(0, 100).Select(key => $"{{large}}{key}").ToArray();
        foreach (var key in large)
        {
            Assert.Equal("OK", await nodes[0].CallAsync("SET", key, new string('v', 100_000)));
        }

        await using (var load = new MachineLoad(ledger, nodes.All))
        {
            foreach (var (index, machine) in nodes.All.Index())
            {
                await load.AwaitWritesAsync(nodes.All);
                machine.Destroy();
                await StartAsync(machine);

                var check = (await nodes[(index + 1) % count].ClusterAsync("check", "--wait")).Ok();
                Assert.Contains("slots owned", check.Output);
                var metrics = (await NodeCalls.GetAsync($"{machine.Api}/metrics")).Body;
                Assert.Matches("""trefoil_copies_missing\{.*model="keys".*\} 0""", metrics);
            }
        }

        await AwaitWellAsync(nodes, ledger);
        Assert.Equal($"{large.Length}", await nodes[0].CallAsync(["EXISTS", .. large]));
    }

    [Theory]
    [MemberData(nameof(Sizes))]
    [Trait(Soak.Trait, Soak.Only)]
    public async Task Every_machine_of_a_sharded_cluster_is_replaced_in_turn_under_load(int count)
    {
        using var nodes =
            new SeededNodes("start", count, seeds: count, "--shards", "auto", "--repl-backlog-size", "16384");
        var ledger = await FoundAsync(nodes, nodes.All);
        await nodes.AwaitEvenAsync();
        await using var keys = new SpreadKeys(nodes.All);

        await ledger.WriteDuringAsync(ReplaceAllAsync(), nodes.All);

        await AwaitWellAsync(nodes, ledger);
        await keys.VerifyAsync();

        async Task ReplaceAllAsync()
        {
            foreach (var (index, machine) in nodes.All.Index())
            {
                await keys.AwaitWritesAsync();
                machine.Destroy();
                await StartAsync(machine);
                (await nodes[(index + 1) % count].ClusterAsync("check", "--wait")).Ok();
            }
        }
    }

    [Fact]
    [Interop]
    public async Task A_sender_needs_no_room_on_its_disk_for_a_copy()
    {
        using var nodes = new SeededNodes("start", 3, seeds: 3);
        await using var first = await LoopDisk.CreateAsync(nodes[0].Data);
        await using var second = await LoopDisk.CreateAsync(nodes[1].Data);
        using var stoppedFirst = nodes[0];
        using var stoppedSecond = nodes[1];
        await FoundAsync(nodes, nodes.All);
        await using var writer = await nodes[0].ConnectAsync();
        foreach (var key in Enumerable.Range(0, 120))
        {
            var value = Convert.ToBase64String(RandomNumberGenerator.GetBytes(750_000));
            Assert.Equal("OK", (await writer.SendAsync("SET", $"large{key}", value)).Text);
        }

        var count = await nodes[0].CallAsync("DBSIZE");
        foreach (var (node, disk) in new[] { (nodes[0], first), (nodes[1], second) })
        {
            await Eventually.Equals("SAVE", "OK", () => RespCall.LocalAsync(node.Port, "SAVE"), Deadline);
            disk.LeaveFree(90 << 20);
        }

        nodes[2].Destroy();
        await StartAsync(nodes[2]);

        await nodes[2].LogsAsync("replication: Installed");
        await Eventually.Equals("the keys", count, () => RespCall.LocalAsync(nodes[2].Port, "DBSIZE"), Deadline);
        Assert.DoesNotContain(nodes.All, node => node.HasExited);
    }

    [Fact]
    public async Task A_wiped_node_shows_its_copy_and_the_check_waits_for_it()
    {
        using var nodes = new SeededNodes("start", 3, seeds: 3, "--repl-backlog-size", "16384", "--busy-reply-threshold", "1");
        await FoundAsync(nodes, nodes.All);
        var shard = (await nodes.ShardsAsync(1))[0];
        var (primary, wiped) = (shard[0], shard[2]);
        await using var writer = await primary.ConnectAsync();
        foreach (var key in Enumerable.Range(0, 30))
        {
            Assert.Equal("OK", (await writer.SendAsync("SET", $"{key}", new string('v', 100_000))).Text);
        }

        // The snapshot waits for the script's slot.
        wiped.Destroy();
        await using var operating = await primary.ConnectLocalAsync();
        var script = writer.SendAsync("EVAL", "redis.call('strlen', KEYS[1]) while true do end", "1", "0");
        await StartAsync(wiped);
        await Eventually.See(
            "the metrics", "a missing copy", () => NodeCalls.GetAsync($"{wiped.Api}/metrics"),
            metrics => Regex.IsMatch(metrics.Body, """trefoil_copies_missing\{.*model="keys".*\} 1"""), Deadline);
        var lack = $"{wiped.Address} lacks a copy of the keys";
        Assert.Contains(lack, (await wiped.ClusterAsync("status")).Output);
        Assert.Contains(lack, (await wiped.ClusterAsync("check")).Output);
        var waiting = wiped.ClusterAsync("check", "--wait");
        await Eventually.See(
            "top", "the copy", () => Tool.TrefoilAsync("top", "--once", "--url", wiped.Api),
            top => top.Output.Contains($"keys: a copy -> {wiped.Address}"), Deadline);
        Assert.False(waiting.IsCompleted);

        Assert.Equal("OK", (await operating.SendAsync("SCRIPT", "KILL")).Text);
        await script;
        (await waiting).Ok();
        Assert.Equal(await RespCall.LocalAsync(primary.Port, "DBSIZE"), await RespCall.LocalAsync(wiped.Port, "DBSIZE"));
    }

    public static TheoryData<int> Sizes => Soak.IsOn ? [3, 5] : [3];

    public static TheoryData<string, int, bool> Survivals => Soak.IsOn
        ? new MatrixTheoryData<string, int, bool>([AckModes.Default, AckModes.Received], [0, 1], [false, true])
        : new TheoryData<string, int, bool> { { AckModes.Default, 1, false } };

    /// <param name="ack">The mode.</param>
    /// <param name="position">The survivor's place in the shard; 0 is the primary.</param>
    /// <param name="moves">Whether the new machines have other addresses than the lost ones.</param>
    [Theory]
    [MemberData(nameof(Survivals))]
    [Trait(Soak.Trait, "yes")]
    public async Task One_survivor_of_three_becomes_a_whole_cluster_again(string ack, int position, bool moves)
    {
        using var nodes = new SeededNodes("start", 5, seeds: 3, AckModes.Flags(ack));
        var ledger = await FoundAsync(nodes, nodes.All[..3]);
        var shard = (await nodes.ShardsAsync(1))[0];
        var (survivor, lost) = (shard[position], shard.FindAll(node => node != shard[position]));
        await ledger.AwaitWholeAsync(survivor);
        await Eventually.Equals("the survivor's keys", await RespCall.LocalAsync(shard[0].Port, "DBSIZE"),
            () => RespCall.LocalAsync(survivor.Port, "DBSIZE"), Deadline);
        lost.ForEach(node => node.Destroy());
        await AwaitReadinessAsync(survivor, 503);

        await survivor.StopAsync();
        var recovery = (await Tool.TrefoilAsync("cluster", "recover", "--unsafe", "--data-dir", survivor.Data)).Ok();
        TestContext.Current.TestOutputHelper!.WriteLine(recovery.Output);
        await StartAsync(survivor);
        await Eventually.Equals("the survivor alone", "", () => ledger.LackAsync(survivor), Deadline);
        var added = moves ? nodes.All[3..] : lost;
        await StartAsync(added);

        await AwaitWellAsync(nodes, ledger);
        survivor.Destroy();
        await ledger.AwaitWholeAsync(added);
    }
}
