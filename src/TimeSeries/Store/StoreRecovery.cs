using Trefoil.Storage;
using Trefoil.Storage.Ordered;

namespace Trefoil.TimeSeries.Store;

/// <summary>What opening a store found.</summary>
public abstract record StoreOpenResult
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
public sealed record StoreReport(ulong SealedLsn, long Replayed, long ReplayedBytes, long TornBytes, string TornAt);

/// <summary>Brings what the ordered store has up to the log.</summary>
/// <remarks>
/// The log is read twice. The first time checks it and syncs it, so that nothing is sealed that a second crash could take out of the log again: the
/// store would be ahead of it. The second time takes in what is after the last seal.
/// </remarks>
internal sealed class StoreRecovery(IDisk disk, string directory, IOrderedStore ordered, TimeSeriesOptions options)
{
    private const string Remedy = "No crash explains this: restore this node from a replica.";

    private readonly ulong _sealed = ordered.AppliedLsn;
    private long _replayed;
    private long _replayedBytes;
    private string? _refusal;

    public LogRecords Records { get; } = new(new Catalog(), options);

    /// <summary>The log, ready to append to, and what was done; or the refusal.</summary>
    public (Wal? Wal, StoreReport Report, string Refusal) Run()
    {
        if (CatalogTables.Load(Records.Catalog, ordered) is var format and not CatalogTables.Format)
        {
            return Refuse($"The store of time series is in format {format}, and this version reads format "
                + $"{CatalogTables.Format} only: start the version that wrote it. Upgrade Trefoil on this node.");
        }

        var limits = new WalOptions { SegmentBytes = options.SegmentBytes, Salt = options.Salt };
        var first = Wal.Open(disk, directory, limits, (_, _, _) => { });
        if (first is not WalOpenResult.Opened(var check, var recovery))
        {
            return Refuse(((WalOpenResult.Refused)first).Refusal);
        }

        check.Dispose();
        if (Gap(recovery) is { } gap)
        {
            return Refuse(gap);
        }

        var second = Wal.Open(disk, directory, limits, Take);
        if (second is not WalOpenResult.Opened(var wal, _))
        {
            return Refuse(((WalOpenResult.Refused)second).Refusal);
        }

        var placement = options.KeepsPlacement ? Records.Catalog.Placement : options.Placement;
        if ((_refusal ?? Records.Catalog.Misplaced(placement)) is { } refusal)
        {
            wal.Dispose();
            return Refuse(refusal);
        }

        if (Records.Catalog.Placement != placement)
        {
            var place = new CatalogRecord.Place(placement);
            Records.Catalog.Apply(place, Records.Append(wal, [place], default), Records.Heads);
            wal.Commit(sync: true);
        }

        return (wal, new StoreReport(_sealed, _replayed, _replayedBytes, recovery.TornBytes, recovery.TornAt), "");
    }

    private (Wal? Wal, StoreReport Report, string Refusal) Refuse(string refusal) => (null, new StoreReport(_sealed, 0, 0, 0, ""), refusal);

    /// <summary>The store must reach the log, and not beyond it.</summary>
    private string? Gap(WalRecovery log) =>
        _sealed + 1 < log.FirstLsn
            ? $"The store of time series goes up to record {_sealed}, and the log in '{directory}' begins at {log.FirstLsn}: the store has lost data. {Remedy}"
        : _sealed >= log.NextLsn
            ? $"The store of time series goes up to record {_sealed}, and the log in '{directory}' ends before {log.NextLsn}: the log has lost data. {Remedy}"
        : null;

    private void Take(WalStep step, ulong lsn, ReadOnlySpan<byte> record)
    {
        // The log begins anew only where everything before is sealed.
        if (lsn <= _sealed || _refusal is not null || (step == WalStep.Reset && lsn == _sealed + 1))
        {
            return;
        }

        if (step != WalStep.Record || !Records.TryReplay(lsn, record))
        {
            _refusal = $"Record {lsn} of the log in '{directory}' is none that this version knows. "
                + $"It begins with 0x{Convert.ToHexString(record[..Math.Min(record.Length, 2)])}. "
                + "It was written by a newer version, or is not this store's log. Upgrade Trefoil on this node.";
            return;
        }

        _replayed++;
        _replayedBytes += record.Length;
        if (Records.Heads.Bytes >= options.SealBytes)
        {
            new SealTask(ordered, Records.Catalog, Records.Heads, lsn, options.SealBatchBytes).Run();
            Records.Heads = new Heads();
        }
    }
}
