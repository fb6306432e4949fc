using Trefoil.Replication.Barriers;

namespace Trefoil.Simulator.Planting;

/// <summary>Bugs in the read barriers of claims and points.</summary>
internal static class BarrierBugs
{
    /// <summary>A claim keeps the time of its coordinator's clock, even if an acknowledged one is later.</summary>
    internal sealed class KeepsEarlyTime : Sabotage
    {
        public override bool RestampsClaims => false;
    }

    /// <summary>An owner counts a peer that has stopped answering as one without new writes.</summary>
    internal sealed class AsksTooFew : Sabotage
    {
        public override JournalPage? AnswerInsteadOfPeer(BarrierRound round, BarrierEffect.Poll poll) =>
            round.IsFailing(poll.Peer) && poll.Request is { Epoch: not 0 } last
                ? new(poll.Peer, round.Map.Cluster, last.Version, last.Epoch, last.Position, [])
                : null;
    }

    /// <summary>
    /// Reads and writes ignore their peers' map versions, and the leader drops an owner without waiting.
    /// </summary>
    internal sealed class OwnersNotFenced : Sabotage
    {
        public override bool FencesDrops => false;

        public override ulong? WriteVersion(ulong? version) => version is null ? null : 0;

        public override JournalPage Polled(BarrierRound round, JournalPage page) =>
            page with { Version = round.Map.Version };
    }
}
