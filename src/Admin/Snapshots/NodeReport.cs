using System.Globalization;
using Trefoil.Client;
using Trefoil.Primitives;
using Trefoil.Sharding;
using Trefoil.Sharding.Planning;
using Trefoil.Sharding.Routing;
using Trefoil.Wire.Resp;

namespace Trefoil.Admin.Snapshots;

/// <summary>Everything that one node reported, fetched in one round trip.</summary>
/// <param name="Asked">The address that was queried.</param>
/// <param name="Keys">In all databases, from INFO: a primary without a lease would delay its reply to DBSIZE.</param>
/// <param name="Nodes">Its CLUSTER NODES.</param>
/// <param name="Cluster">Fields of CLUSTER INFO.</param>
/// <param name="Info">Fields of the requested INFO sections; names are unique across sections.</param>
/// <param name="Migrations">Null if the node lacks the command.</param>
internal sealed record NodeReport(
    HostPort Asked, long Keys, IReadOnlyList<NodeLine> Nodes, IReadOnlyDictionary<string, string> Cluster,
    IReadOnlyDictionary<string, string> Info, IReadOnlyList<MigrationRow>? Migrations)
{
    /// <summary>The commands to send, in the order in which <see cref="Read"/> expects the replies.</summary>
    public static IReadOnlyList<string[]> Questions { get; } =
    [
        ["CLUSTER", "NODES"], ["CLUSTER", "INFO"],
        ["INFO", "server", "memory", "replication", "cluster", "raft", "keyspace"], ["CLUSTER", "GETSLOTMIGRATIONS"],
    ];

    public NodeLine Self { get => field ?? Nodes.First(line => line.IsMyself); private init; }

    public string Id => Self.Id;

    /// <summary>Increases with every committed topology change; 0 if not reported.</summary>
    public long TopologyVersion => Info.Number("topology_version");

    public string Zone => Info.GetValueOrDefault("cluster_zone", "");

    public ShardStates ShardStates { get; } =
        ShardStates.Parse(Info.GetValueOrDefault(ShardStates.Key, "")) ?? ShardStates.None;

    public string Version => Info.GetValueOrDefault("trefoil_version") ?? Info.GetValueOrDefault("redis_version", "");

    /// <summary>Null for a Redis or Valkey server, as is <see cref="MaxLevel"/>.</summary>
    public string? Commit => Info.GetValueOrDefault(Build.CommitField);

    public int? MaxLevel =>
        int.TryParse(Info.GetValueOrDefault(Build.LevelField), CultureInfo.InvariantCulture, out var level) ? level : null;

    public bool IsClusterOk => Cluster.GetValueOrDefault("cluster_state") == "ok";

    public bool IsManaged => Info.GetValueOrDefault("cluster_placement") == "auto";

    /// <summary>The databases other than 0 that hold keys.</summary>
    public IReadOnlyList<int> OtherDatabases => [.. OtherDatabasesIn(Info).Select(database => database.Index)];

    /// <summary>Replicas that a managed cluster keeps out of their replica set.</summary>
    public IReadOnlyList<string> Standbys => List("cluster_standbys");

    public IReadOnlyList<string> Draining => List("cluster_draining");

    public int KnownNodes => (int)Cluster.Number("cluster_known_nodes");

    /// <summary>Ids of its shard's promotable in-sync members, itself included; empty if not reported.</summary>
    public IReadOnlyList<string> ReplicaSet => List("replica_set");

    public IReadOnlyList<string> Voters => List("raft_voters");

    public string RaftLeader => Info.GetValueOrDefault("raft_leader", "");

    public long Offset => Info.Number("master_repl_offset");

    public long UptimeSeconds => Info.Number("uptime_in_seconds");

    public long MemoryBytes => Info.Number("used_memory");

    /// <summary>Whether this replica follows its primary and has no full sync in progress.</summary>
    public bool IsSynced => Info.GetValueOrDefault("master_link_status") == "up" && Info.GetValueOrDefault("master_sync_in_progress", "0") == "0";

    /// <summary>Slot ownership in a form that can be compared between nodes.</summary>
    public string Signature
    {
        get => field ??= string.Join('|', Nodes.Where(line => line.Ranges.Count > 0)
            .OrderBy(line => line.Id, StringComparer.Ordinal)
            .Select(line => $"{line.Id}:{SlotRanges.Show(line.Ranges)}"));
        private init;
    }

    /// <summary>Parses the replies to <see cref="Questions"/>, or returns what is wrong with them.</summary>
    public static (NodeReport? Report, string? Problem) Read(HostPort asked, IReadOnlyList<RespReply> replies)
    {
        if (replies.Take(replies.Count - 1).FirstOrDefault(reply => reply.IsError) is { } error)
        {
            return (null, error.Text);
        }

        var nodes = NodeList.Read(replies[0].Text ?? "", asked);
        return nodes.Count(line => line.IsMyself) != 1
            ? (null, "its CLUSTER NODES has no line about itself")
            : (Of(asked, nodes, replies), null);
    }

    /// <summary>Another node's report, with this one's member list; null unless both have the same topology.</summary>
    /// <remarks>The replies are to <see cref="Questions"/>, but with CLUSTER MYID in place of the first.</remarks>
    public NodeReport? ReadLike(HostPort asked, IReadOnlyList<RespReply> replies) =>
        !replies.SkipLast(1).Any(reply => reply.IsError) && Of(asked, Nodes, replies) is var other
        && other.TopologyVersion == TopologyVersion && other.KnownNodes == KnownNodes
        && other.Voters.SequenceEqual(Voters)
        && Nodes.FirstOrDefault(line => line.Id == replies[0].Text) is { } self
            ? other with { Self = self, Signature = Signature }
            : null;

    private static NodeReport Of(HostPort asked, IReadOnlyList<NodeLine> nodes, IReadOnlyList<RespReply> replies)
    {
        var info = InfoFields.Read(replies[2].Text);
        var keys = KeysIn(info.GetValueOrDefault("db0", "")) + OtherDatabasesIn(info).Sum(database => database.Keys);
        return new(asked, keys, nodes, InfoFields.Read(replies[1].Text), info, MigrationRow.ReadAll(replies[3]));
    }

    private static IEnumerable<(int Index, long Keys)> OtherDatabasesIn(IReadOnlyDictionary<string, string> info) =>
        Enumerable.Range(1, StandaloneRules.Databases - 1)
            .Select(index => (Index: index, Keys: KeysIn(info.GetValueOrDefault($"db{index}", ""))))
            .Where(database => database.Keys > 0);

    private static long KeysIn(string database) => database.Split('=', ',') is ["keys", var count, ..]
        && long.TryParse(count, NumberStyles.None, CultureInfo.InvariantCulture, out var keys) ? keys : 0;

    private string[] List(string name) => Info.GetValueOrDefault(name, "").Split(',', StringSplitOptions.RemoveEmptyEntries);
}
