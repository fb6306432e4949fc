namespace Trefoil.Assertions.Store;

/// <summary>Limits of an <see cref="AssertionStore"/>.</summary>
internal sealed record AssertionStoreOptions
{
    /// <summary>A segment of the log this long is closed. Smaller: the log is trimmed sooner.</summary>
    public long SegmentBytes { get; init; } = 64 << 20;

    /// <summary>After so many bytes of records the log is trimmed to what the store has not flushed.</summary>
    public long TrimBytes { get; init; } = 16 << 20;

    /// <summary>
    /// Beyond so many bytes of records that are not flushed the store is flushed, which holds writers up. RocksDB's own buffers fill
    /// sooner; this bounds what is replayed after a crash (about 100 MB/s) whatever the store does.
    /// </summary>
    public long MaxUnflushedBytes { get; init; } = 512 << 20;

    /// <summary>Records that replay applies in one batch.</summary>
    public int ReplayBatchBytes { get; init; } = 4 << 20;

    /// <summary>From so many records on, the trees of the ranges are saved. A walk over fewer takes a moment.</summary>
    internal long LeastSavedRecords { get; init; } = 50_000;

    /// <summary>The largest size of the <see cref="IdFilter"/>. Each id needs a byte.</summary>
    internal long IdFilterBytes { get; init; } = 64 << 20;

    /// <summary>The arrivals that a step of the <see cref="LayoutMigration"/> moves, while writes wait.</summary>
    internal int MigrationArrivals { get; init; } = 4096;

    /// <summary>A random number for a new log: records are clients' bytes, and must not pass for groups of it (<c>WalOptions.Salt</c>).</summary>
    public uint Salt { get; init; }
}
