using Trefoil.KeyValue.Engine.Effects;
using Trefoil.KeyValue.Engine.Log;
using Trefoil.KeyValue.Engine.Memory;
using Trefoil.KeyValue.Engine.Slices;
using Trefoil.KeyValue.Engine.Values;
using Trefoil.Primitives;
using Trefoil.Wire.Rdb;

namespace Trefoil.KeyValue.Engine.Store;

/// <summary>The keys of this node: one <see cref="SlotTable"/> per slot.</summary>
/// <remarks>Tables are created on first use and never removed, because each is its slot's lock. Members that walk the
/// tables take each lock in turn, so the caller must hold none. The per-slot counts are in one array, so a query over
/// all slots reads 64 KiB instead of 16384 objects.</remarks>
internal sealed partial class Keyspace
{
    private readonly SlotTable?[] _tables = new SlotTable?[Tables.Count];
    private readonly SlotCounts _counts = new();
    private readonly SlotCounts _expiring = new();
    private (long Expired, long Evicted, long Hits, long Misses) _before;
    private long _flushes;
    private int _snapshotVersion = RdbVersion.Plain;
    private DatabaseLayout _layout;
    private volatile bool _isStandalone;
    private volatile IKeyObserver? _tracking;

    /// <summary>Creates an empty keyspace. <paramref name="seed"/> seeds RANDOMKEY and HRANDFIELD.</summary>
    public Keyspace(ulong seed = 0x7265666f696c)
    {
        _random = new Prng(seed);
        _eviction = _random.Fork();
        Locks = new SlotLocks(this);
    }

    ~Keyspace() => Discard();

    /// <summary>The log of changes; null during recovery and in a store without persistence.</summary>
    internal KeyLog? Log { get; set; }

    /// <summary>Notified of every change; null while no client tracks keys.</summary>
    internal IKeyObserver? Tracking { get => _tracking; set => _tracking = value; }

    /// <summary>Expiry and eviction are left to the source of an import (<c>import-mode</c>).</summary>
    internal bool IsInImportMode { get; set; }

    /// <summary>Null unless the node waits for a peer to confirm its clock.</summary>
    internal StoredExpiries? DoubtedExpiries { get; set; }

    /// <summary>Expired keys and fields are hidden, but removed only by a write to them.</summary>
    internal bool KeepsExpired => IsInImportMode || DoubtedExpiries is not null;

    /// <summary>The error for a client's write while the cluster is not active; otherwise null.</summary>
    internal string? WriteRefusal { get => Volatile.Read(ref field); set => Volatile.Write(ref field, value); }

    /// <summary>Another node or cluster decides which keys expire or are evicted. Expired ones are only hidden.</summary>
    internal bool IsPassive => IsFollowing || WriteRefusal is not null;

    /// <summary>Must be taken before locking more than one table.</summary>
    internal SlotLocks Locks { get; }

    internal MoveGuard Moves { get; } = new();

    /// <summary>Commands may span tables, and multiple databases are available.</summary>
    internal bool IsStandalone { get => _isStandalone; set => _isStandalone = value; }

    /// <summary>The layout stored in the catalog. A sharded cluster has only physical database 0.</summary>
    internal DatabaseLayout Layout => WasSwapped && IsStandalone ? _layout : default;

    /// <summary>The layout has been other than the identity, so a key's table can change until it is locked.</summary>
    internal bool WasSwapped { get; private set; }

    /// <summary>The classes of keyspace notifications that are raised.</summary>
    internal KeyEvents Events { get; set; }

    /// <summary>Set before <see cref="Events"/>.</summary>
    internal KeyEventHandler? EventRaised { get; set; }

    /// <summary>The lowest RDB version that has every kind of value held since the start.</summary>
    internal int SnapshotVersion => Volatile.Read(ref _snapshotVersion);

    internal PackingLimits Packing { get; private init; } = new();

    internal SliceLimits SliceLimits { get; set; } = SliceLimits.Default;

    /// <summary>LSN of the newest record; 0 without a log.</summary>
    internal ulong LastLsn => Log?.LastLsn ?? 0;

