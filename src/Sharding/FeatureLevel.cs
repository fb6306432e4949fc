using System.Globalization;

namespace Trefoil.Sharding;

/// <summary>
/// What the members of a cluster may emit. A new command, field, effect, format or topology rule takes a new level and
/// is used only from that level on. The level is an ordinary cluster setting, which every release can apply.
/// </summary>
internal static class FeatureLevel
{
    /// <summary>The cluster setting and the configuration key.</summary>
    public const string Key = "feature_level";

    /// <summary>The CONFIG parameter, and the field of TREFOIL.PEER with the highest level a node supports.</summary>
    public const string RespName = "feature-level";

    /// <summary>The INFO field with the cluster's level. It is left out at <see cref="First"/>.</summary>
    public const string InfoField = "cluster_feature_level";

    /// <summary>Release 0.1.0, which neither advertises nor stores a level.</summary>
    public const int First = 1;

    /// <summary>The lowest level at which a node serves. A cluster below it is raised when this release opens it.</summary>
    public const int Oldest = 5;

    /// <summary>What the operator of a cluster below <see cref="Oldest"/> must do.</summary>
    public const string Remedy = "Stop all of that cluster's nodes and start them with this release, "
        + "or raise it to feature level 5 with release 0.5.0";

    // Raft's apply rules keep the earlier levels, so that an old log replays to the same state.

    /// <summary>Drain marks in manual clusters, and the topology rule for a reused address.</summary>
    public const int NodeLifecycle = 2;

    /// <summary>Users in the topology, and the rule that refuses an outdated edit of one.</summary>
    public const int Users = 2;

    /// <summary>The topology rule that applies a change of some shards' states to the current ones.</summary>
    public const int ShardStateChanges = 3;

    /// <summary>Several key members in a process, and the command that detaches a replica.</summary>
    public const int KeyMembers = 3;

    /// <summary>A cluster's role.</summary>
    public const int Standby = 5;

    /// <summary>Data that has two copies goes on needing two, and static nodes remember each other's directories.</summary>
    /// <remarks>The upgrade to it also gives the replication settings that nobody chose their safe defaults.</remarks>
    public const int SafeDefaults = 6;

    /// <summary>A change of the default policy is fenced, so that a write which overlaps it is not repeated.</summary>
    public const int DefaultFences = 6;

    /// <summary>A replica confirms the reads that it relays.</summary>
    public const int Endorsements = 6;

    /// <summary>A point, claim, vote or review that an earlier write would beat gets a later time.</summary>
    public const int Restamps = 6;

    /// <summary>A standby stores a checkpoint with its position, for the follower of a sharded source.</summary>
    public const int ShardedSources = 6;

    /// <summary>Raft orders the schema of points in manual clusters too, and in those of one or two nodes.</summary>
    public const int OrderedSchemas = 6;

    /// <summary>A small group of points stores its versions in the block of its times.</summary>
    public const int InlineVersions = 6;

    /// <summary>A query with LIMIT asks other nodes only for the first intervals of each series.</summary>
    public const int LimitedWindows = 6;

    /// <summary>The polls of read barriers are frames of the peer transport.</summary>
    public const int PollFrames = 6;

    /// <summary>A node without a store copies a peer's checkpoint, and tells the archiver so.</summary>
    public const int Checkpoints = 6;

    /// <summary>Stores of claims keep arrivals in runs, and erased ids in one row each.</summary>
    public const int CompactClaims = 6;

    /// <summary>A position in the feed names the store whose arrivals it counts.</summary>
    public const int FeedStores = 6;

    /// <summary>The node that takes a write of claims keeps hints for each owner that misses it.</summary>
    public const int MissedClaims = 6;

    /// <summary>Repair asks for claims by the sum of their digests.</summary>
    public const int FetchedSums = 6;

    /// <summary>A backup's keys and points are merged into a cluster that serves.</summary>
    public const int Merges = 6;

    /// <summary>The highest level that this build supports.</summary>
    public const int Newest = 6;

    public static int Of(Topology topology) => Parse(topology.SettingOf(Key));

    /// <summary>Whether a cluster with Raft has yet to be raised to <see cref="Oldest"/>.</summary>
    public static bool AwaitsRaise(this Topology topology) => topology.Machines.Count > 0 && Of(topology) < Oldest;

    /// <summary>Whether a cluster with Raft commits each change of the time-series schema.</summary>
    public static bool OrdersSchema(this Topology topology) =>
        Of(topology) >= OrderedSchemas || topology.MinCopies() > 1;

    /// <summary>An absent level is <see cref="First"/>.</summary>
    public static int Parse(string? text) =>
        int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var level) && level > First
            ? level
            : First;

    public static string Text(int level) => level.ToString(CultureInfo.InvariantCulture);

    /// <summary>Refuses a change that lowers the level. It never refuses at level 1, just like release 0.1.0.</summary>
    public static string? Problem(Topology topology, TopologyCommand.SetSetting set) =>
        set.Key == Key && Parse(set.Value) < Of(topology)
            ? $"ERR The cluster is at feature level {Of(topology)}, and a level cannot be lowered"
            : null;

    /// <summary>Refuses a node below the cluster's level. It never refuses at level 1.</summary>
    /// <remarks>
    /// A joining node has no member id yet and sends its level in that field. Release 0.1.0 sends 0 there and ignores
    /// what it receives, so the command keeps its format.
    /// </remarks>
    public static string? Problem(Topology topology, TopologyCommand.AddNode add) =>
        Math.Max(First, add.Record.MemberId) is var supported && supported < (ulong)Of(topology)
            ? $"ERR The cluster is at feature level {Of(topology)}, but the joining node supports only level "
                + $"{supported}. Upgrade Trefoil on that node"
            : null;
}
