using System.Collections.Concurrent;
using System.Net.Sockets;
using Trefoil.Primitives;
using Trefoil.Sharding.Routing;

namespace Trefoil.Node.Static;

/// <summary>Probes the other nodes of a static cluster, which has no failure detector. Only readiness uses it.</summary>
internal sealed class StaticPeers : IAsyncDisposable
{
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(3);

    private readonly ConcurrentDictionary<NodeId, bool> _isUp = [];
    private readonly CancellationTokenSource _stop = new();
    private readonly Task _running;

    public StaticPeers(ShardRouter router, TimeProvider time)
    {
        Router = router;
        _running = Task.WhenAll(
            router.Nodes.Where(node => node.Id != router.Self).Select(node => Task.Run(() => WatchAsync(node, time))));
    }

    public ShardRouter Router { get; }

    public bool IsUp(NodeId node) => node == Router.Self || _isUp.GetValueOrDefault(node);

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        await _running.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _stop.Dispose();
    }

    private async Task WatchAsync(ShardNode node, TimeProvider time)
    {
        using var timer = new PeriodicTimer(Interval, time);
        do
        {
            _isUp[node.Id] = await AcceptsAsync(node.Rpc, time);
        }
        while (await timer.WaitForNextTickAsync(_stop.Token));
    }

    private async Task<bool> AcceptsAsync(HostPort peer, TimeProvider time)
    {
        using var deadline = new CancellationTokenSource(Timeout, time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(deadline.Token, _stop.Token);
        try
        {
            using var socket = new Socket(SocketType.Stream, ProtocolType.Tcp);
            await socket.ConnectAsync(peer.Host, peer.Port, either.Token);
            return true;
        }
        catch (Exception error) when (error is SocketException or OperationCanceledException)
        {
            return false;
        }
    }
}
