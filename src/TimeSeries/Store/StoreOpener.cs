using Trefoil.Storage.Files;
using Trefoil.Storage.Ordered;

namespace Trefoil.TimeSeries.Store;

/// <summary>What opening a store found.</summary>
internal abstract record StoreOpenResult
{
    private StoreOpenResult()
    {
    }

    /// <summary>Ready: every acknowledged point is there, durable and visible.</summary>
    public sealed record Opened(TimeSeriesStore Store, StoreReport Report) : StoreOpenResult;

    /// <summary>What is on disk may not be used; the text says where and what to do.</summary>
    public sealed record Refused(string Refusal) : StoreOpenResult;
}

/// <summary>What recovery did.</summary>
/// <param name="SealedLsn">What the ordered store came back with.</param>
/// <param name="Replayed">Records of the log that it did not have.</param>
/// <param name="ReplayedBytes">Bytes of these.</param>
/// <param name="TornBytes">Bytes of an unfinished last write that were cut off; nothing of it was acknowledged.</param>
/// <param name="TornAt">File and offset of the cut; empty if there was none.</param>
internal sealed record StoreReport(ulong SealedLsn, long Replayed, long ReplayedBytes, long TornBytes, string TornAt);

/// <summary>Opens a time-series store: loads the catalog, replays the WAL and checks the placement.</summary>
internal sealed class StoreOpener(IOrderedStore ordered, TimeSeriesOptions options, IStoreHost host)
{
    private readonly LogRecords _records =
        new(new StoreParts(ordered, options, host), new FlushSpace(host.CountMemtable));

    private ShardSums Sums => _records.Stored.Sums;

    public StoreOpenResult Open(IDisk disk, string directory)
    {
        var (catalog, flushedLsn) = (_records.Catalog, ordered.AppliedLsn);
        if (CatalogTables.Load(catalog, ordered) is var format and not CatalogTables.Format)
        {
            return new StoreOpenResult.Refused($"The store of time series is in format {format}, and this version reads format "
                + $"{CatalogTables.Format} only: start the version that wrote it. Upgrade Trefoil on this node.");
        }

        _records.Stored.Blocks.Load();
        Sums.Load();
        var recovery = new StoreRecovery("store of time series", flushedLsn, TryReplay) { AllowsReset = true };
        var log = recovery.Run(
            disk, directory, new() { SegmentBytes = options.SegmentBytes, Salt = options.Salt, Hold = options.Hold });
        if (log is not WalOpenResult.Opened(var wal, var found))
        {
            return new StoreOpenResult.Refused(((WalOpenResult.Refused)log).Refusal);
        }

        var placement = options.KeepsPlacement ? catalog.Placement : options.Placement;
        if (catalog.Misplaced(placement) is { } refusal)
        {
            wal.Dispose();
            return new StoreOpenResult.Refused(refusal);
        }

        if (Sums.Lsn >= wal.NextLsn)
        {
            Sums.Discard();
        }

        var wasInCluster = catalog.Placement is not null && catalog.Databases.Count > 0;
        if (catalog.Placement != placement)
        {
            var place = new CatalogRecord.Place(placement);
            _records.Apply(place, _records.Append(wal, [place], default, schema: []));
            wal.Commit(sync: true);
        }

        return new StoreOpenResult.Opened(
            new TimeSeriesStore(wal, ordered, options, _records) { WasInCluster = wasInCluster },
            new StoreReport(flushedLsn, recovery.Replayed, recovery.ReplayedBytes, found.TornBytes, found.TornAt));
    }

    private bool TryReplay(ulong lsn, ReadOnlySpan<byte> record)
    {
        var isKnown = _records.TryReplay(lsn, record);

        // A flush stores its sums first. If it was interrupted, it is repeated at the same record, and not counted again.
        if (isKnown && (_records.IsFlushDue || lsn == Sums.Lsn))
        {
            var task = new SealTask(_records, lsn, upkeep: null);
            task.Run();
            _records.Catalog.Flushed();
            task.Memtable.Release();
        }

        return isKnown;
    }
}
