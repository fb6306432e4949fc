using Trefoil.Client;
using Trefoil.Primitives;
using Trefoil.Sharding.Planning;
using Trefoil.Wire.Resp;

namespace Trefoil.Cli.Local;

/// <summary>One node's view of itself and its cluster, fetched in one round trip: its id (40 hex digits), DBSIZE,
/// CLUSTER INFO, the Raft and replication sections of INFO, and CLUSTER NODES.</summary>
internal sealed record NodeView(
    string Id, long Keys, IReadOnlyDictionary<string, string> ClusterInfo, IReadOnlyDictionary<string, string> Raft,
    IReadOnlyDictionary<string, string> Replication, IReadOnlyList<NodeLine> Nodes)
{
    public int KnownNodes => (int)ClusterInfo.Number("cluster_known_nodes");

    public int SlotsAssigned => (int)ClusterInfo.Number("cluster_slots_assigned");

    public bool StateOk => ClusterInfo.GetValueOrDefault("cluster_state") == "ok";

    public string TopologyVersion => Raft.GetValueOrDefault("topology_version", "?");

    public string RaftRole => Raft.GetValueOrDefault("raft_role", "?");

    public IReadOnlyList<string> Voters =>
        Raft.GetValueOrDefault("raft_voters", "").Split(',', StringSplitOptions.RemoveEmptyEntries);

    public bool IsReplica => Replication.GetValueOrDefault("role") == "slave";

    /// <summary>Whether it is a replica that follows its primary, with no full sync in progress.</summary>
    public bool IsSynced => IsReplica && Replication.GetValueOrDefault("master_link_status") == "up"
        && Replication.GetValueOrDefault("master_sync_in_progress", "0") == "0";

    /// <summary>The size of its shard's in-sync replica set, itself included; null if not reported.</summary>
    public int? ReplicaSetSize =>
        Replication.ContainsKey("replica_set_size") ? (int)Replication.Number("replica_set_size") : null;

    /// <summary>The number of slots that this node reports as its own.</summary>
    public int OwnSlots => Nodes.Where(line => line.IsMyself).Sum(line => SlotRanges.Count(line.Ranges));

    /// <summary>Queries the node. Returns its view, or the reason that there is none.</summary>
    public static async Task<(NodeView? View, string? Failure)> AskAsync(
        HostPort node, TimeSpan patience, TimeProvider time, CancellationToken cancellation)
    {
        using var deadline = new CancellationTokenSource(patience, time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(deadline.Token, cancellation);
        var (connection, failure) = await LocalCluster.ConnectAsync(node, patience, time, cancellation);
        if (connection is null)
        {
            return (null, failure);
        }

        await using (connection)
        {
            try
            {
                var replies = await Task.WhenAll(
                    new[] { ["CLUSTER", "MYID"], ["DBSIZE"], ["CLUSTER", "INFO"], ["INFO", "raft"], ["INFO", "replication"], (string[])["CLUSTER", "NODES"] }
                        .Select(c => connection.SendAsync(new RespCommand(c), either.Token)));
                return replies.FirstOrDefault(r => r.IsError) is { } error ? (null, error.Text)
                    : (Read(replies, node), null);
            }
            catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
            {
                return (null, $"no reply within {patience.TotalSeconds:0} s");
            }
        }
    }

    private static NodeView Read(RespReply[] replies, HostPort node) => new(
        replies[0].Text ?? "", replies[1].Integer, InfoFields.Read(replies[2].Text), InfoFields.Read(replies[3].Text),
        InfoFields.Read(replies[4].Text), NodeList.Read(replies[5].Text ?? "", node));
}
