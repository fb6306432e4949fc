using Trefoil.KeyValue.Server;
using Trefoil.Primitives;

namespace Trefoil.KeyValue.Cluster;

/// <summary>Keys that a primary holds in slots that are not its own, or in databases that its mode lacks, as after loading another server's file.</summary>
internal sealed class UnownedKeys(KeyValueServer server)
{
    private ulong? _checkedEpoch;

    /// <summary>How many there are. Keys that a migration is moving do not count, nor what is left of a copy.</summary>
    public long Count()
    {
        var (view, store, count) = (server.View, server.Store, 0L);
        for (var slot = 0; slot < HashSlot.Count && !server.HoldsCopy; slot++)
        {
            count += store.CountIn(slot) is > 0 and var keys && !view.Serves(slot) && !store.IsHidden(slot) ? keys : 0;
        }

        return view.IsStandalone || server.HoldsCopy ? count : count + store.Count - store.CountsOf(0).Keys;
    }

    /// <summary>Warns once each time this node begins to serve.</summary>
    public void Tick()
    {
        if (!server.Gate.MayRun || _checkedEpoch == server.Gate.Epoch)
        {
            return;
        }

        _checkedEpoch = server.Gate.Epoch;
        if (server.Store.TotalCount > 0 && Count() is > 0 and var count)
        {
            server.Warn($"{count} keys are in slots that this node does not own, so clients cannot read them. "
                + "See 'Loading a dump file' in docs/operating/durability.md for how to move them");
        }
    }
}
