using System.Net;
using Microsoft.Extensions.Logging;
using Trefoil.Drivers.Peers;
using Trefoil.Node.Configuration;
using Trefoil.Rpc;

namespace Trefoil.Node.Cluster;

/// <summary>The calls that other nodes make on <c>rpc_port</c>, of all leaves.</summary>
internal static class PeerCalls
{
    /// <summary>Starts to answer whoever begins with HTTP/2 on the transport's port. There is nothing to answer before a leaf adds it.</summary>
    public static async Task<RpcServer> ServeAsync(
        NodeConfig config, PeerTransport transport, ILogger log, TimeProvider time, Stack<Func<ValueTask>> stops, CancellationToken cancellation)
    {
        var server = await RpcServer.StartAsync(
            new IPEndPoint(IPAddress.Parse(config.Bind), config.RpcPort), new CallProof(config.Secret), time, fault => NodeLog.CallFaulted(log, fault), cancellation);
        stops.Push(server.DisposeAsync);
        transport.Http2Accepted = server.Accept;
        return server;
    }
}
