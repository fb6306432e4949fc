using Trefoil.Primitives;
using Trefoil.Sharding;

namespace Trefoil.KeyValue.Cluster;

/// <summary>Keys that a primary holds in slots it does not own, or in databases that its mode lacks, for example after
/// loading another server's file.</summary>
internal sealed class UnownedKeys(ShardMember member)
{
    private ulong? _checkedEpoch;
    private Topology? _unmarked;
    private Task _unmarking = Task.CompletedTask;

    /// <summary>Counts them, excluding keys that are being migrated and the remains of a replica's copy.</summary>
    public long Count()
    {
        var (view, store, count) = (member.View, member.Store, 0L);
        for (var slot = 0; slot < HashSlot.Count && !member.HoldsCopy; slot++)
        {
            count += store.CountIn(slot) is > 0 and var keys && !view.Serves(slot) && !store.IsHidden(slot) ? keys : 0;
        }

        return view.IsStandalone || member.HoldsCopy ? count : count + store.Count - store.CountsOf(0).Keys;
    }

    /// <summary>Warns once each time this node begins to serve.</summary>
    public void Tick()
    {
        if (!member.Gate.MayRun || EmptyIfDetached() || _checkedEpoch == member.Gate.Epoch)
        {
            return;
        }

        _checkedEpoch = member.Gate.Epoch;
        if (member.Store.TotalCount > 0 && Count() is > 0 and var count)
        {
            member.Warn($"{count} keys are in slots that this node does not own, so clients cannot read them. "
                + "See 'Loading a dump file' in docs/operating/durability.md for how to move them");
        }
    }

    /// <summary>A detached replica deletes its copy durably, and then clears its mark. True meanwhile.</summary>
    private bool EmptyIfDetached()
    {
        // Counted first: keys are imported only after the mark has gone.
        var (store, hasKeys, topology, self) =
            (member.Store, member.Store.TotalCount > 0, member.Cluster.Topology, member.Cluster.Self);
        if (ReferenceEquals(topology, _unmarked) || !topology.IsEmptying(self))
        {
            _unmarked = topology;
            return false;
        }

        if (hasKeys && topology.ShardOf(self) is { } shard && shard.Primary == self && !topology.HoldsKeys(shard))
        {
            member.HoldsCopy &= !store.Clear();
        }
        else if (_unmarking.IsCompleted
            && (store.Log is not { } log || (log.CommittedLsn >= store.LastLsn && log.MakeDurable())))
        {
            _unmarking = member.Cluster.ProposeAsync(
                request => new TopologyCommand.SetSetting(request, KeyMembers.EmptyingPrefix + self, ""),
                CancellationToken.None).AsTask();
        }

        return true;
    }
}
