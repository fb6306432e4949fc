using System.Net.Sockets;
using Trefoil.Client;
using Trefoil.Http;
using Trefoil.Primitives;
using Trefoil.Security;

namespace Trefoil.Gateway.Keys;

/// <summary>A client's own connection to the primary of a standalone cluster. Bytes pass unparsed, and once.</summary>
internal sealed class Tunnel : IDisposable
{
    private const int BufferBytes = 16 * 1024;

    /// <summary>Reads in a row, after which a busy direction lets the thread serve other sockets.</summary>
    private const int MaxRounds = 64;

    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(100);

    private readonly KeyProxy _proxy;
    private readonly NodeId _node;
    private readonly RespSocket _primary;

    private Tunnel(KeyProxy proxy, NodeId node, RespSocket primary) =>
        (_proxy, _node, _primary) = (proxy, node, primary);

    /// <summary>Connects and logs in, waiting through a failover; null and the error if that fails.</summary>
    public static async Task<(Tunnel? Tunnel, string Error)> OpenAsync(
        KeyProxy proxy, NodeLogin login, int protocol, string name, CancellationToken stop)
    {
        if (!Descriptors.MayConnect())
        {
            return (null, "ERR the gateway is out of file descriptors. Retry, or raise its limit of open files");
        }

        var (began, error) = (proxy.Time.GetTimestamp(), "CLUSTERDOWN the cluster has no primary");
        while (proxy.Seen is { IsStandalone: true } seen)
        {
            if (seen.Topology.OwnerOf(0) is { } primary)
            {
                var address = new HostPort(primary.Endpoints.Host, primary.Endpoints.RespPort);
                var (socket, failure) = await DialAsync(primary.Id, address);
                if (socket is not null)
                {
                    return (new(proxy, primary.Id, socket), "");
                }

                if (failure.StartsWith("WRONGPASS", StringComparison.Ordinal))
                {
                    return (null, failure); // Each further attempt would count against the gateway's address.
                }

                error = $"UNREACHABLE {address}: {failure}";
            }

            if (proxy.Time.GetElapsedTime(began) > KeyProxy.Patience)
            {
                return (null, error);
            }

            await Task.Delay(Pause, proxy.Time, stop);
            await proxy.RefreshAsync().WaitAsync(stop);
        }

        return (null, "TRYAGAIN the cluster has just become sharded: connect again");

        // A primary that is only busy is waited for, as long as the cluster keeps it.
        async Task<(RespSocket?, string)> DialAsync(NodeId node, HostPort address)
        {
            using var abandon = CancellationTokenSource.CreateLinkedTokenSource(stop);
            var dialing = login.DialAsync(address, protocol, name, abandon.Token, isPatient: true);
            while (await Task.WhenAny(dialing, Task.Delay(Pause, proxy.Time, abandon.Token)) != dialing
                && !stop.IsCancellationRequested && proxy.Seen is { IsStandalone: true } now
                && now.Topology.Owns(node, 0) && !now.Dead.Contains(node))
            {
            }

            await abandon.CancelAsync();
            return await dialing;
        }
    }

    /// <summary>
    /// The cluster is sharded now, or has replaced the node and lost touch with it. A live node that is no longer the
    /// primary closes or relays the connection itself.
    /// </summary>
    public bool IsStale(SeenCluster seen) => !seen.IsStandalone
        || (!seen.Topology.Owns(_node, 0) && (seen.Dead.Contains(_node) || seen.Topology.Find(_node) is null));

    /// <summary>Copies in both directions until the node closes or either side fails, and then closes both.</summary>
    /// <param name="client">Gets the replies.</param>
    /// <param name="receive">The client's next bytes, valid until the next call; none at the end of its input.</param>
    public async Task RunAsync(SecureSocket client, Func<ValueTask<ReadOnlyMemory<byte>>> receive)
    {
        var commands = CopyCommandsAsync(receive);
        await CopyRepliesAsync(client);
        if (!commands.IsCompleted)
        {
            _ = _proxy.RefreshAsync(); // The node hung up first, and its client will be back at once.
        }

        Dispose();
        client.Dispose();
        await commands;
    }

    /// <inheritdoc/>
    public void Dispose() => _primary.Dispose();

    private async Task CopyCommandsAsync(Func<ValueTask<ReadOnlyMemory<byte>>> receive)
    {
        var isWriting = false;
        try
        {
            for (var round = 1; await receive() is { IsEmpty: false } bytes; round++)
            {
                isWriting = true;
                while (!bytes.IsEmpty)
                {
                    bytes = bytes[await _primary.WriteAsync(bytes)..];
                }

                isWriting = false;
                if (round % MaxRounds == 0)
                {
                    await Task.Yield();
                }
            }

            _primary.ShutdownSend();
        }
        catch (Exception error) when (error is SocketException or ObjectDisposedException)
        {
            // A node that no longer reads may still have replies on their way.
            if (!isWriting)
            {
                Dispose();
            }
        }
    }

    private async Task CopyRepliesAsync(SecureSocket client)
    {
        var buffer = new byte[BufferBytes];
        try
        {
            for (var round = 1; await _primary.ReadAsync(buffer) is var count and > 0; round++)
            {
                for (var sent = 0; sent < count;)
                {
                    sent += await client.SendAsync(buffer.AsMemory(sent..count));
                }

                if (round % MaxRounds == 0)
                {
                    await Task.Yield();
                }
            }
        }
        catch (Exception error) when (error is SocketException or ObjectDisposedException)
        {
            // Either side has gone.
        }
    }
}
