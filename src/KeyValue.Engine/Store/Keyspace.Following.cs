using System.Buffers;
using Trefoil.KeyValue.Engine.Effects;
using Trefoil.KeyValue.Engine.Values;
using Trefoil.Primitives;

namespace Trefoil.KeyValue.Engine.Store;

/// <summary>The replica side: applying another node's records.</summary>
internal sealed partial class Keyspace
{
    /// <summary>Held to create a table, and while all slots are locked, so no unlocked table can appear.</summary>
    private readonly Lock _creating = new();

    private int _unloads;

    /// <summary>The keys are on disk but not in memory (<see cref="Unload"/>), so they must be neither read nor saved.</summary>
    internal bool IsUnloaded { get => Volatile.Read(ref field); private set => Volatile.Write(ref field, value); }

    /// <summary>Counts <see cref="Unload"/>, which spoils a read of all keys that is under way.</summary>
    internal int Unloads => Volatile.Read(ref _unloads);

    /// <summary>Only another node's records change this store; expired keys are hidden, not removed. The value is
    /// constant while any slot lock is held.</summary>
    internal bool IsFollowing => Log is { IsFollowing: true };

    /// <summary>Becomes a replica: from now on only replicated records change the store or are logged. Returns once all
    /// running commands have finished.</summary>
    internal void Follow()
    {
        var tables = LockAll();
        Log!.Follow();
        Unlock(tables);
    }

    /// <summary>Starts logging commands in a new epoch and returns the LSN of the epoch record. A partly synced replica
    /// drops all its keys.</summary>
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

    /// <summary>Applies and appends the next record of another node's log, atomically for snapshots.</summary>
    /// <returns>False if this version does not know the record's kind; the store is then unusable.</returns>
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
            _ = KeyMove.TryRead(part, out var move) ? Locks.Join(move.To) : null;
        }

        if (RecordParts.HasMoves(record))
        {
            Moves.Pin(Locks.Joined);
        }

        return AppendLocked(lsn, record);
    }

    /// <summary>Starts reading every table at one LSN.</summary>
    internal void PinAll(KeyspaceReader snapshot, Action atThatLsn)
    {
        var tables = LockAll();
        foreach (var table in tables.Where(table => table.Slot != Tables.Catalog))
        {
            snapshot.Pin(table);
        }

        snapshot.EndPinning();
        atThatLsn();
        Unlock(tables);
    }

    /// <summary>What was unknown in the last record that <see cref="Append"/> refused.</summary>
    internal string Refused { get; private set; } = "";

    /// <summary>An empty store with the same access clock settings, for loading data on the side.</summary>
    internal Keyspace Another()
    {
        var other = new Keyspace { IsStandalone = IsStandalone, Packing = Packing };
        (other.Clock.CountsAccesses, other.Clock.IsUsed) = (Clock.CountsAccesses, Clock.IsUsed);
        (other.Clock.LogFactor, other.Clock.DecayMinutes) = (Clock.LogFactor, Clock.DecayMinutes);
        other.Clock.AdvanceTo(Clock);
        return other;
    }

    /// <summary>Atomically replaces all slots with those of <paramref name="other"/>, consuming it.</summary>
    /// <returns>False, with nothing changed, if <paramref name="mayAdopt"/> returns false under all locks.</returns>
    internal bool Adopt(Keyspace other, Func<bool>? mayAdopt = null)
    {
        CreateTablesOf(other);
        RaiseSnapshotVersion(other.SnapshotVersion);
        var tables = LockAll();
        var adopts = mayAdopt?.Invoke() ?? true;
        foreach (var table in adopts ? tables : [])
        {
            table.Become(other.Table(table.Slot));
        }

        IsUnloaded &= !adopts;
        ReadLayout();
        Unlock(tables);
        return adopts;
    }

    /// <summary>Creates each table that <paramref name="other"/> has.</summary>
    internal void CreateTablesOf(Keyspace other)
    {
        for (var slot = 0; slot < Tables.Count; slot++)
        {
            if (other.ExistingTable(slot) is not null)
            {
                Table(slot);
            }
        }
    }

    /// <summary>Changes a replica's tables under all locks, without a record. They are then as of <paramref name="lsn"/>.</summary>
    internal void Revise(ulong lsn, Action<SlotTable> change)
    {
        var tables = LockAll();
        foreach (var table in tables)
        {
            change(table);
            table.LastLsn = Math.Min(table.LastLsn, lsn);
        }

        ReadLayout();
        Unlock(tables);
    }

    /// <summary>Frees all keys of a replica, to make room for others. It serves nothing until <see cref="Adopt"/>.</summary>
    internal void Unload()
    {
        IsUnloaded = true;
        Interlocked.Increment(ref _unloads);
        Revise(0, static table => table.Clear());
        Garbage.Drain();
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

    /// <summary>Locks all tables in slot order. The result is valid only until <see cref="Unlock"/>: the array is
    /// pooled to avoid a large object heap allocation per call.</summary>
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
