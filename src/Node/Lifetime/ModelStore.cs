using System.Globalization;
using Trefoil.Primitives;
using Trefoil.Sharding;
using Trefoil.Sharding.Ranges;
using Trefoil.Storage.Ordered;

namespace Trefoil.Node.Lifetime;

/// <summary>The files of one data model, and when the cluster can do without them.</summary>
/// <remarks><c>Folder</c> is below <c>db</c> and <c>wal</c>. <c>Kind</c> is null for keys.</remarks>
internal sealed record ModelStore(string Name, string Folder, RangeKind? Kind)
{
    public const string MembersFolder = "members";

    /// <summary>The marker's text for a store that has missed deletions. Its hints may hold deleted data too.</summary>
    public const string OutdatedMark = "outdated";

    /// <summary>The storage layer returns refusals as text. Every refusal about damage contains these words.</summary>
    private const string DamageWords = "this node from a replica";

    public static ModelStore Keys { get; } = new("keys", "kv", null);

    public static ModelStore Claims { get; } = new("claims", "assertions", RangeKind.Assertions);

    /// <summary>Points come sorted and each seal flushes, so a larger write buffer would gain little.</summary>
    public static ModelStore Points { get; } =
        new("points", "ts", RangeKind.TimeSeries) { WriteBufferBytes = 16 << 20 };

    public static IReadOnlyList<ModelStore> All { get; } = [Keys, Claims, Points];

    /// <summary>A cap on RocksDB's write buffer, which applies if it is below the usual size.</summary>
    public long WriteBufferBytes { get; private init; } = long.MaxValue;

    /// <summary>The hosted key member whose store this is; none for the node's own stores.</summary>
    public NodeId Hosted { get; init; }

    /// <summary>Where <c>db</c> and <c>wal</c> are in the data directory: empty, or with a final slash.</summary>
    public string Root => Hosted.IsNone ? "" : $"{MembersFolder}/{Hosted}/";

    public string Directories => $"'{Root}db/{Folder}' and '{Root}wal/{Folder}'";

    /// <summary>A marker file that makes the next start repair this store. It moves with the store's files.</summary>
    public string MarkerIn(string dataDir) => Path.Combine(dataDir, "db", Folder, "damaged");

    public bool IsMarked(string dataDir) => File.Exists(MarkerIn(dataDir));

    /// <summary>Attributes an open failure to this store if the cause is damage.</summary>
    public StartFailure? Blame(StartFailure? failure) =>
        failure?.Message.Contains(DamageWords, StringComparison.Ordinal) == true ? failure with { Damaged = this } : failure;

    public StartFailure Refused(string refusal) => Blame(StartFailure.Failed(refusal))!;

    /// <summary>Runs a recovery, and turns a damaged block into a start failure.</summary>
    public T? TryRead<T>(Func<T> recover, out StartFailure? failure)
        where T : class
    {
        failure = null;
        try
        {
            return recover();
        }
        catch (OrderedStoreFailure error)
        {
            failure = Refused(error.Message);
            return null;
        }
    }

    /// <summary>True if other members have complete copies of everything in this node's store.</summary>
    public bool HasCopies(Topology topology, NodeId self) => topology.Machines.Count > 1 && (Kind is { } kind
        ? topology.MapOf(kind).ShardCount > 0 && topology.RangesOnlyOn(self, kind) == 0
        : topology.ShardOf(MemberOn(self)) is { } shard
            && (!topology.HoldsKeys(shard) || shard.ReplicaSet.Any(member => member != MemberOn(self))));

    /// <summary>True once the cluster no longer counts this node's store as a copy.</summary>
    public bool IsReleased(Topology topology, NodeId self) => topology.Machines.Count > 1 && (Kind is { } kind
        ? topology.Find(self)?.Keeps(kind) == false && !topology.MapOf(kind).Ranges.Any(range => range.IsOwnedBy(self))
        : topology.ShardOf(MemberOn(self)) is { } shard
            && (!topology.HoldsKeys(shard) || !shard.ReplicaSet.Contains(MemberOn(self))));

    /// <summary>Moves the files under <c>damaged</c> and returns the new path. Nothing is deleted.</summary>
    public string SetAside(string dataDir, DateTimeOffset now)
    {
        var stamp = now.ToString("yyyyMMdd-HHmmss", CultureInfo.InvariantCulture);
        var name = Hosted.IsNone ? $"{Folder}-{stamp}" : $"{Folder}-{stamp}-{Hosted}";
        var target = Directory.CreateDirectory(Path.Combine(dataDir, "damaged", name)).FullName;
        var hints = Path.Combine(dataDir, "wal", $"hints-{Folder}");
        if (Directory.Exists(hints) && IsMarked(dataDir) && File.ReadAllText(MarkerIn(dataDir)) == OutdatedMark)
        {
            Directory.Move(hints, Path.Combine(target, "hints"));
        }

        foreach (var parent in (string[])["db", "wal"])
        {
            if (Path.Combine(dataDir, Root, parent, Folder) is var source && Directory.Exists(source))
            {
                Directory.Move(source, Path.Combine(target, parent));
            }
        }

        return target;
    }

    private NodeId MemberOn(NodeId node) => Hosted.IsNone ? node : Hosted;
}
