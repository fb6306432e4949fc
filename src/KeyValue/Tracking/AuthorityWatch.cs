using Trefoil.KeyValue.Cluster;
using Trefoil.Primitives;
using Trefoil.Sharding;

namespace Trefoil.KeyValue.Tracking;

/// <summary>Flushes client caches when this node may no longer see all changes to keys that it served.</summary>
internal sealed class AuthorityWatch(ShardMember member)
{
    /// <summary>Without promises for this long, a successor may be near. Shorter lapses are ordinary pauses.</summary>
    private static readonly TimeSpan Doubt = FailoverTimes.Silence / 2;

    private (int Term, bool MayRun, Task? Changed) _gate = (1, true, null);

    /// <summary>Called after the new view takes effect, so no read under the old one follows the flush.</summary>
    public void ViewChanged(ClusterView before, ClusterView now)
    {
        if (member.Store.Tracking is { } table && !ReferenceEquals(before.Topology, now.Topology)
            && (before.Primary != now.Primary || before.IsStandalone != now.IsStandalone || LosesSlots(before, now)))
        {
            table.Flush();
        }
    }

    public void Tick()
    {
        var before = _gate;
        var isInDoubt = member.Gate.Now - Doubt.Ticks >= member.Gate.FreshUntil;
        _gate = (member.Gate.Term, member.Gate.MayRun && !isInDoubt, member.Gate.Changed);
        if (member.Store.Tracking is not TrackingTable table)
        {
            return;
        }

        table.Trim();
        var mayHaveServed = before.MayRun || before.Changed != _gate.Changed; // if only between two ticks
        if (before.Term != _gate.Term || (mayHaveServed && !_gate.MayRun && !member.View.IsReplica))
        {
            table.Flush();
        }

        if (!member.Gate.HoldsLease || isInDoubt)
        {
            // The flush would queue behind replies that cannot be sent, while another node may accept writes.
            foreach (var tracker in table.Trackers.Where(tracker => tracker.Client.NeedsLease))
            {
                tracker.Client.Abort();
            }
        }
    }

    /// <summary>Includes slots that start migrating key by key: missing keys may be created on the target.</summary>
    private static bool LosesSlots(ClusterView before, ClusterView now)
    {
        var (was, isNow) = (Serving(before), Serving(now));
        return Enumerable.Range(0, HashSlot.Count).Any(slot => (was(slot) && !isNow(slot))
            || (now.MarkOf(slot) is { Kind: SlotMarkKind.Migrating } && before.MarkOf(slot) is null));
    }

    private static Func<int, bool> Serving(ClusterView view) =>
        view.IsReplica ? slot => view.Topology.Owns(view.Primary, slot) : view.Serves;
}
