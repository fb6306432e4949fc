namespace Trefoil.Assertions.Rpc;

/// <summary>How much one call of the sync service may ask for, and how much it answers.</summary>
public static class CallLimits
{
    /// <summary>Hashes in one <c>FetchAssertions</c>.</summary>
    public const int Hashes = 1000;

    /// <summary>Hashes in one page of <c>GetLeaves</c>.</summary>
    public const int Leaves = 10_000;

    /// <summary>Records in one <c>StoreRecords</c>: as many as a comparison asks for at once.</summary>
    public const int Records = Replication.Merkle.SyncLimits.RecordsPerRequest;

    /// <summary>A message ends with the item that brings it to so many bytes: it always has one, and stays below what gRPC clients take.</summary>
    public const int MessageBytes = 3 << 20;

    /// <summary>A model that would bring a message beyond this goes into the next. Any one record fits.</summary>
    internal const int MostMessageBytes = MessageBytes + (512 << 10);

    /// <summary>What was accepted further ahead of our clock, in ms, is refused: the sender's clock is wrong, and all later records would stand behind it.</summary>
    public const long MaxAheadMs = 10 * 60 * 1000;
}
