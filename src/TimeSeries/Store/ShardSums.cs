using Trefoil.Sharding.Routing;
using Trefoil.Storage.Ordered;
using Trefoil.TimeSeries.Blocks;

namespace Trefoil.TimeSeries.Store;

/// <summary>The sums of hashes by which repair and backups compare points, kept up to date by each flush. Any thread.</summary>
/// <remarks>The table is that of the store without its current memtable. A query adds that memtable's changes. A lone
/// node has no sums until something asks for them.</remarks>
internal sealed class ShardSums(Catalog catalog, BlockStore blocks)
{
    private readonly Lock _gate = new(); // Held while a memtable is counted, so writes do not take it.
    private readonly StoredSums _stored = new();
    private volatile SumTable _table = SumTable.Empty;
    private volatile FlushedState? _flushing;
    private volatile CachedTable? _cached;
    private volatile bool _isActive;
    private SavedSums? _counted; // as of the last flush

    public StaleSums Stale { get; } = new();

    public bool IsActive => _isActive;

    public SumGrain Grain => new(catalog.HighestVersion);

    /// <summary>The table includes the records up to here. After a crash in a flush, that is ahead of the catalog.</summary>
    public ulong Lsn { get; private set; }

    /// <summary>Takes in the stored sums, if they are valid. Call it before the WAL is replayed.</summary>
    public void Load()
    {
        if (_stored.Load(blocks.Ordered) is { } saved)
        {
            (_table, Lsn, _isActive) = (saved.Table, saved.Lsn, true);
            saved.Stale.ForEach(range => Stale.Add(range.Owner, range.Windows, lsn: 0));
        }
    }

    /// <summary>Gives up the loaded sums, because the WAL lacks records that they include.</summary>
    public void Discard()
    {
        var batch = new OrderedBatch();
        StoredSums.Void(batch);
        blocks.Ordered.Write(batch);
        blocks.Ordered.Flush();
        (_table, Lsn, _isActive) = (SumTable.Empty, 0, false);
    }

    /// <summary>Has each flush maintain the sums from now on. Those of the points so far must be rebuilt.</summary>
    public void Activate()
    {
        if (_isActive)
        {
            return;
        }

        lock (_gate)
        {
            foreach (var policy in _isActive ? [] : catalog.Policies)
            {
                Invalidate(policy, TimeBounds.All, lsn: 0);
            }

            _isActive = true;
        }
    }

    /// <summary>Makes times stale in all shards, also in those of the <paramref name="next"/> placement.</summary>
    public void Invalidate(Policy policy, TimeBounds times, ulong lsn, ShardPlacement? next = null)
    {
        _cached = null;
        for (var shard = 0; shard < Math.Max(catalog.Placement?.ShardCount ?? 1, next?.ShardCount ?? 1); shard++)
        {
            Stale.Add(new(policy.Number, shard), times, lsn);
        }
    }

    /// <summary>An upper bound on the windows that have flushed points, as far as their sums are known.</summary>
    public long MostWindowsOf(PolicyShard owner) =>
        _isActive ? (long)_table.PagesOf(owner).Count << (SumPage.Bits - SumCell.WindowBits) : long.MaxValue;

    /// <summary>The writer calls it before any reader can see the next memtable.</summary>
    public void BeginFlush(FlushedState state) => _flushing = state;

    /// <summary>Counts the flush's memtable, which must happen before any of it is stored.</summary>
    /// <returns>The sums as of the flush; null if there are none.</returns>
    public SavedSums? Count(FlushedState state)
    {
        lock (_gate)
        {
            if (state.Lsn > Lsn)
            {
                _table = _isActive ? _table.With(ChangesOf(state)).Pruned(state.KeptBy, Grain) : _table;
                var past = Stale.At(state.Lsn).Where(range => range.Windows.Within(state.KeptBy(range.Owner.Policy)).IsEmpty);
                past.Where(range => range.Owner.Policy < state.NextPolicy).ToList().ForEach(Stale.Remove);
                Lsn = state.Lsn;
                _counted = Capture();
            }

            return _counted;
        }
    }

    /// <summary>The sums as they are now, for a store whose memtable is empty; null if there are none.</summary>
    /// <remarks>Changes that are not yet durable may have spoilt them, so their stale ranges are included.</remarks>
    public SavedSums? Capture()
    {
        lock (_gate)
        {
            return _isActive ? new(Math.Max(Lsn, blocks.Ordered.AppliedLsn), _table, Stale.At(ulong.MaxValue)) : null;
        }
    }

    /// <inheritdoc cref="StoredSums.Save"/>
    public void Save(SavedSums sums, OrderedBatch batch) => _stored.Save(sums, blocks.Ordered, batch);

    public void Correct(SumChanges correction, IEnumerable<StaleRange> rebuilt)
    {
        lock (_gate)
        {
            _table = _table.With(correction);
            rebuilt.ToList().ForEach(Stale.Remove);
        }
    }

    /// <summary>The sums of one shard, or of all, as of the last commit. Stale ones are as wrong as they are.</summary>
    public SumView View(Func<StoreReader> open, int? shard)
    {
        StoreReader? reader = null;
        try
        {
            SumTable flushed;
            lock (_gate)
            {
                reader = open();
                if (_flushing is { } state && state.Memtable == reader.Generations.Flushing)
                {
                    Count(state);
                }

                flushed = _table;
            }

            return new SumView(reader, WithMemtable(flushed, reader, shard));
        }
        catch
        {
            reader?.Dispose();
            throw;
        }
    }

    private SumChanges ChangesOf(FlushedState state)
    {
        using var cursors = blocks.Read(readsOnce: true, catalog.Epoch.FirstSeries);
        return new MemtableSums(new(null, null, cursors, state.Lsn), Grain).Of(state.Memtable, state.Lsn, shard: null);
    }

    private SumTable WithMemtable(SumTable flushed, StoreReader reader, int? shard)
    {
        var memtable = reader.Generations.Current;
        var cached = _cached is { } last && last.Flushed == flushed ? last : null;
        if (cached?.Lsn == reader.Lsn)
        {
            return cached.Table;
        }

        var (table, counted) = cached?.LacksOnlyPoints(memtable, reader.Lsn) == true ? (cached.Table, cached.Lsn) : (flushed, 0);
        table = table.With(new MemtableSums(reader.EarlierRows(counted), Grain, counted).Of(memtable, reader.Lsn, shard));
        if (shard is null)
        {
            _cached = new(flushed, memtable.Number, reader.Lsn, table.Pruned(static _ => TimeBounds.All, Grain));
        }

        return table;
    }

    /// <summary>A flushed table with the changes of the next memtable up to an LSN.</summary>
    private sealed record CachedTable(SumTable Flushed, int MemtableNumber, ulong Lsn, SumTable Table)
    {
        public bool LacksOnlyPoints(Memtable memtable, ulong lsn) =>
            memtable.Number == MemtableNumber && memtable.LastChangeLsn <= Lsn && Lsn < lsn;
    }
}
