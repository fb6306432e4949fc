using Trefoil.KeyValue.Effects;
using Trefoil.KeyValue.Memory;
using Trefoil.KeyValue.Slices;
using Trefoil.KeyValue.Values;
using Trefoil.KeyValue.Log;
using Trefoil.Primitives;
using Trefoil.Wire.Rdb;

namespace Trefoil.KeyValue.Store;

/// <summary>The keys of this node: one <see cref="SlotTable"/> per slot.</summary>
/// <remarks>
/// Tables come into being when first asked for and stay: their identity is the slot's lock. Members here that walk tables take each
/// lock in turn; no caller may hold one. The counts per slot stand in one array, so that questions about all slots read 64 KiB and not
/// 16384 objects.
/// </remarks>
public sealed partial class Keyspace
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

    /// <summary>An empty keyspace; <paramref name="seed"/> decides what RANDOMKEY and HRANDFIELD draw.</summary>
    public Keyspace(ulong seed = 0x7265666f696c)
    {
        _random = new Prng(seed);
        _eviction = _random.Fork();
        Locks = new SlotLocks(this);
    }

    /// <summary>Frees the native memory of a keyspace that nobody can reach any more.</summary>
    ~Keyspace() => Discard();

    /// <summary>Where changes are recorded; null while recovery applies what was recorded before, and in a store that forgets.</summary>
    internal KeyLog? Log { get; set; }

    /// <summary>Told of every change; null while no client tracks keys.</summary>
    internal IKeyObserver? Tracking { get => _tracking; set => _tracking = value; }

    /// <summary>Expiry and eviction are left to the source of an import (<c>import-mode</c>).</summary>
    internal bool IsInImportMode { get; set; }

    /// <summary>Taken first by whoever holds more than one table.</summary>
    internal SlotLocks Locks { get; }

    /// <summary>Commands may span tables, and database numbers count.</summary>
    internal bool IsStandalone { get => _isStandalone; set => _isStandalone = value; }

    /// <summary>What the catalog says. A sharded cluster has only physical database 0.</summary>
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

    /// <summary>LSN of the newest record, 0 if nothing is recorded.</summary>
    internal ulong LastLsn => Log?.LastLsn ?? 0;

    /// <summary>Replies that depend on records up to this LSN may leave.</summary>
    internal ulong ReleasedLsn => Log?.ReleasedLsn ?? ulong.MaxValue;

    /// <summary>Number of keys of this node, in all databases: those in hidden slots are another node's.</summary>
    public long Count => Visible(_counts);

    /// <summary>Those of them that have an expiry.</summary>
    public long ExpiringCount => Visible(_expiring);

    /// <summary>Number of keys in all slots.</summary>
    public long TotalCount => _counts.Total;

    /// <summary>Counts every <see cref="Clear()"/> that removed something or could have.</summary>
    internal long Flushes => Volatile.Read(ref _flushes);

    /// <summary>Keys removed because their time had come, since start or <see cref="ResetStatistics"/>.</summary>
    public long ExpiredCount => Sum(table => table.ExpiredCount) - _before.Expired;

    /// <summary>Keys removed to make room, since then.</summary>
    public long EvictedCount => Sum(table => table.EvictedCount) - _before.Evicted;

    /// <summary>Lookups by read commands that found their key, since then.</summary>
    public long Hits => Sum(table => table.Hits) - _before.Hits;

    /// <summary>Lookups by read commands that did not, since then.</summary>
    public long Misses => Sum(table => table.Misses) - _before.Misses;

    /// <summary>Begins to count anew. The tables' own counters run on, so nobody's lock is needed.</summary>
    public void ResetStatistics()
    {
        _before = (
            _before.Expired + ExpiredCount, _before.Evicted + EvictedCount,
            _before.Hits + Hits, _before.Misses + Misses);
        Volatile.Write(ref _expiredFields, 0);
    }

    /// <summary>Number of keys once every command that is running now has finished: takes each slot's lock in turn.</summary>
    /// <remarks>Whoever refuses writes first and counts afterwards sees every key there will be.</remarks>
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

    /// <summary>The number of the table that has a key of a database.</summary>
    internal int SlotOf(int database, ReadOnlySpan<byte> key) => Tables.Of(Layout.Physical(database), key);

    /// <summary>How many keys a database has, and how many of them expire.</summary>
    internal (long Keys, long Expiring) CountsOf(int database) => Layout.Physical(database) is > 0 and var physical
        ? (_counts[Tables.Of(physical).First], _expiring[Tables.Of(physical).First])
        : (Count - _counts.OtherDatabases, ExpiringCount - _expiring.OtherDatabases);

    /// <summary>To be called when the catalog has changed, under its lock.</summary>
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

    /// <summary>Removes every key, as one change. The tables let go of their contents; they are freed in the background.</summary>
    /// <returns>False if the store follows, and keeps them: whoever asked was a primary until just now. Asking beforehand does not tell.</returns>
    public bool Clear()
    {
        // All locks, in slot order: the log says that no slot has a key, so none may get one between its clearing and the record.
        var tables = LockAll();
        var leads = !IsFollowing;
        if (leads)
        {
            Clear(tables, Log?.Record(EffectWriter.ClearAll) ?? 0);
        }

        Unlock(tables);
        return leads;
    }

    /// <summary>
    /// Makes the effects of one record true, unless its slot is already in a newer state (<see cref="SlotTable.LastLsn"/>). False if the record
    /// is of no format that this version knows.
    /// </summary>
    internal bool Apply(ulong lsn, ReadOnlySpan<byte> record) => Apply(lsn, record, out _);

    /// <summary>The same; <paramref name="effect"/> is left at the effect that could not be applied.</summary>
    internal bool Apply(ulong lsn, ReadOnlySpan<byte> record, out EffectReader effect)
    {
        effect = new EffectReader(record);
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

        table.LastLsn = lsn;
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

    /// <summary>A database that was never used gets no LSN, so snapshots do not name it: release 0.1.0 would refuse them.</summary>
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

    /// <summary>Read without locks: each number is right, their sum is of no single instant.</summary>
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
