using System.Security.Cryptography;
using Trefoil.ControlPlane;
using Trefoil.Node.Drivers.Peers;
using Trefoil.Node.Lifetime;
using Trefoil.Primitives;
using Trefoil.Rpc;
using Trefoil.Rpc.Barriers;
using Trefoil.Sharding;
using Trefoil.Sharding.Ranges;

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
            node.Endpoint(node.Config.RpcPort), guard, new CallFilter(node), node.Time,
            fault => NodeLog.CallFaulted(node.Log, fault), cancellation);
        node.Stops.Push(server.DisposeAsync);
        server.Add([.. node.Barriers.Handlers, .. node.Checkpoints.Handlers, conditions]);
        transport.Http2Accepted = server.Accept;
        node.Polls = new PeerPolls(node, transport).Start();
        return server;
    }

    /// <summary>A client with its own connections, which the caller disposes.</summary>
    public static RpcClient NewClient(NodeContext node) =>
        new(ProofOf(node), node.Time, node.Security.Peers, () => $"{node.Cluster.Self};{node.Points?.Deletions}");

    /// <summary>The read barriers of a data model, which the caller opens and disposes.</summary>
    /// <remarks>The lease says how long a healthy node may pause, so reads wait for as long.</remarks>
    public static BarrierDriver NewBarriers(
        NodeContext node, RangeKind model, Func<Ownership> map, BarrierSchema schema,
        Func<NodeId, HostPort?> addressOf)
    {
        var random = new Prng(BitConverter.ToUInt64(RandomNumberGenerator.GetBytes(8)));
        var peers = new BarrierClient(model, NewClient(node), addressOf)
        {
            Frames = () => node.Level >= FeatureLevel.PollFrames ? node.Polls : null,
        };
        return new(map, schema, peers, random, node.Time)
        {
            DefaultWait = TimeSpan.FromMilliseconds(Math.Max(node.Config.LeaseMs, ClusterLease.DefaultMs)),
            AllowsStaleReads = node.Config.AllowsStaleReads,
            ReportSynced = ranges => node.Kind.Tell(new ControlInput.RangesSynced(model, ranges)),
        };
    }

    private static CallProof ProofOf(NodeContext node) =>
        new(node.Security.Secrets, () => node.Security.Access.Users.RequirePass);
}
