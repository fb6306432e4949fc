using System.Globalization;
using Trefoil.Primitives;
using Trefoil.Sharding;
using Trefoil.Sharding.Ranges;
using Trefoil.Storage.Files;
using Trefoil.Storage.Ordered;
using Trefoil.TimeSeries.Blocks;

namespace Trefoil.Node.Lifetime;

/// <summary>The files of one data model, and when the cluster can do without them.</summary>
/// <remarks><c>Folder</c> is below <c>db</c> and <c>wal</c>. <c>Kind</c> is null for keys.</remarks>
internal sealed record ModelStore(string Name, string Folder, RangeKind? Kind)
{
    public const string MembersFolder = "members";

    /// <summary>The marker's text for a store that has missed deletions. Its hints may hold deleted data too.</summary>
    public const string OutdatedMark = "outdated";

    /// <summary>That for a store with times far in the future. Its hints and its hybrid clock have them too.</summary>
    public const string FutureMark = "ahead of the clock";

    public const string AsideFolder = "damaged";

    /// <summary>The storage layer returns refusals as text. Every refusal about damage contains these words.</summary>
    private const string DamageWords = "this node from a replica";

    public static ModelStore Keys { get; } = new("keys", "kv", null);

    public static ModelStore Claims { get; } =
        new("claims", "assertions", RangeKind.Assertions) { SmallTableBytes = 8 << 20 };

    /// <summary>Points come sorted and each seal flushes, so a larger write buffer would gain little.</summary>
    public static ModelStore Points { get; } =
        new("points", "ts", RangeKind.TimeSeries) { WriteBufferBytes = 16 << 20, TablePrefixBytes = Partition.SlotSize };

    public static IReadOnlyList<ModelStore> All { get; } = [Keys, Claims, Points];

    /// <summary>A cap on RocksDB's write buffer, which applies if it is below the usual size.</summary>
    public long WriteBufferBytes { get; private init; } = long.MaxValue;

    /// <summary>Keys that differ in so many first bytes are kept in different tables of RocksDB.</summary>
    public int TablePrefixBytes { get; private init; }

    /// <summary>An erasure rewrites a table of RocksDB for each claim, so those of claims are small.</summary>
    public int SmallTableBytes { get; private init; }

    /// <summary>The hosted key member whose store this is; none for the node's own stores.</summary>
    public NodeId Hosted { get; init; }

    /// <summary>Where <c>db</c> and <c>wal</c> are in the data directory: empty, or with a final slash.</summary>
    public string Root => Hosted.IsNone ? "" : $"{MembersFolder}/{Hosted}/";

    public string Directories => $"'{Root}db/{Folder}' and '{Root}wal/{Folder}'";

    /// <summary>Ends the names of its hints and its clock.</summary>
    private string Suffix => this == Points ? "-ts" : "";

    /// <summary>Where its RocksDB store or snapshot is.</summary>
    public string DirectoryIn(string dataDir) => Path.Combine(dataDir, Root, "db", Folder);

    /// <summary>The usual options of RocksDB, with this model's own.</summary>
    public RocksOptions Options(RocksOptions usual) => usual with
    {
        TablePrefixBytes = TablePrefixBytes,
        CompressesLevel0 = this == Claims,
        SmallTableBytes = SmallTableBytes,
        WriteBufferBytes = Math.Min(usual.WriteBufferBytes, WriteBufferBytes),
    };

    /// <summary>Whether an earlier store of claims or points has left its clock, or was set aside.</summary>
    public bool HadStore(string dataDir)
    {
        var aside = new DirectoryInfo(Path.Combine(dataDir, AsideFolder));
        return File.Exists(Path.Combine(dataDir, $"hlc{Suffix}"))
            || (aside.Exists && aside.EnumerateDirectories($"{Folder}-*").Any());
    }

    /// <summary>A marker file that makes the next start repair this store. It moves with the store's files.</summary>
    public string MarkerIn(string dataDir) => Path.Combine(DirectoryIn(dataDir), "damaged");

    /// <summary>The stores in a data directory that have a marker, those of hosted key members too.</summary>
    public static List<ModelStore> MarkedIn(string dataDir)
    {
        var members = new DirectoryInfo(Path.Combine(dataDir, MembersFolder));
        var hosted = (members.Exists ? members.GetDirectories() : [])
            .Select(folder => Keys with { Hosted = NodeId.TryParse(folder.Name, out var id) ? id : default });
        return [.. All.Union(hosted).Where(store => store.IsMarked(dataDir))];
    }

    /// <summary>Makes a directory for files that are set aside.</summary>
    public static string NewAside(string dataDir, string prefix, DateTimeOffset now, string suffix = "")
    {
        var parent = Path.Combine(dataDir, AsideFolder);
        var name = string.Create(CultureInfo.InvariantCulture, $"{prefix}-{now:yyyyMMdd-HHmmss}{suffix}");
        OwnerOnly.Create(parent);
        return Directory.CreateDirectory(Path.Combine(parent, name)).FullName;
    }

    /// <summary>Whether a path below the data directory is one of this store's.</summary>
    public bool Owns(string path) => path.StartsWith($"{Root}wal/{Folder}/", StringComparison.Ordinal)
        || path.StartsWith($"{Root}db/{Folder}/", StringComparison.Ordinal);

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
        var target = NewAside(dataDir, Folder, now, Hosted.IsNone ? "" : $"-{Hosted}");
        var mark = IsMarked(dataDir) ? File.ReadAllText(MarkerIn(dataDir)) : null;
        var hints = Path.Combine(dataDir, "wal", $"hints{Suffix}");
        if (mark is OutdatedMark or FutureMark && Directory.Exists(hints))
        {
            Directory.Move(hints, Path.Combine(target, "hints"));
        }

        if (mark == FutureMark)
        {
            File.Delete(Path.Combine(dataDir, $"hlc{Suffix}"));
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

    public NodeId MemberOn(NodeId node) => Hosted.IsNone ? node : Hosted;
}
