using Trefoil.KeyValue.Blocking;
using Trefoil.KeyValue.Commands;
using Trefoil.KeyValue.Engine.Store;
using Trefoil.KeyValue.Engine.Values;
using Trefoil.Wire.Resp;

namespace Trefoil.KeyValue.Handlers.Data;

/// <summary>A pop that blocks until one of its keys has an element.</summary>
internal sealed class BlockedPop(Connection client, BlockedCommands all, byte[][] keys, PopOperation operation)
    : BlockedOnKeys(client, all, keys, operation.Target)
{
    /// <inheritdoc/>
    /// <remarks>A move to a key in flight keeps waiting, and is rechecked when that transfer ends. A cross-slot move is
    /// not served once the cluster is sharded.</remarks>
    public override bool IsReady(byte[] key, KeyEntry entry) => entry.Exists && operation.Fits(entry)
        && (operation.Target is not { } target
            || ((!SpansSlots || Client.Context.Store.IsStandalone) && !IsInFlight(target)));

    /// <inheritdoc/>
    /// <remarks>As if the command ran again: the first of its keys that exists decides.</remarks>
    public override void Serve(
        SlotTable table, SlotLocks? locks, byte[] key, KeyEntry entry, RespWriter reply, long nowMs)
    {
        if (FirstBefore(key, table, locks, nowMs) is { } first)
        {
            (table, key, entry) = (first.Table, first.Key, first.Table.Find(first.Key, nowMs));
        }

        if (!operation.Fits(entry))
        {
            reply.Error(DataErrors.WrongType);
            return;
        }

        var target = locks is not null && operation.Target is { } name ? locks.Join(SlotOf(name)) : table;
        operation.Take(table, key, entry, target, reply, nowMs);
    }

    /// <summary>The first existing key listed before <paramref name="ready"/> that may be changed now.</summary>
    private (SlotTable Table, byte[] Key)? FirstBefore(byte[] ready, SlotTable table, SlotLocks? locks, long nowMs)
    {
        if (SpansSlots && !Client.Context.Store.IsStandalone)
        {
            return null;
        }

        foreach (var key in Keys.TakeWhile(key => !key.AsSpan().SequenceEqual(ready)))
        {
            var home = SpansSlots ? locks!.Join(SlotOf(key)) : table;
            if (!home.IsHeld && !IsInFlight(key) && home.Look(key, nowMs).Exists)
            {
                return (home, key);
            }
        }

        return null;
    }
}
