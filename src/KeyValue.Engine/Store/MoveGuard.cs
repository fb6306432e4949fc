using System.Collections.Immutable;
using Trefoil.KeyValue.Engine.Effects;

namespace Trefoil.KeyValue.Engine.Store;

/// <summary>Keeps a <see cref="KeyMove"/> from falling between the copies of its two tables.</summary>
/// <remarks>A running snapshot gets both tables from before the move. One that begins while they are locked gets both
/// from after it. A backup cannot be pinned, because each of its calls stands alone, so moves are refused
/// meanwhile.</remarks>
internal sealed class MoveGuard
{
    /// <summary>A backup that pauses for longer notices by itself if it has missed a value.</summary>
    private const long ExportPauseMs = 60_000;

    private ImmutableArray<KeyspaceReader> _snapshots = [];
    private long _exportedAtMs = long.MinValue;

    public void Add(KeyspaceReader snapshot) => ImmutableInterlocked.Update(ref _snapshots, all => all.Add(snapshot));

    public void Remove(KeyspaceReader snapshot) =>
        ImmutableInterlocked.Update(ref _snapshots, all => all.Remove(snapshot));

    /// <summary>Call whenever a backup asks for copies, before any table is locked for it.</summary>
    public void Exporting(long nowMs) => Interlocked.Exchange(ref _exportedAtMs, nowMs);

    /// <summary>Prepares a command's move between two locked tables. False if it must log the contents.</summary>
    public bool TryPin(SlotTable from, SlotTable to, long nowMs)
    {
        if (Volatile.Read(ref _exportedAtMs) > nowMs - ExportPauseMs)
        {
            return false;
        }

        foreach (var snapshot in _snapshots)
        {
            if (!CanPin(snapshot, from) || !CanPin(snapshot, to))
            {
                return false;
            }

            snapshot.Pin(from);
            snapshot.Pin(to);
        }

        return true;
    }

    /// <summary>Prepares a replica for a record that changes these locked tables.</summary>
    public void Pin(IReadOnlyList<SlotTable> tables)
    {
        foreach (var snapshot in _snapshots)
        {
            foreach (var table in tables)
            {
                snapshot.Pin(table);
            }
        }
    }

    /// <summary>In the middle of a transaction, a table's contents are ahead of its LSN.</summary>
    private static bool CanPin(KeyspaceReader snapshot, SlotTable table) =>
        snapshot.HasStarted(table) || (table.OpenRecord is null && !table.Owner.Locks.HasOpenMove(table));
}