    /// <summary>Replies that depend on records up to this LSN may be sent.</summary>
    internal ulong ReleasedLsn => Log?.ReleasedLsn ?? ulong.MaxValue;

    /// <summary>Number of keys in all databases, excluding hidden slots, which belong to another node.</summary>
    public long Count => Visible(_counts);

    /// <summary>Number of keys that have an expiry, excluding hidden slots.</summary>
    public long ExpiringCount => Visible(_expiring);

    /// <summary>Number of keys in all slots, including hidden ones.</summary>
    public long TotalCount => _counts.Total;

    /// <summary>Counts every <see cref="Clear()"/> that removed something or could have.</summary>
    internal long Flushes => Volatile.Read(ref _flushes);

    /// <summary>Keys expired since startup or <see cref="ResetStatistics"/>.</summary>
    public long ExpiredCount => Sum(table => table.ExpiredCount) - _before.Expired;

    /// <summary>Keys evicted since startup or the last statistics reset.</summary>
    public long EvictedCount => Sum(table => table.EvictedCount) - _before.Evicted;

    /// <summary>Successful key lookups by read commands since startup or the last statistics reset.</summary>
    public long Hits => Sum(table => table.Hits) - _before.Hits;

    /// <summary>Failed key lookups by read commands since startup or the last statistics reset.</summary>
    public long Misses => Sum(table => table.Misses) - _before.Misses;

    /// <summary>Resets the statistics. The tables' own counters keep running, so no lock is needed.</summary>
    public void ResetStatistics()
    {
        _before = (
            _before.Expired + ExpiredCount, _before.Evicted + EvictedCount,
            _before.Hits + Hits, _before.Misses + Misses);
        Volatile.Write(ref _expiredFields, 0);
    }

    /// <summary>Number of keys after all running commands have finished. Takes each slot's lock in turn.</summary>
    /// <remarks>A caller that blocks writes before counting gets the final count.</remarks>
    public long CountSettled()
    {
        using var hold = Locks.Enter();
        var count = 0L;
        for (var slot = 0; slot < _tables.Length; slot++)
        {
            if (Volatile.Read(ref _tables[slot]) is { } table)
            {
                lock (table)
                {
                    count += CountIn(slot);
                }
            }
        }

        return count;
    }

    /// <summary>Called before a value is stored that needs this <see cref="RdbVersion"/>.</summary>
    internal void RaiseSnapshotVersion(int version)
    {
        for (var seen = SnapshotVersion; seen < version; seen = SnapshotVersion)
        {
            Interlocked.CompareExchange(ref _snapshotVersion, version, seen);
        }
    }

    /// <summary>The table of <paramref name="slot"/> (0..16383); also the slot's lock.</summary>
    public SlotTable Table(int slot) => Volatile.Read(ref _tables[slot]) ?? CreateTable(slot);

    internal WokenTables Woken { get; } = new();

    internal int SlotOf(int database, ReadOnlySpan<byte> key) => Tables.Of(Layout.Physical(database), key);

    /// <summary>How many keys a database has, and how many of them expire.</summary>
    internal (long Keys, long Expiring) CountsOf(int database) => Layout.Physical(database) is > 0 and var physical
        ? (_counts[Tables.Of(physical).First], _expiring[Tables.Of(physical).First])
        : (Count - _counts.OtherDatabases, ExpiringCount - _expiring.OtherDatabases);

    /// <summary>Call under the catalog's lock after the catalog has changed.</summary>
    internal void ReadLayout()
    {
        var before = _layout;
        _layout = Catalog.LayoutOf(ExistingTable(Tables.Catalog));
        WasSwapped |= !_layout.IsIdentity;
        if (_layout != before)
        {
            Tracking?.Flush();
        }
    }

    /// <summary>Starts loading a slot's table into the processor's cache. It needs no lock.</summary>
    internal void PrefetchTable(int slot) => Prefetch.Object(_tables[slot], SlotTable.ObjectSize);

    /// <summary>Frees all keys without recording it. Only for a keyspace that no other thread uses.</summary>
    internal void Discard()
    {
        Tracking = null;
        foreach (var table in _tables)
        {
            table?.Clear();
        }
    }

