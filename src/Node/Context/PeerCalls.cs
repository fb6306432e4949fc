using System.Security.Cryptography;
using Trefoil.Assertions.Rpc;
using Trefoil.ControlPlane;
using Trefoil.Node.Drivers.Peers;
using Trefoil.Node.Lifetime;
using Trefoil.Primitives;
using Trefoil.Rpc;
using Trefoil.Rpc.Barriers;
using Trefoil.Sharding.Ranges;
using Trefoil.TimeSeries.Cluster;
using Trefoil.TimeSeries.Schema;

namespace Trefoil.Node.Context;

/// <summary>Builds a node's gRPC server and clients.</summary>
internal static class PeerCalls
{
    /// <summary>Serves gRPC on the transport's HTTP/2 connections. Data models add the methods later.</summary>
    public static async Task<RpcServer> ServeAsync(
        NodeContext node, PeerTransport transport, RpcHandler conditions, CancellationToken cancellation)
    {
        var guard = new RpcGuard(ProofOf(node), node.Security.Access, node.Security.Peers);
        var server = await RpcServer.StartAsync(
            node.Endpoint(node.Config.RpcPort), guard, node.Time, fault => NodeLog.CallFaulted(node.Log, fault), cancellation);
        node.Stops.Push(server.DisposeAsync);
        server.Add([.. node.Barriers.Handlers, conditions]);
        server.CallRefusal = (path, caller) => Refusal(node, path, caller);
        transport.Http2Accepted = server.Accept;
        return server;
    }

    /// <summary>A client with its own connections, which the caller disposes.</summary>
    public static RpcClient NewClient(NodeContext node) =>
        new(ProofOf(node), node.Time, node.Security.Peers) { Caller = () => $"{node.Cluster.Self};{node.Deletions()}" };

    /// <summary>The read barriers of a data model, which the caller opens and disposes.</summary>
    /// <remarks>The lease says how long a healthy node may pause, so reads wait for as long.</remarks>
    public static BarrierDriver NewBarriers(
        NodeContext node, RangeKind model, Func<Ownership> map, Func<NodeId, HostPort?> addressOf)
    {
        var random = new Prng(BitConverter.ToUInt64(RandomNumberGenerator.GetBytes(8)));
        return new(map, new BarrierClient(model, NewClient(node), addressOf), random, node.Time)
        {
            DefaultWait = TimeSpan.FromMilliseconds(Math.Max(node.Config.LeaseMs, ClusterLease.DefaultMs)),
            AllowsStaleReads = node.Config.AllowsStaleReads,
            ReportSynced = ranges => node.Control?.Control.Post(new ControlInput.RangesSynced(model, ranges)) ?? true,
        };
    }

    /// <summary>A removed node keeps calling until it learns of its removal, and its data may be outdated.</summary>
    private static string? Refusal(NodeContext node, string path, string? caller)
    {
        var topology = node.Cluster.Topology;
        var parts = caller?.Split(';') ?? [""];

        // Older releases do not name themselves, and cannot be members.
        var isOlderNode = caller is null && BringsData(path) && node.Control is not null;
        if (isOlderNode || (NodeId.TryParse(parts[0], out var id) && topology.Find(id) is null))
        {
            return "the caller is not a member of this node's cluster";
        }

        var isForPoints = path.StartsWith("/trefoil.timeseries.", StringComparison.Ordinal);
        return isForPoints ? node.PointRefusal(DeletionProgress.Parse(parts[^1])) : null;
    }

    /// <summary>The calls by which members, and no clients, store data on each other.</summary>
    private static bool BringsData(string path) => path == SyncMethods.StoreRecords.Path
        || path == PointMethods.StorePoints.Path || path == PointMethods.MergeSchema.Path;

    private static CallProof ProofOf(NodeContext node) =>
        new(node.Security.Secrets, () => node.Security.Access.Users.RequirePass);
}
