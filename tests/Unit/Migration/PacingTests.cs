using Trefoil.Primitives;
using Trefoil.Replication.Migration;
using Trefoil.Sharding;
using Xunit;

namespace Trefoil.Unit.Migration;

public sealed class PacingTests
{
    private static readonly TimeSpan CopyingTurn = TimeSpan.FromMilliseconds(1);

    [Theory]
    [InlineData(true, 0, 0.09, 0.11)]
    [InlineData(false, 0, 1, 1)]
    [InlineData(true, 10_000_000_000, 1, 1)]
    public void Only_a_busy_source_without_a_rate_limit_copies_for_a_tenth_of_the_time(
        bool isBusy, long rate, double least, double most)
    {
        var world = new MoveWorld(1, new MovePlan());
        world.Cluster.Assign(1, new SlotRange(ModelSlots.Count, HashSlot.Count - 1));
        var id = world.Begin(1, 2, new SlotRange(0, HashSlot.Count - 1));
        var (source, topology, now) = (world.Members[0], world.Cluster.Topology, TimeSpan.Zero);
        source.Slots.IsBusy = isBusy;
        var core = new MigrationNode(source.Id, new MigrationConfig(), source.Slots, now);
        MigrationInput[] inputs =
        [
            new MigrationInput.Settings(rate), new MigrationInput.TopologyChanged(topology),
            new MigrationInput.Serving(topology.ShardOf(source.Id)!.Epoch),
            new MigrationInput.Peer(world.Members[1].Id, new MigrationMessage.Ack(id, 1, 0, 0)),
        ];
        Array.ForEach(inputs, input => core.Handle(now, input, []));

        var copying = TimeSpan.Zero;
        for (var copied = 0; copied < HashSlot.Count && now < TimeSpan.FromSeconds(10);)
        {
            core.Tick(now, []);
            var (before, isResting) = (copied, core.IsResting);
            copied = core.Status().Migrations.Single().SlotsCopied;
            Assert.Equal(copied == before, isResting);
            (copying, now) = isResting ? (copying, core.Deadline) : (copying + CopyingTurn, now + CopyingTurn);
        }

        Assert.InRange(copying / now, least, most);
    }
}
