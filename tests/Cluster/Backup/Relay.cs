using System.Net;
using System.Net.Sockets;
using Trefoil.Cluster.Harness;

namespace Trefoil.Cluster.Backup;

internal enum RelayMode
{
    Open,

    /// <summary>Closes each connection as soon as it carries anything.</summary>
    Down,

    /// <summary>Takes requests and never answers.</summary>
    Silent,

    /// <summary>Closes the connection in place of the next answer with status 200, and is then open again.</summary>
    LoseOneAnswer,
}

/// <summary>Passes TCP connections on to an HTTP server on loopback, and fails when told to.</summary>
internal sealed class Relay : IDisposable
{
    private readonly TcpListener _listener;
    private readonly CancellationTokenSource _stop = new();
    private readonly int _target;
    private volatile RelayMode _mode;

    public Relay(int target)
    {
        _target = target;
        _listener = new TcpListener(IPAddress.Loopback, Port);
        _listener.Start();
        _ = AcceptAsync(_stop.Token);
    }

    public int Port { get; } = Ports.Take();

    public RelayMode Mode
    {
        get => _mode;
        set => _mode = value;
    }

    public void Dispose()
    {
        _stop.Cancel();
        _listener.Dispose();
        _stop.Dispose();
    }

    private async Task AcceptAsync(CancellationToken stop)
    {
        while (true)
        {
            _ = ServeAsync(await _listener.AcceptSocketAsync(stop), stop);
        }
    }

    private async Task ServeAsync(Socket client, CancellationToken stop)
    {
        using (client)
        {
            client.NoDelay = true;
            using var server = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
            await server.ConnectAsync(IPAddress.Loopback, _target, stop);
            await Task.WhenAny(CopyAsync(client, server, stop), CopyAsync(server, client, stop));
        }
    }

    private async Task CopyAsync(Socket from, Socket to, CancellationToken stop)
    {
        var buffer = new byte[64 * 1024];
        while (await from.ReceiveAsync(buffer, stop) is > 0 and var count && Mode != RelayMode.Down)
        {
            if (Mode == RelayMode.LoseOneAnswer && buffer.AsSpan(0, count).StartsWith("HTTP/1.1 200"u8))
            {
                Mode = RelayMode.Open;
                return;
            }

            if (Mode != RelayMode.Silent)
            {
                await to.SendAsync(buffer.AsMemory(0, count), stop);
            }
        }
    }
}
