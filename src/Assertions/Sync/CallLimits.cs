namespace Trefoil.Assertions.Sync;

/// <summary>Request and response size limits for one call of the sync service.</summary>
internal static class CallLimits
{
    /// <summary>Hashes in one <c>FetchAssertions</c>.</summary>
    public const int Hashes = 1000;

    /// <summary>Hashes in one page of <c>GetLeaves</c>.</summary>
    public const int Leaves = 10_000;

    /// <summary>Records in one <c>StoreRecords</c>: as many as anti-entropy repair requests at once.</summary>
    public const int Records = Replication.Merkle.SyncLimits.RecordsPerRequest;

    /// <summary>A message ends with the item reaching this size: never empty, and within gRPC client limits.</summary>
    public const int MessageBytes = 3 << 20;

    /// <summary>A model that would bring a message beyond this goes into the next. Any one record fits.</summary>
    internal const int MostMessageBytes = MessageBytes + (512 << 10);

    /// <summary>Records further ahead of the local clock (ms) are refused: the sender's clock is wrong, and all later
    /// timestamps would have to follow it.</summary>
    public const long MaxAheadMs = 10 * 60 * 1000;
}
