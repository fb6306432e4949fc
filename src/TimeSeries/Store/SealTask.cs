using Trefoil.Storage.Ordered;
using Trefoil.TimeSeries.Blocks;

namespace Trefoil.TimeSeries.Store;

/// <summary>Everything that came since the last seal, on its way into the ordered store.</summary>
/// <remarks>
/// Made and ended by the store's owner; <see cref="Run"/> in between takes long and may be called on another thread, while more is written.
/// <para>
/// Late points and deletions may touch the whole history, which is more than memory has room for. So what becomes of series that the store knows goes ahead, in
/// batches of <see cref="TimeSeriesOptions.SealBatchBytes"/>; the last one has the catalog, new series with their points, and the LSN. After a crash between
/// them the log is replayed over what went ahead, and comes to the same: later records win, and none is left out.
/// </para>
/// </remarks>
public sealed class SealTask
{
    private readonly IOrderedStore _ordered;
    private readonly OrderedBatch _ahead;
    private readonly OrderedBatch _last;
    private readonly int _batchBytes;
    private readonly ulong _before;
    private readonly Series[] _dropped;
    private readonly Catalog _catalog;
    private readonly IndexUpkeep? _upkeep;
    private readonly ulong _lsn;
    private readonly bool _keepsVersions;
    private readonly StoredSums _storedSums;
    private readonly SortedDictionary<int, List<WindowSum>>? _sums;

    /// <summary>Takes the current heads, and puts empty ones in their place.</summary>
    /// <remarks>A seal that nobody will end has no <paramref name="upkeep"/>, and sweeps nothing.</remarks>
    internal SealTask(IOrderedStore ordered, LogRecords records, ulong lsn, int batchBytes, IndexUpkeep? upkeep)
    {
        var (catalog, heads) = (records.Catalog, records.Heads);
        (_ahead, _last, records.Heads) = (records.Space.Ahead, records.Space.Last, new Heads(records.Space));
        (_ordered, Heads, _lsn, _before, _batchBytes, _keepsVersions) = (ordered, heads, lsn, ordered.AppliedLsn, batchBytes, catalog.KeepsVersions);
        (_storedSums, _sums) = (records.Sums, records.SumsToStore());
        _dropped = [.. catalog.Dropped];
        (_catalog, _upkeep) = (catalog, upkeep);
        Sweeps = upkeep is null ? [] : [.. Expiry.Due(catalog).Select(policy => new RetentionSweep(policy))];
        upkeep?.Begin(heads);
        foreach (var series in catalog.Created)
        {
            series.Measurement.Policy.NoteEnd(series);
        }

        // Now: what the catalog gets later is not part of this.
        CatalogTables.Save(catalog, _last, _ahead, _before, upkeep?.Cooled ?? []);
    }

    internal IReadOnlyList<RetentionSweep> Sweeps { get; }

    /// <inheritdoc cref="SeriesSealer.HasRemoved"/>
    internal bool HasRemoved { get; private set; }

    /// <summary>What is sealed; nobody adds to it any more.</summary>
    internal Heads Heads { get; }

    /// <summary>Writes it, and waits until it is on disk.</summary>
    /// <exception cref="IOException">The disk failed: the process must end.</exception>
    public void Run()
    {
        using (var snapshot = _ordered.Snapshot())
        using (var cursors = new CursorPool(snapshot, readsOnce: true))
        {
            var (ahead, last) = (new GroupWriter(_ahead, _keepsVersions, () => WriteAhead(_batchBytes)), new GroupWriter(_last, _keepsVersions));
            var sealer = new SeriesSealer(cursors, ahead);
            Remove(sealer, snapshot);
            Fill(sealer, new SeriesSealer(cursors, last));
            _upkeep?.Run(new StoredGroups(cursors), new ColdWriter(snapshot, _last));
        }

        WriteAhead(atLeast: 1);
        if (_sums is not null)
        {
            _storedSums.Save(_sums, _lsn, _last);
        }

        _last.AppliedLsn = _lsn;
        Write(_last);
        _ordered.Flush();
    }

    private void WriteAhead(int atLeast)
    {
        if (_ahead.Bytes >= atLeast)
        {
            Write(_ahead);
        }
    }

    private void Write(OrderedBatch batch)
    {
        batch.Sort();
        _ordered.Write(batch);
        batch.Clear();
    }

    private void Remove(SeriesSealer sealer, OrderedSnapshot snapshot)
    {
        var index = new ColdWriter(snapshot, _last);
        foreach (var series in _dropped.OrderBy(series => series.Number))
        {
            sealer.Drop(series);
            if (series.IsInColdIndex)
            {
                index.Remove(series, _ahead);
                WriteAhead(_batchBytes);
                HasRemoved = true;
            }
        }

        foreach (var sweep in Sweeps)
        {
            sweep.Run(sealer, new ColdReader(snapshot, _catalog, _catalog.Epoch, _lsn), Heads);
        }
    }

    /// <param name="sealer">For series that the store knows.</param>
    /// <param name="newcomers">For the others: without the catalog nobody would know whose groups those are.</param>
    private void Fill(SeriesSealer sealer, SeriesSealer newcomers)
    {
        foreach (var head in Heads.All)
        {
            // What was dropped since is still there at this record of the log.
            if (head.Series.IsAt(_lsn))
            {
                (head.Series.IsStoredAt(_before) ? sealer : newcomers).Seal(Heads, head, _lsn);
                head.Series.Measurement.Policy.NoteEnd(head.Series);
            }
        }

        HasRemoved |= sealer.HasRemoved;
    }
}
