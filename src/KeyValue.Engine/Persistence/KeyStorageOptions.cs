using Trefoil.KeyValue.Engine.Log;
using Trefoil.Primitives;

namespace Trefoil.KeyValue.Engine.Persistence;

/// <summary>Options for persisting keys.</summary>
internal sealed record KeyStorageOptions
{
    /// <summary>The WAL directory, relative to the disk's root.</summary>
    public const string LogDirectory = "wal/kv";

    /// <summary>The snapshot directory, relative to the disk's root.</summary>
    public const string SnapshotDirectory = "db/kv";

    /// <summary><c>appendonly</c>. If false, a crash loses all changes since the last snapshot.</summary>
    public bool AppendOnly { get; init; } = true;

    /// <summary>When the log is synced (<c>appendfsync</c>).</summary>
    public SyncPolicy Sync { get; init; } = SyncPolicy.EverySecond;

    /// <summary>Whether the store starts as a replica: it logs no changes of its own and expires no keys until an epoch
    /// begins. For a node whose role in its shard is decided elsewhere.</summary>
    public bool Follows { get; init; }

    /// <summary>A WAL segment is rolled once it reaches this many bytes.</summary>
    public long SegmentBytes { get; init; } = 64 << 20;

    /// <summary>Starts a named long-running job and returns an action that joins it; null uses a dedicated thread. When
    /// set, recovery starts no threads either, as a single-threaded world requires.</summary>
    public Func<string, Action, Action>? Background { get; init; }

    /// <summary>Bytes that keys can take before the process runs out of memory; 0: unknown.</summary>
    internal long MemoryRoom { get; init; }

    /// <summary>Evict stored keys that exceed <see cref="MemoryRoom"/>, instead of refusing to start.</summary>
    internal bool MayEvict { get; init; }

    /// <summary>The node's shard has other members, so a file from elsewhere must be imported and not just
    /// loaded.</summary>
    internal bool HasPeers { get; init; }

    /// <summary>A snapshot of this cluster is not from elsewhere.</summary>
    internal ClusterId Cluster { get; init; }

    /// <summary>The name of the disk's page cache (<see cref="Storage.Files.PageCache"/>); empty if it is unknown.</summary>
    internal string PageCache { get; init; } = "";

    internal Storage.Files.DiskRoom Room { get; init; } = new();

    /// <summary>Keeps trimmed segments of the WAL for archives; null keeps none.</summary>
    internal Storage.Files.WalHold? Hold { get; init; }

    internal Action<string> Warn { get; init; } = _ => { };
}
