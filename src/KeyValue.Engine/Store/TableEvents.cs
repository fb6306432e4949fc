using System.Runtime.CompilerServices;
using Trefoil.KeyValue.Engine.Effects;

namespace Trefoil.KeyValue.Engine.Store;

/// <summary>Raises keyspace notifications outside a command: for expiry, eviction or a served pop.</summary>
/// <remarks>The caller holds the table's lock, so a key's events are published in the order of its changes.</remarks>
internal static class TableEvents
{
    /// <summary>Raises the event <paramref name="name"/> if its class is enabled.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static void Notify(this SlotTable table, KeyEvents kind, ReadOnlySpan<byte> name, ReadOnlySpan<byte> key)
    {
        if ((table.Owner.Events & kind) != 0)
        {
            Raise(table, name, key);
        }
    }

    /// <summary>As <see cref="Notify"/>, for removed elements. Adds <c>del</c> if the key is gone.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static void NotifyRemoval(
        this SlotTable table, KeyEvents kind, ReadOnlySpan<byte> name, ReadOnlySpan<byte> key)
    {
        if (table.Owner.Events != 0)
        {
            RaiseRemoval(table, kind, name, key);
        }
    }

    /// <summary>Raises <c>new</c> before RENAME, COPY or RESTORE overwrites an existing key in place.</summary>
    public static void NotifyIfReplaced(this SlotTable table, ReadOnlySpan<byte> key, long nowMs)
    {
        if (table.Owner.Events != 0 && table.Contains(key, nowMs))
        {
            table.Notify(KeyEvents.New, "new"u8, key);
        }
    }

    private static void RaiseRemoval(SlotTable table, KeyEvents kind, ReadOnlySpan<byte> name, ReadOnlySpan<byte> key)
    {
        table.Notify(kind, name, key);
        if (table.Owner.Events.HasFlag(KeyEvents.Generic) && !table.Contains(key, long.MinValue))
        {
            Raise(table, "del"u8, key);
        }
    }

    private static void Raise(SlotTable table, ReadOnlySpan<byte> name, ReadOnlySpan<byte> key)
    {
        var store = table.Owner;
        if (table.Slot != Tables.Catalog)
        {
            store.EventRaised!(table, store.Layout.Logical(Tables.DatabaseOf(table.Slot)), name, key);
        }
    }
}
