namespace Trefoil.Assertions.Store;

/// <summary>What opening an assertion store found.</summary>
internal abstract record StoreOpenResult
{
    private StoreOpenResult()
    {
    }

    /// <summary>Ready: every acknowledged record is there, durable and visible.</summary>
    public sealed record Opened(AssertionStore Store, StoreReport Report) : StoreOpenResult;

    /// <summary>What is on disk may not be used; the text says where and what to do.</summary>
    public sealed record Refused(string Refusal) : StoreOpenResult;
}

/// <summary>What recovery did.</summary>
/// <param name="FlushedLsn">What the ordered store came back with.</param>
/// <param name="Replayed">Records of the log that it did not have.</param>
/// <param name="ReplayedBytes">Bytes of these.</param>
/// <param name="TornBytes">Bytes of an unfinished last write that were cut off; nothing of it was acknowledged.</param>
/// <param name="TornAt">File and offset of the cut; empty if there was none.</param>
internal sealed record StoreReport(ulong FlushedLsn, long Replayed, long ReplayedBytes, long TornBytes, string TornAt);
