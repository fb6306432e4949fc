using Trefoil.Primitives;
using Trefoil.Replication.Barriers;
using Trefoil.Sharding.Ranges;

namespace Trefoil.Unit.Replication.Barriers;

/// <summary>The peers of a barrier round that have its map, and take no writes.</summary>
internal static class IdlePeers
{
    /// <summary>Answers the polls that are due. Those of a peer that is down fail.</summary>
    public static void Answer(BarrierRound round, Ownership map, Predicate<NodeId> isUp, TimeSpan now)
    {
        List<BarrierEffect> effects = [];
        round.Follow(map, now);
        round.TakeEffects(effects);
        foreach (var poll in effects.OfType<BarrierEffect.Poll>())
        {
            var page = new JournalPage(poll.Peer, map.Cluster, map.Version, Epoch: 1, Start: 0, Ids: []);
            round.Polled(poll, isUp(poll.Peer) ? page : null, hasTimedOut: false);
        }
    }
}
