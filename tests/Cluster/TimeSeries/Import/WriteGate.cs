using System.Net;
using System.Net.Sockets;

namespace Trefoil.Cluster.TimeSeries.Import;

/// <summary>Relays connections to a port, and stalls in mid-request so that a kill cannot come too late.</summary>
internal sealed class WriteGate : IAsyncDisposable
{
    private readonly TcpListener _listener = new(IPAddress.Loopback, 0);
    private readonly Task _accepting;
    private TaskCompletionSource _held = new();
    private long _left;

    public WriteGate(int port)
    {
        _listener.Start();
        _accepting = AcceptAsync(port);
    }

    public string Url => $"http://{_listener.LocalEndpoint}";

    /// <summary>Ends when clients have sent so much more. That connection then passes nothing further.</summary>
    public Task HoldAfter(long bytes)
    {
        _held = new(TaskCreationOptions.RunContinuationsAsynchronously);
        Interlocked.Exchange(ref _left, bytes);
        return _held.Task;
    }

    public async ValueTask DisposeAsync()
    {
        _listener.Dispose();
        await _accepting.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    private async Task AcceptAsync(int port)
    {
        while (true)
        {
            _ = RelayAsync(await _listener.AcceptTcpClientAsync(), port);
        }
    }

    private async Task RelayAsync(TcpClient accepted, int port)
    {
        using var client = accepted;
        using var node = new TcpClient { NoDelay = true };
        client.NoDelay = true;
        await node.ConnectAsync(IPAddress.Loopback, port);
        var (near, far) = (client.GetStream(), node.GetStream());
        await Task.WhenAny(far.CopyToAsync(near), PassAsync(near, far));
    }

    private async Task PassAsync(Stream from, Stream to)
    {
        var buffer = new byte[64 << 10];
        for (int count; (count = await from.ReadAsync(buffer)) > 0;)
        {
            if (Interlocked.Add(ref _left, -count) < 0)
            {
                _held.TrySetResult();
                await from.CopyToAsync(Stream.Null);
                return;
            }

            await to.WriteAsync(buffer.AsMemory(0, count));
        }
    }
}
