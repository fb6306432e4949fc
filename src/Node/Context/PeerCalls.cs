using Trefoil.Drivers.Peers;
using Trefoil.Node.Lifetime;
using Trefoil.Rpc;

namespace Trefoil.Node.Context;

/// <summary>Builds a node's gRPC server and clients.</summary>
internal static class PeerCalls
{
    /// <summary>Serves gRPC on the transport's HTTP/2 connections. Data models add the methods later.</summary>
    public static async Task<RpcServer> ServeAsync(NodeContext node, PeerTransport transport, CancellationToken cancellation)
    {
        var guard = new RpcGuard(ProofOf(node), node.Security.Access, node.Security.Peers);
        var server = await RpcServer.StartAsync(
            node.Endpoint(node.Config.RpcPort), guard, node.Time, fault => NodeLog.CallFaulted(node.Log, fault), cancellation);
        node.Stops.Push(server.DisposeAsync);
        transport.Http2Accepted = server.Accept;
        return server;
    }

    /// <summary>A client with its own connections, which the caller disposes.</summary>
    public static RpcClient NewClient(NodeContext node) => new(ProofOf(node), node.Time, node.Security.Peers);

    private static CallProof ProofOf(NodeContext node) =>
        new(node.Security.Secrets, () => node.Security.Access.Users.RequirePass);
}
