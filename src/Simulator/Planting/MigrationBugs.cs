using Trefoil.Replication.Migration;
using Trefoil.Simulator.Nodes;

namespace Trefoil.Simulator.Planting;

/// <summary>Slot migration bugs.</summary>
internal static class MigrationBugs
{
    /// <summary>The source unfreezes its slots after a timeout.</summary>
    internal sealed class ThawByClock(Simulation world) : Sabotage
    {
        public override IMigratingSlots Slots(SimulatedNode node, IMigratingSlots slots) => new PassingSlots(slots)
        {
            AfterFreeze = ranges => world.Queue.At(world.Now + TimeSpan.FromMilliseconds(5), () => slots.Thaw(ranges)),
        };
    }

    /// <summary>An attempt reuses the previous attempt's copy, although another primary served in between.</summary>
    internal sealed class CompletionInAnotherEpoch : Sabotage
    {
        public override IMigratingSlots Slots(SimulatedNode node, IMigratingSlots slots) => new PassingSlots(slots) { KeepsEarlierAttempts = true };

        public override void Wanted(SimulatedNode node, List<MigrationEffect> effects) => Replace(effects, effect =>
            effect is MigrationEffect.Send { Message: MigrationMessage.Ack { Attempt: > 1, Received: 0 } ack }
                ? new MigrationEffect.Propose(1UL << 40, new MigrationProposal.Complete(ack.Migration, ack.Attempt))
                : effect);
    }

    /// <summary>The target completes before the imported keys are replicated.</summary>
    internal sealed class CompletionTooEarly : Sabotage
    {
        public override MigrationInput? Told(SimulatedNode node, MigrationInput input) =>
            input is MigrationInput.Held held ? held with { Lsn = ulong.MaxValue } : input;
    }

    /// <summary>Nodes never clear slots that they do not own.</summary>
    internal sealed class NoCleanUp : Sabotage
    {
        public override IMigratingSlots Slots(SimulatedNode node, IMigratingSlots slots) => new PassingSlots(slots) { ClearsNothing = true };
    }

    /// <summary>The slots are not frozen.</summary>
    internal sealed class NoFreeze : Sabotage
    {
        public override IMigratingSlots Slots(SimulatedNode node, IMigratingSlots slots) => new PassingSlots(slots) { FreezesNothing = true };
    }

    /// <summary>A slot is copied while commands run: two records are wrongly assumed to be in the copy.</summary>
    internal sealed class CopiedUnlocked : Sabotage
    {
        public override IMigratingSlots Slots(SimulatedNode node, IMigratingSlots slots) => new PassingSlots(slots) { Unlocked = 2 };
    }

    /// <summary>Writes made after a slot was copied are lost.</summary>
    internal sealed class NoChanges : Sabotage
    {
        public override IMigratingSlots Slots(SimulatedNode node, IMigratingSlots slots) => new PassingSlots(slots) { ReadsNothing = true };
    }
}
