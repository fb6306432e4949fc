using Trefoil.KeyValue.Cluster;
using Trefoil.KeyValue.Relay;
using Trefoil.Primitives;

namespace Trefoil.Gateway.Keys;

/// <summary>The primary of a standalone cluster as a gateway sees it, for the relay's searches. Thread-safe.</summary>
internal sealed class PrimaryFollower : IPrimaryView
{
    /// <summary>How often the nodes are asked for the topology while a client waits for a primary.</summary>
    private static readonly TimeSpan Poll = TimeSpan.FromMilliseconds(25);

    private readonly KeyProxy _proxy;
    private volatile Task _changed = Task.CompletedTask;

    public PrimaryFollower(KeyProxy proxy)
    {
        _proxy = proxy;
        Paths = new(static () => NodeId.None, () => proxy.Seen.Topology, HealthOf, diskHangs: static () => false);
    }

    public RelayPaths Paths { get; }

    public SearchQueue Searches { get; } = new();

    public Task Changed => _changed is { IsCompleted: false } pending ? pending : _changed = PollAsync();

    public bool MustRelay => _proxy.Seen.IsStandalone;

    public TimeSpan Patience => KeyProxy.Patience;

    public string Obstacle => "a failover has not finished, or the gateway cannot reach the cluster";

    private NodeHealth HealthOf(NodeId node) =>
        new(_proxy.Seen.Dead.Contains(node) ? NodeLiveness.Dead : NodeLiveness.Alive);

    /// <summary>Asks for the topology only if a search still runs, and never waits for the answer.</summary>
    private async Task PollAsync()
    {
        await Task.Delay(Poll, _proxy.Time);
        if (Searches.IsBusy)
        {
            _ = _proxy.RefreshAsync();
        }
    }
}
