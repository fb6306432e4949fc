using Trefoil.Storage.Ordered;
using Trefoil.TimeSeries.Blocks;

namespace Trefoil.TimeSeries.Store;

/// <summary>Everything that came since the last flush, on its way into the ordered store.</summary>
/// <remarks>
/// Made and ended by the store's owner; <see cref="Run"/> in between takes long and may be called on another thread, while more is written.
/// <para>
/// Late points and deletions may touch the whole history, which is more than memory has room for. So what becomes of series that the store knows goes ahead, in
/// batches of <see cref="TimeSeriesOptions.SealBatchBytes"/>; the last one has the catalog, new series with their points, and the LSN. After a crash between
/// them the log is replayed over what went ahead, and comes to the same: later records win, and none is left out.
/// </para>
/// </remarks>
internal sealed class SealTask
{
    /// <summary>About what the cold index takes for a series.</summary>
    private const int IndexBytes = 200;

    private readonly StoreParts _stored;
    private readonly FlushedState _state;
    private readonly BlockChanges _changes;
    private readonly OrderedBatch _ahead;
    private readonly OrderedBatch _last;
    private readonly ulong _before;
    private readonly Series[] _dropped;
    private readonly IndexUpkeep? _upkeep;
    private readonly VersionPlace _versions;
    private readonly bool _beginsInlineVersions;
    private readonly bool _migrates;

    /// <summary>Takes the current memtable, and puts an empty one in its place.</summary>
    /// <remarks>A flush that nobody will end has no <paramref name="upkeep"/>, and sweeps nothing.</remarks>
    internal SealTask(LogRecords records, ulong lsn, IndexUpkeep? upkeep)
    {
        var (catalog, memtable) = (records.Catalog, records.Memtable);
        (_stored, _ahead, _last) = (records.Stored, records.Space.Ahead, records.Space.Last);
        records.Memtable = new Memtable(records.Space) { Number = memtable.Number + 1 };
        _state = new FlushedState(memtable, lsn, catalog);
        _changes = new BlockChanges(_stored.Blocks, _state.RetentionOf);
        _before = Ordered.AppliedLsn;
        _beginsInlineVersions = catalog.KeepsVersions && !catalog.HasInlineVersions && _stored.Host.MayInlineVersions;
        catalog.HasInlineVersions |= _beginsInlineVersions;
        _versions = !catalog.KeepsVersions ? VersionPlace.None
            : catalog.HasInlineVersions ? VersionPlace.InlineIfFew
            : VersionPlace.OwnKey;
        _migrates = (upkeep is not null || _before == 0) && _stored.Migration.IsDue;
        _stored.Sums.BeginFlush(_state);
        _dropped = [.. catalog.Dropped];
        _upkeep = upkeep;
        Sweeps = upkeep is null ? []
            : [.. Expiry.Due(catalog).Select(policy => new RetentionSweep(policy, catalog.Series))];
        upkeep?.Begin(memtable);
        foreach (var series in catalog.Created)
        {
            series.Measurement.Policy.NoteEnd(series);
        }

        // Now: what the catalog gets later is not part of this.
        var isPartitioned = _migrates || _stored.Blocks.Layout.Watermark.Length > 0;
        CatalogTables.Save(catalog, _last, _ahead, _before, upkeep?.Cooled ?? [], isPartitioned);
    }

    internal IReadOnlyList<RetentionSweep> Sweeps { get; }

    /// <summary>What a compaction could free after it has run.</summary>
    internal List<Garbage> Garbage { get; } = [];

    /// <summary>What is flushed; nobody adds to it any more.</summary>
    internal Memtable Memtable => _state.Memtable;

    /// <summary>The memory of a table of series that was compacted, and which the memtable keeps alive.</summary>
    internal long RetiredBytes { get; set; }

    private IOrderedStore Ordered => _stored.Blocks.Ordered;

    /// <summary>Writes it, and waits until it is on disk.</summary>
    /// <exception cref="IOException">The disk failed: the process must end.</exception>
    public void Run()
    {
        Garbage.AddRange(_migrates ? _stored.Migration.Step(_changes) : []);
        if (_beginsInlineVersions)
        {
            var mark = new OrderedBatch();
            CatalogTables.MarkInlineVersions(Ordered, mark);
            Ordered.Write(mark);
        }

        var sums = _stored.Sums.Count(_state);
        using (var cursors = _stored.Blocks.Read(readsOnce: true))
        {
            var flusher = new SeriesFlusher(cursors, new GroupWriter(_changes, _ahead, _versions, WriteAheadIfFull));
            Sweep(flusher, cursors.Snapshot);
            if (sums is not null)
            {
                _stored.Sums.Save(sums, _ahead);
            }

            Drop(flusher, cursors.Snapshot);
            Fill(flusher, new SeriesFlusher(cursors, new GroupWriter(_changes, _last, _versions)));
            _upkeep?.Run(new StoredGroups(cursors), new ColdWriter(cursors.Snapshot, _last));
        }

        WriteAhead(atLeast: 1);
        _last.AppliedLsn = _state.Lsn;
        _changes.Write(_last);
        if (_upkeep is not null && _stored.DroppedPolicies.Next(_state.Has) is { } dropped)
        {
            _stored.DroppedPolicies.Step(dropped, _changes, _ahead);
        }

        Ordered.Flush();
        Garbage.AddRange(_changes.End());
    }

    private void WriteAheadIfFull() => WriteAhead(_stored.Options.SealBatchBytes);

    private void WriteAhead(int atLeast)
    {
        if (_ahead.Bytes >= atLeast)
        {
            _changes.Write(_ahead);
        }
    }

    private void Sweep(SeriesFlusher flusher, OrderedSnapshot snapshot)
    {
        foreach (var sweep in Sweeps)
        {
            sweep.Run(flusher, new ColdReader(snapshot, _stored.Catalog, _stored.Catalog.Epoch, _state.Lsn), Memtable);
        }

        // In one table with the catalog, these deletions would overlap all partitions, and their compaction too.
        if (_changes.HasRemoved)
        {
            WriteAhead(atLeast: 1);
            Ordered.Flush();
        }
    }

    private void Drop(SeriesFlusher flusher, OrderedSnapshot snapshot)
    {
        var index = new ColdWriter(snapshot, _last);
        foreach (var series in _dropped.OrderBy(series => series.Number))
        {
            var goesWithPolicy = _stored.Blocks.Layout.IsMigrated && !_state.Has(series.Measurement.Policy.Number);
            if (!goesWithPolicy)
            {
                flusher.Drop(series);
            }

            if (series.IsInColdIndex)
            {
                index.Remove(series, _ahead);
                WriteAheadIfFull();
                _changes.NoteRemoval(Partition.None, BlockChanges.DeletedWorth * IndexBytes);
            }
        }
    }

    /// <param name="flusher">For series that the store knows.</param>
    /// <param name="newcomers">For the others: without the catalog nobody would know whose groups those are.</param>
    private void Fill(SeriesFlusher flusher, SeriesFlusher newcomers)
    {
        foreach (var chain in Memtable.All)
        {
            // What was dropped since is still there at this record of the log.
            if (chain.Series.IsAt(_state.Lsn))
            {
                (chain.Series.IsStoredAt(_before) ? flusher : newcomers).Flush(Memtable, chain, _state.Lsn);
                chain.Series.Measurement.Policy.NoteEnd(chain.Series);
            }
        }
    }
}
