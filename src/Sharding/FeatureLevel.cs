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

    public const int ManagedPlacement = 2;

    /// <summary>Drain marks in manual clusters, and the topology rule for a reused address.</summary>
    public const int NodeLifecycle = 2;

    /// <summary>A query's coordinator may ask other nodes for points in the order of time.</summary>
    public const int PointsByTime = 2;

    /// <summary>Time in the conditions that nodes send each other, and questions about running queries.</summary>
    public const int QueryControl = 2;

    /// <summary>Users in the topology, and the rule that refuses an outdated edit of one.</summary>
    public const int Users = 2;

    /// <summary>Standalone mode, log records of several slots, and the tables of functions and further databases.</summary>
    public const int Standalone = 2;

    /// <summary>Streams in log records and snapshots.</summary>
    public const int Streams = 2;

    /// <summary>Expiry times of hash fields in log records and snapshots.</summary>
    public const int FieldExpiry = 2;

    /// <summary>Continuous queries in the time-series schema.</summary>
    public const int ContinuousQueries = 2;

    /// <summary>Reliability models among the records of assertions.</summary>
    public const int Models = 2;

    /// <summary>The setting that makes time-series shards ReadOnly or Offline, which older nodes would ignore.</summary>
    public const int ShardStates = 2;

    /// <summary>The file that marks unsynced acknowledgements, and log positions that are no witness.</summary>
    public const int Witnesses = 3;

    /// <summary>A relay may pass a connection to the primary through a third node.</summary>
    public const int RelayDetours = 3;

    /// <summary>The topology rule that applies a change of some shards' states to the current ones.</summary>
    public const int ShardStateChanges = 3;

    /// <summary>A forwarded HTTP request may say that its password has been checked.</summary>
    public const int Vouchers = 3;

    /// <summary>Promises in heartbeats and acknowledgements, and reports of a missed primary.</summary>
    public const int Promises = 3;

    /// <summary>
    /// Checkpoints on relayed connections, and the preamble that moves a session to the next primary.
    /// </summary>
    public const int KeptConnections = 3;

    /// <summary>Several key members in a process, and the command that detaches a replica.</summary>
    public const int KeyMembers = 3;

    /// <summary>The index of contested subjects in the assertion store, and the route that reads it.</summary>
    public const int ContestedIndex = 3;

    /// <summary>The messages that rewind a replica's diverged log, and that stream a full copy of keys.</summary>
    public const int KeyRecovery = 4;

    /// <summary>The calls that copy ranges in bulk, groups of points in the WAL, the stored sums of windows,
    /// and the saved trees of claims.</summary>
    public const int RangeCopies = 4;

    /// <summary>Pages of feeds and parts of traces between nodes, and the ping that waits for writes in flight.</summary>
    public const int WholeAnswers = 4;

    /// <summary>The marks of nodes whose disks are full.</summary>
    public const int DiskMarks = 4;

    /// <summary>Further key members on the machines of small zones.</summary>
    public const int ZoneSurvival = 4;

    /// <summary>Notes in the records of keys, and the preamble and checkpoints that resume unanswered commands.</summary>
    public const int Receipts = 4;

    /// <summary>Claims with <c>setAt</c>, models of format 2, and erasure across nodes.</summary>
    public const int ChangingClaims = 4;

    /// <summary>Deletions of points that name a retention policy.</summary>
    public const int PolicyDeletions = 4;

    /// <summary>
    /// Tags on writes of claims and points, the calls of read barriers, and the fence on changes of owners.
    /// </summary>
    public const int ReadBarriers = 5;

    /// <summary>The schema log, a store's position in it, and fields for the values of a conflicting type.</summary>
    public const int OrderedSchema = 5;

    /// <summary>The call by which nodes confirm their clocks and agree on repairs, and commit marks.</summary>
    public const int SelfRepair = 5;

    /// <summary>The settings that a standalone cluster shares, and further key members for a dead node's copies.</summary>
    public const int SharedSettings = 5, SpareMembers = 5;

    /// <summary>Points in partitions of time, their stored sums by retention policy, and groups in backups.</summary>
    public const int TimePartitions = 5;

    /// <summary>Dropping stray claims, the index of latent conflicts, and feeds that read only their prefix.</summary>
    public const int ClaimCosts = 5;

    /// <summary>A handoff of claims or points names the node that must answer it.</summary>
    public const int NamedHandoffs = 5;

    /// <summary>WAL segments and positions that are held for archives, and notes in the WAL of points.</summary>
    public const int ArchiveHolds = 5;

    /// <summary>Log records that move a value between tables without its contents.</summary>
    public const int KeyMoves = 5;

    /// <summary>A cluster's role, and a standby's position in its source's log of keys.</summary>
    public const int Standby = 5;

    /// <summary>One connection that carries many relayed clients.</summary>
    public const int SharedLinks = 5;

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

    /// <summary>The highest level that this build supports.</summary>
    public const int Newest = 6;

    public static int Of(Topology topology) => Parse(topology.SettingOf(Key));

    /// <summary>
    /// The level of what a node may store. A static cluster has the newest, unless its file pins one.
    /// </summary>
    public static int Of(Topology topology, bool isStatic) =>
        isStatic && topology.SettingOf(Key) is null ? Newest : Of(topology);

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
