using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;
using System.Text;
using Trefoil.Cluster.Harness;

namespace Trefoil.Cluster.Security;

/// <summary>Forwards TCP and UDP from one loopback port to another, and keeps all bytes of both directions.</summary>
internal sealed class RecordingProxy : IDisposable
{
    private readonly CancellationTokenSource _stop = new();
    private readonly ConcurrentQueue<ConcurrentQueue<string>> _flows = [];
    private readonly IPEndPoint _target;

    public RecordingProxy(int target)
    {
        _target = new(IPAddress.Loopback, target);
        Run(AcceptAsync);
        Run(RelayAsync);
    }

    public int Port { get; } = Ports.Take();

    /// <summary>One character per byte, flow after flow.</summary>
    public string Recorded => string.Concat(_flows.SelectMany(flow => flow));

    public void Dispose()
    {
        _stop.Cancel();
        _stop.Dispose();
    }

    /// <summary>Ends quietly when a side closes.</summary>
    private void Run(Func<CancellationToken, Task> work) => _ = work(_stop.Token).ContinueWith(
        task => task.Exception, CancellationToken.None, TaskContinuationOptions.None, TaskScheduler.Default);

    private ConcurrentQueue<string> NewFlow()
    {
        var flow = new ConcurrentQueue<string>();
        _flows.Enqueue(flow);
        return flow;
    }

    private async Task AcceptAsync(CancellationToken stop)
    {
        using var listener = new TcpListener(IPAddress.Loopback, Port);
        listener.Start();
        while (true)
        {
            var accepted = await listener.AcceptSocketAsync(stop);
            Run(async _ =>
            {
                using var client = accepted;
                using var server = new Socket(SocketType.Stream, ProtocolType.Tcp) { NoDelay = client.NoDelay = true };
                await server.ConnectAsync(_target, stop);
                await Task.WhenAny(CopyAsync(client, server, stop), CopyAsync(server, client, stop));
            });
        }
    }

    private async Task CopyAsync(Socket from, Socket to, CancellationToken stop)
    {
        var (flow, buffer) = (NewFlow(), new byte[16 << 10]);
        while (await from.ReceiveAsync(buffer, stop) is > 0 and var count)
        {
            flow.Enqueue(Encoding.Latin1.GetString(buffer, 0, count));
            await to.SendAsync(buffer.AsMemory(0, count), stop);
        }
    }

    /// <summary>Like a NAT: each sender gets a socket, on which the target's replies come back.</summary>
    private async Task RelayAsync(CancellationToken stop)
    {
        using var front = new UdpClient(new IPEndPoint(IPAddress.Loopback, Port));
        var (flow, backs) = (NewFlow(), new Dictionary<IPEndPoint, UdpClient>());
        while (true)
        {
            var packet = await front.ReceiveAsync(stop);
            if (!backs.TryGetValue(packet.RemoteEndPoint, out var back))
            {
                backs[packet.RemoteEndPoint] = back = new(new IPEndPoint(IPAddress.Loopback, 0));
                Run(async _ =>
                {
                    using var owned = back;
                    while (true)
                    {
                        await ForwardAsync((await owned.ReceiveAsync(stop)).Buffer, front, packet.RemoteEndPoint);
                    }
                });
            }

            await ForwardAsync(packet.Buffer, back, _target);
        }

        async Task ForwardAsync(byte[] bytes, UdpClient by, IPEndPoint to)
        {
            flow.Enqueue(Encoding.Latin1.GetString(bytes));
            await by.SendAsync(bytes, to, stop);
        }
    }
}
