using Trefoil.Storage.Files;

namespace Trefoil.Storage.Ordered;

/// <summary>Replays into an ordered store the WAL records after its marker.</summary>
/// <remarks>
/// The WAL is read twice. The first pass checks and syncs it, so that a second crash cannot leave the store ahead of
/// the WAL. The second pass applies the records.
/// </remarks>
/// <param name="storeName">Names the store in refusals.</param>
/// <param name="appliedLsn">The store's marker.</param>
/// <param name="tryApply">Applies one record; false if it cannot be decoded.</param>
internal sealed class StoreRecovery(string storeName, ulong appliedLsn, Func<ulong, ReadOnlySpan<byte>, bool> tryApply)
{
    private const string Remedy = "No crash explains this: restore this node from a replica.";

    /// <summary>The store's owner restarts the WAL right after the marker, so a reset there is expected.</summary>
    public bool AllowsReset { get; init; }

    public long Replayed { get; private set; }

    public long ReplayedBytes { get; private set; }

    /// <summary>Returns the WAL, ready for appends, with the findings of the first pass; or a refusal.</summary>
    public WalOpenResult Run(IDisk disk, string directory, WalOptions options)
    {
        var first = Wal.Open(disk, directory, options, (_, _, _) => { });
        if (first is not WalOpenResult.Opened(var check, var found))
        {
            return first;
        }

        check.Dispose();
        var gap = appliedLsn + 1 < found.FirstLsn ? $"begins at {found.FirstLsn}: the store has lost data"
            : appliedLsn >= found.NextLsn ? $"ends before {found.NextLsn}: the log has lost data"
            : null;
        if (gap is not null)
        {
            return new WalOpenResult.Refused(
                $"The {storeName} goes up to record {appliedLsn}, and the log in '{directory}' {gap}. {Remedy}");
        }

        string? refusal = null;
        var second = Wal.Open(disk, directory, options, (step, lsn, record) => refusal ??= TryReplay(step, lsn, record)
            ? null
            : $"Record {lsn} of the log in '{directory}' has an unknown format. "
                + $"It begins with 0x{Convert.ToHexString(record[..Math.Min(record.Length, 2)])}. "
                + "It was written by a newer version, or is not this store's log. Upgrade Trefoil on this node.");
        if (second is not WalOpenResult.Opened(var wal, _))
        {
            return second;
        }

        if (refusal is not null)
        {
            wal.Dispose();
            return new WalOpenResult.Refused(refusal);
        }

        return new WalOpenResult.Opened(wal, found);
    }

    private bool TryReplay(WalStep step, ulong lsn, ReadOnlySpan<byte> record)
    {
        if (lsn <= appliedLsn || (AllowsReset && step == WalStep.Reset && lsn == appliedLsn + 1))
        {
            return true;
        }

        Replayed++;
        ReplayedBytes += record.Length;
        return step == WalStep.Record && tryApply(lsn, record);
    }
}
