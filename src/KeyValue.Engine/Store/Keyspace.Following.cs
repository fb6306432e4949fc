using System.Buffers;
using Trefoil.KeyValue.Effects;
using Trefoil.Primitives;

namespace Trefoil.KeyValue.Store;

/// <summary>A store that another node's records are applied to.</summary>
public sealed partial class Keyspace
{
    /// <summary>Held to create a table, and with all slots' locks, so that no table appears beside the locked ones.</summary>
    private readonly Lock _creating = new();

    /// <summary>
    /// Another node's records are applied here, and nothing else changes anything: keys do not expire, they only hide. Constant while somebody
    /// holds a slot's lock.
    /// </summary>
    internal bool IsFollowing => Log is { IsFollowing: true };

    /// <summary>From here on nothing is recorded, and nothing changes but by records; returns once every command that runs has ended.</summary>
    /// <remarks>All tables come into being, so that nobody can be working on one whose lock was not taken.</remarks>
    internal void Follow()
    {
        for (var slot = 0; slot < Tables.Count; slot++)
        {
            Table(slot);
        }

        var tables = LockAll();
        Log!.Follow();
        Unlock(tables);
    }

    /// <summary>From here on commands are recorded, in a new epoch; returns the LSN of its record. Of half a copy no key stays.</summary>
    internal ulong BeginEpoch(ClusterId cluster, ulong epoch)
    {
        if (Log!.IsConsistent)
        {
            return Log.BeginEpoch(cluster, epoch);
        }

        var tables = LockAll();
        var lsn = Log.BeginEmptyEpoch(cluster, epoch);
        Clear(tables, lsn + 1);
        if (ExistingTable(Tables.Catalog) is { LastLsn: > 0 } catalog)
        {
            catalog.RecordClear();
            catalog.Clear();
            ReadLayout();
        }

        Unlock(tables);
        return lsn;
    }

    /// <summary>Returns once every command that is running now has ended.</summary>
    internal void Settle() => CountSettled();

    /// <summary>Makes the next record of another node's log true here and appends it, in one step for whoever takes snapshots.</summary>
    /// <returns>False if it is of a kind that this version does not know: the store may not be used any more.</returns>
    internal bool Append(ulong lsn, ReadOnlySpan<byte> record)
    {
        Log!.CheckNext(lsn);
        if (EpochRecord.TryRead(record, out _, out _))
        {
            Log.AppendShipped(lsn, record);
            return true;
        }

        var effect = new EffectReader(record);
        if (effect.IsClearAll)
        {
            AppendClear(lsn, record);
            return true;
        }

        if (!effect.Failed)
        {
            lock (Table(effect.Slot))
            {
                return AppendLocked(lsn, record);
            }
        }

        using var hold = Locks.Enter();
        foreach (var part in new RecordParts(record))
        {
            _ = RecordParts.TableOf(part) is < Tables.Count and var slot ? Locks.Join(slot) : null;
        }

        return AppendLocked(lsn, record);
    }

    /// <summary>Starts reading every table at one LSN.</summary>
    internal SlotReader?[] ReadAll(Action atThatLsn)
    {
        var readers = new SlotReader?[Tables.Count];
        var tables = LockAll();
        foreach (var table in tables.Where(table => table.Slot != Tables.Catalog))
        {
            readers[table.Slot] = new SlotReader(table);
        }

        atThatLsn();
        Unlock(tables);
        return readers;
    }

    /// <summary>What was unknown in the last record that <see cref="Append"/> refused.</summary>
    internal string Refused { get; private set; } = "";

    /// <summary>An empty store that notes accesses as this one does, to load something aside.</summary>
    internal Keyspace Another()
    {
        var other = new Keyspace { IsStandalone = IsStandalone, Packing = Packing };
        (other.Clock.CountsAccesses, other.Clock.IsUsed) = (Clock.CountsAccesses, Clock.IsUsed);
        (other.Clock.LogFactor, other.Clock.DecayMinutes) = (Clock.LogFactor, Clock.DecayMinutes);
        other.Clock.AdvanceTo(Clock);
        return other;
    }

    /// <summary>Takes the contents of <paramref name="other"/>, which nobody may use afterwards, in the place of its own: all slots at once.</summary>
    /// <returns>False, with nothing changed, if <paramref name="mayAdopt"/> says so under all locks.</returns>
    internal bool Adopt(Keyspace other, Func<bool>? mayAdopt = null)
    {
        for (var slot = 0; slot < Tables.Count; slot++)
        {
            if (other.ExistingTable(slot) is not null)
            {
                Table(slot);
            }
        }

        RaiseSnapshotVersion(other.SnapshotVersion);
        var tables = LockAll();
        var adopts = mayAdopt?.Invoke() ?? true;
        foreach (var table in adopts ? tables : [])
        {
            table.Become(other.Table(table.Slot));
        }

        ReadLayout();
        Unlock(tables);
        return adopts;
    }

    private bool AppendLocked(ulong lsn, ReadOnlySpan<byte> record)
    {
        if (!Apply(lsn, record, out var effect))
        {
            Refused = effect.Place;
            return false;
        }

        Log!.AppendShipped(lsn, record);
        return true;
    }

    private void AppendClear(ulong lsn, ReadOnlySpan<byte> record)
    {
        var tables = LockAll();
        ClearBefore(lsn);
        Log!.AppendShipped(lsn, record);
        Unlock(tables);
    }

    /// <summary>In slot order. For <see cref="Unlock"/> only: the array is lent, since one of this size would be the large object heap's each time.</summary>
    private ArraySegment<SlotTable> LockAll()
    {
        while (true)
        {
            Monitor.Enter(Locks);
            var tables = LockExisting();
            _creating.Enter();
            if (tables.Count == _tableCount)
            {
                return tables;
            }

            Unlock(tables);
        }
    }

    private ArraySegment<SlotTable> LockExisting()
    {
        var tables = ArrayPool<SlotTable>.Shared.Rent(Tables.Count);
        var count = 0;
        for (var slot = 0; slot < Tables.Count; slot++)
        {
            if (ExistingTable(slot) is { } table)
            {
                Monitor.Enter(table);
                tables[count++] = table;
            }
        }

        return new ArraySegment<SlotTable>(tables, 0, count);
    }

    private void Unlock(ArraySegment<SlotTable> tables)
    {
        _creating.Exit();
        foreach (var table in tables)
        {
            Monitor.Exit(table);
        }

        Monitor.Exit(Locks);
        ArrayPool<SlotTable>.Shared.Return(tables.Array!, clearArray: true);
    }
}
