namespace Trefoil.Node.Lifetime;

/// <summary>How keys, the catalog of time series and work in progress share a node's memory.</summary>
/// <remarks>Of keys and the catalog, whichever grows first gets it. Work has what they leave.</remarks>
/// <param name="Total">The heap limit, or the machine's memory if there is none.</param>
/// <param name="KeyBytes">The most that keys may take, if the catalog is small.</param>
internal sealed record MemoryBudget(long Total, long KeyBytes)
{
    /// <summary>A catalog needs room for a copy of its series, with which it frees the removed ones.</summary>
    private const double CatalogWeight = 2;

    public static MemoryBudget OfProcess { get; } = HeapLimit.Given > 0
        ? new(HeapLimit.Given, HeapLimit.KeyRoom / 4 * 3)
        : new(GC.GetGCMemoryInfo().TotalAvailableMemoryBytes, GC.GetGCMemoryInfo().TotalAvailableMemoryBytes / 4 * 3);

    /// <summary>The usual size of a flush of points. One memtable is flushed while the next one fills.</summary>
    public long MemtableBytes => Total / 32;

    /// <summary>The most commits of points that are kept for an archiver.</summary>
    public long BacklogBytes => Math.Min(64 << 20, Total / 32);

    /// <summary>For a flush, the WALs' buffers, the backlogs, Raft, spare buffers and garbage.</summary>
    private long FixedBytes => Total / 32 * 11;

    /// <summary>The catalog always has so much, because a cache of keys is always full.</summary>
    private long CatalogFloor => Total / 16;

    /// <summary>The keys always have so much, so that a flood of series leaves them some room.</summary>
    private long KeyFloor => Total / 16;

    public long CatalogLimit(long keyBytes) =>
        CatalogFloor + (long)(Math.Max(0, KeyBytes - Math.Max(keyBytes, KeyFloor)) / CatalogWeight);

    /// <summary>The working memory. It is at most half, because keys and series may grow while it is taken.</summary>
    public long WorkingBytes(long keyBytes, long catalogBytes) =>
        Math.Clamp(Total - FixedBytes - keyBytes - catalogBytes - (catalogBytes / 8), Total / 12, Total / 2);

    /// <summary>What a catalog holds beyond the memory that is always its own.</summary>
    public long BeyondFloor(long catalogBytes) => Math.Max(0, catalogBytes - CatalogFloor);

    /// <summary>What a catalog takes from <see cref="KeyBytes"/>.</summary>
    public long TakenBy(long catalogBytes) =>
        Math.Min((long)(BeyondFloor(catalogBytes) * CatalogWeight), KeyBytes - KeyFloor);
}