    /// <summary>As <see cref="Table"/>, or null if nothing was ever in the slot.</summary>
    internal SlotTable? ExistingTable(int slot) => Volatile.Read(ref _tables[slot]);

    /// <summary>Number of keys in <paramref name="slot"/>, without its lock.</summary>
    public int CountIn(int slot) => _counts[slot];

    /// <summary>Removes every key as one change. The tables' contents are freed in the background.</summary>
    /// <returns>False, with the keys kept, if the store has just become a replica. A prior check would race.</returns>
    public bool Clear()
    {
        // Hold all locks: the record states that all slots are empty, so none may gain a key before it is logged.
        var tables = LockAll();
        var leads = !IsFollowing;
        if (leads)
        {
            Clear(tables, Log?.Record(EffectWriter.ClearAll) ?? 0);
        }

        Unlock(tables);
        return leads;
    }

    /// <summary>Applies a record's effects unless its slot is already newer (<see cref="SlotTable.LastLsn"/>). False if
    /// this version does not know the record's format.</summary>
    internal bool Apply(ulong lsn, ReadOnlySpan<byte> record) => Apply(lsn, record, out _);

    /// <summary>Applies a record. On failure, <paramref name="effect"/> is left at the failed effect.</summary>
    internal bool Apply(ulong lsn, ReadOnlySpan<byte> record, out EffectReader effect)
    {
        record = RecordNote.Strip(record);
        effect = new EffectReader(record);
        if (RecordParts.HasMoves(record))
        {
            return MoveReplay.Apply(this, lsn, record, out effect);
        }

        if (RecordParts.Spans(record))
        {
            foreach (var part in new RecordParts(record))
            {
                if (!Apply(lsn, part, out effect))
                {
                    return false;
                }
            }

            return true;
        }

        if (effect.IsClearAll)
        {
            ClearBefore(lsn);
            return true;
        }

        if (!ApplyEffects(lsn, ref effect))
        {
            return false;
        }

        var table = Table(effect.Slot);
        table.LastLsn = Math.Max(table.LastLsn, lsn);
        return true;
    }

    /// <summary>Applies the effects on one table unless it is already newer, and leaves its LSN as it is.</summary>
    internal bool ApplyEffects(ulong lsn, ref EffectReader effect)
    {
        if (effect.Failed)
        {
            return false;
        }

        var table = Table(effect.Slot);
        if (table.LastLsn >= lsn)
        {
            return true;
        }

        while (effect.Next())
        {
            if (!table.Apply(ref effect))
            {
                return false;
            }
        }

        if (effect.Slot == Tables.Catalog)
        {
            ReadLayout();
        }

        return !effect.Failed;
    }

    private void Clear(ArraySegment<SlotTable> tables, ulong lsn)
    {
        _flushes++;
        foreach (var table in tables.Where(IsFlushed))
        {
            table.Clear();
            table.LastLsn = lsn;
        }
    }

    /// <summary>An unused database gets no LSN, so snapshots omit it.</summary>
    private static bool IsFlushed(SlotTable table) =>
        table.Slot < Tables.Catalog || (table.Slot > Tables.Catalog && (table.LastLsn > 0 || table.Count > 0));

    private void ClearBefore(ulong lsn)
    {
        foreach (var table in _tables)
        {
            if (table is not null && IsFlushed(table) && table.LastLsn < lsn)
            {
                table.Clear();
                table.LastLsn = lsn;
            }
        }
    }

    internal void CountChanged(int slot, int delta) => _counts.Add(slot, slot == Tables.Catalog ? 0 : delta);

    private SlotTable CreateTable(int slot)
    {
        lock (_creating)
        {
            if (_tables[slot] is not { } table)
            {
                Volatile.Write(ref _tables[slot], table = new SlotTable(this, slot));
                _tableCount++;
            }

            return table;
        }
    }

    /// <summary>Reads without locks, so each term is accurate but the sum is not a point-in-time value.</summary>
    private long Sum(Func<SlotTable, long> of)
    {
        var sum = 0L;
        foreach (var table in _tables)
        {
            sum += table is null ? 0 : of(table);
        }

        return sum;
    }
}
