using System.Globalization;
using Trefoil.KeyValue.Commands;
using Trefoil.Replication;
using Trefoil.Sharding;
using ClusterReplies = Trefoil.KeyValue.Handlers.Cluster.ClusterReplies;

namespace Trefoil.KeyValue.Server.Admin;

/// <summary>ROLE, and the replication commands of non-cluster Redis, which are refused with Redis' errors.</summary>
internal static class ReplicationCommands
{
    public static IEnumerable<CommandBinding> Bindings =>
    [
        new("role", Role),
        new("replicaof", ReplicaOf),
        new("slaveof", ReplicaOf),
        new("failover", Failover),
        new("sync", SyncCommand.Run),
    ];

    /// <summary>The state of a replica's link, as ROLE names it.</summary>
    public static string LinkState(ReplicaStatus? status) => status switch
    {
        null => "connect",
        { Syncing: true } => "sync",
        { LinkUp: true } => "connected",
        _ => "connecting",
    };

    private static void ReplicaOf(CommandContext context) => context.Reply.Error(context.Client.SeesStandalone
        ? "ERR REPLICAOF not allowed: Trefoil assigns its replicas itself."u8
        : "ERR REPLICAOF not allowed in cluster mode."u8);

    private static void Failover(CommandContext context) => context.Reply.Error(context.Client.SeesStandalone
        ? "ERR FAILOVER not allowed. Use 'trefoil cluster failover' instead."u8
        : "ERR FAILOVER not allowed in cluster mode. Use CLUSTER FAILOVER command instead."u8);

    private static void Role(CommandContext context)
    {
        var reply = context.Reply;
        var status = context.Server.Replication.Status;
        var topology = context.Cluster.Topology;
        if (context.Client.ShownPrimary is { } primary)
        {
            reply.Array(5);
            reply.Bulk("slave"u8);
            reply.Bulk(primary.Endpoints.Host);
            reply.Integer(primary.Endpoints.RespPort);
            reply.Bulk(primary.Id == context.Cluster.Self ? "connected" : LinkState(status));
            reply.Integer(ClusterReplies.OffsetHere(context.Member));
            return;
        }

        var copies = new List<(NodeRecord Node, FollowerStatus Follower)>();
        foreach (var follower in context.Server.Replication.Connected(context.Cluster))
        {
            if (follower.State == FollowerState.Online && topology.Find(follower.Id) is { } node)
            {
                copies.Add((node, follower));
            }
        }

        reply.Array(3);
        reply.Bulk("master"u8);
        reply.Integer(ClusterReplies.OffsetHere(context.Member));
        reply.Array(copies.Count);
        foreach (var (node, follower) in copies)
        {
            reply.Array(3);
            reply.Bulk(node.Endpoints.Host);
            reply.Bulk(node.Endpoints.RespPort.ToString(CultureInfo.InvariantCulture));
            reply.Bulk(follower.ReceivedLsn.ToString(CultureInfo.InvariantCulture));
        }
    }
}
