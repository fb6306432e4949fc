using Trefoil.Cluster.Harness;
using Trefoil.Cluster.Machines;
using Trefoil.Cluster.Managed;
using Xunit;
using static Trefoil.Cluster.Managed.SeededNodes;

namespace Trefoil.Cluster.Shards;

/// <summary>Three machines that each hold all three shards fail in every way, under load.</summary>
[Interop]
[Collection(FaultLane.Name)]
public sealed class LossTests
{
    [Fact]
    [Trait(Soak.Trait, "yes")]
    public async Task Power_failures_and_a_lost_disk_lose_nothing_and_the_primaries_are_even_again()
    {
        await using var room = await MachineRoom.OpenAsync(AckModes.Default, "--shards", "auto");
        var nodes = room.Nodes;
        await nodes.AwaitEvenAsync();
        await using var keys = new SpreadKeys(nodes.All);
        int[][] rounds = Soak.IsOn ? [[0], [1], [2], [0, 1], [1, 2], [0, 1, 2], [0, 1, 2]] : [[0], [0, 1, 2]];
        foreach (var victims in rounds.Select(round => Array.ConvertAll(round, index => nodes[index])))
        {
            await keys.AwaitWritesAsync();

            await room.CutPowerAsync(victims);
            if (victims.Length == 1)
            {
                await keys.AwaitWritesAsync();
                await keys.VerifyAsync();
            }

            await StartAsync(victims);
            await nodes.AwaitEvenAsync();
            await keys.VerifyAsync();
            await room.Ledger.AwaitWholeAsync(nodes.All);
        }

        await room.LoseDiskAsync(nodes[1]);
        await keys.AwaitWritesAsync();
        await keys.VerifyAsync();
        await StartAsync(nodes[1]);
        await nodes.AwaitEvenAsync(2 * Deadline);
        await keys.VerifyAsync();
        await room.Ledger.AwaitWholeAsync(nodes.All);
    }

    [Fact]
    [Trait(Soak.Trait, Soak.Only)]
    public async Task Every_machine_can_be_stopped_and_can_lose_its_disk_in_turn()
    {
        using var nodes = new SeededNodes("start", 3, seeds: 3, Layout.KeysOnly);
        await StartAsync(nodes.All);
        await nodes.AwaitEvenAsync();
        await using var keys = new SpreadKeys(nodes.All);
        foreach (var node in nodes.All)
        {
            await keys.AwaitWritesAsync();
            await node.StopAsync();
            var survivor = await nodes.All.First(other => other != node).TopologyAsync();
            Assert.Equal(0, survivor.Machines.Where(each => each.Endpoints.RespPort == node.Port)
                .Sum(each => Sharding.KeyMembers.SlotsOn(survivor, each.Id)));
            await StartAsync(node);
            await nodes.AwaitEvenAsync();

            node.Destroy();
            await keys.AwaitWritesAsync();
            await keys.VerifyAsync();
            await StartAsync(node);
            await nodes.AwaitEvenAsync(2 * Deadline);
        }

        await keys.VerifyAsync();
    }

    [Fact]
    [Trait(Soak.Trait, Soak.Only)]
    public async Task A_damaged_store_of_a_hosted_member_is_set_aside_and_copied_again()
    {
        using var nodes = new SeededNodes("start", 3, seeds: 3, Layout.KeysOnly);
        await StartAsync(nodes.All);
        await nodes.AwaitEvenAsync();
        await using var keys = new SpreadKeys(nodes.All);
        await keys.AwaitWritesAsync();
        Assert.Equal("OK", await RespCall.LocalAsync(nodes[2].MemberPorts[0], "SAVE"));
        Assert.Equal("OK", await RespCall.LocalAsync(nodes[2].MemberPorts[1], "SAVE"));
        await nodes[2].StopAsync();
        var members = Path.Combine(nodes[2].Data, "members");
        var dump = Directory.GetFiles(members, "dump.rdb", SearchOption.AllDirectories)[0];
        var bytes = await File.ReadAllBytesAsync(dump, TestContext.Current.CancellationToken);
        bytes[bytes.Length / 2] ^= 1;
        await File.WriteAllBytesAsync(dump, bytes, TestContext.Current.CancellationToken);

        await StartAsync(nodes[2]);

        await nodes.AwaitEvenAsync();
        Assert.Single(Directory.GetDirectories(Path.Combine(nodes[2].Data, "damaged")));
        await Health.AwaitReadinessAsync(nodes[2], 200);
        nodes[0].Dispose();
        await keys.VerifyAsync();
    }
}
