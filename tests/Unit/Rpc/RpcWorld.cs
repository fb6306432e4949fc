using System.Net;
using System.Net.Sockets;
using Trefoil.Primitives;
using Trefoil.Rpc;
using Trefoil.Security;
using Trefoil.Unit.Testing;

namespace Trefoil.Unit.Rpc;

/// <summary>A server on a loopback port that hands every connection over to it, and a client.</summary>
internal sealed class RpcWorld : IAsyncDisposable
{
    public static readonly TimeSpan Long = TimeSpan.FromSeconds(20);

    private readonly TcpListener _listener;
    private readonly Task _accepting;

    private RpcWorld(TcpListener listener, RpcServer server, RpcClient client)
    {
        (_listener, Server, Client) = (listener, server, client);
        _accepting = AcceptAsync();
    }

    public RpcServer Server { get; }

    public RpcClient Client { get; }

    public HostPort Peer => new("127.0.0.1", ((IPEndPoint)_listener.LocalEndpoint).Port);

    public FakeCallFilter Filter { get; private init; } = null!;

    /// <summary>Exceptions that calls ended in.</summary>
    public List<Exception> Faults { get; private init; } = [];

    public static async Task<RpcWorld> StartAsync(IReadOnlyList<RpcHandler> handlers, string secret = "", string clientSecret = "", TimeProvider? time = null)
    {
        var (listener, faults) = (Loopback.Listen(), new List<Exception>());
        time ??= TimeProvider.System;
        var guard = new RpcGuard(new CallProof([secret], () => null), AccessControl.Open(time), new());
        var filter = new FakeCallFilter();
        var server = await RpcServer.StartAsync(
            (IPEndPoint)listener.LocalEndpoint, guard, filter, time, faults.Add, CancellationToken.None);
        server.Add(handlers);
        return new RpcWorld(listener, server, NewClient(secret: clientSecret)) { Faults = faults, Filter = filter };
    }

    /// <summary>The client of a program that is no node.</summary>
    public static RpcClient NewClient(TimeProvider? time = null, string secret = "") =>
        new(new CallProof([secret], () => null), time ?? TimeProvider.System, security: null, () => "test");

    public async ValueTask DisposeAsync()
    {
        _listener.Dispose();
        await _accepting;
        Client.Dispose();
        await Server.DisposeAsync();
    }

    private async Task AcceptAsync()
    {
        try
        {
            while (true)
            {
                Server.Accept(await _listener.AcceptSocketAsync());
            }
        }
        catch (Exception error) when (error is SocketException or ObjectDisposedException or InvalidOperationException)
        {
            // The end of the test.
        }
    }
}
