using Trefoil.Cluster.Harness;
using Trefoil.Cluster.Lifecycle;
using Trefoil.Cluster.Managed;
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
