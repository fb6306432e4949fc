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
    private readonly (Series[] Series, long CutoffNs)[] _expired;
    private readonly List<Series> _emptied = [];
    private readonly ulong _lsn;
    private readonly bool _keepsVersions;
    private readonly StoredSums _storedSums;
    private readonly SortedDictionary<int, List<WindowSum>>? _sums;

    /// <summary>Takes the current heads, and puts empty ones in their place.</summary>
    internal SealTask(IOrderedStore ordered, LogRecords records, ulong lsn, int batchBytes)
    {
        var (catalog, heads) = (records.Catalog, records.Heads);
        (_ahead, _last, records.Heads) = (records.Space.Ahead, records.Space.Last, new Heads(records.Space));
        (_ordered, Heads, _lsn, _before, _batchBytes, _keepsVersions) = (ordered, heads, lsn, ordered.AppliedLsn, batchBytes, catalog.KeepsVersions);
        (_storedSums, _sums) = (records.Sums, records.SumsToStore());
        _dropped = [.. catalog.Dropped];
        _expired = [.. Expiry.Due(catalog).Select(policy => (policy.Series.All().ToArray(), policy.SweptNs = policy.CutoffNs))];
        CatalogTables.Save(catalog, _last, _ahead, _before); // now: what the catalog gets later is not part of this
    }

    /// <summary>Series whose last points were too old for their retention policy.</summary>
    internal IReadOnlyList<Series> Emptied => _emptied;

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
            Fill(new SeriesSealer(cursors, ahead), new SeriesSealer(cursors, last));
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

    /// <param name="sealer">For series that the store knows.</param>
    /// <param name="newcomers">For the others: without the catalog nobody would know whose groups those are.</param>
    private void Fill(SeriesSealer sealer, SeriesSealer newcomers)
    {
        foreach (var series in _dropped)
        {
            sealer.Drop(series);
        }

        foreach (var (all, cutoff) in _expired)
        {
            _emptied.AddRange(all.Where(series => sealer.Sweep(series, cutoff) && Heads.Find(series) is null));
        }

        foreach (var head in Heads.All)
        {
            // What was dropped since is still there at this record of the log.
            if (head.Series.IsAt(_lsn))
            {
                (head.Series.Since <= _before ? sealer : newcomers).Seal(Heads, head, _lsn);
            }
        }

        HasRemoved = sealer.HasRemoved;
    }
}
