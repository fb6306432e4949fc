using Trefoil.Primitives;
using Trefoil.Wire.Resp;

namespace Trefoil.Client;

/// <summary>Routes each command to the node that serves its key, across slot moves and node failures.</summary>
/// <remarks>Thread-safe, with one shared connection per node. MOVED corrects the slot map, and ASK is followed once. A
/// command that definitely did not run is retried with backoff until the deadline. The caller decides about one that
/// may have run.</remarks>
public sealed partial class ClusterClient(IReadOnlyList<HostPort> seeds, ClusterClientOptions options, TimeProvider time) : IAsyncDisposable
{
    private readonly ConnectionPool _pool = new(options with { IsLocal = true }, time);
    private readonly RedirectPolicy _policy =
        new(new RetrySchedule(options.FirstPause, options.LongestPause) { Deadline = options.Deadline });
    private readonly Lock _lock = new();
    private Task<bool> _refreshing = Task.FromResult(false); // under _lock
    private volatile SlotMap _map = SlotMap.Empty;
    private volatile bool _isRefused; // the nodes did not show this client the map
    private long _redirects;

    /// <summary>The last known slot map; <see cref="RefreshAsync"/> fetches it.</summary>
    internal SlotMap Map => _map;

    /// <summary>Redirects followed so far.</summary>
    internal long RedirectsFollowed => Interlocked.Read(ref _redirects);

    /// <summary>Fetches the slot map for this client, whose user may lack permission, and counts redirects.</summary>
    internal ClusterClient? Guide { get; init; }

    private ClusterClient MapReader => Guide is { _isRefused: false } ? Guide : this;

    /// <summary>Sends a command whose first argument after the name is its key.</summary>
    public Task<RespReply> SendAsync(params ReadOnlySpan<string> arguments)
    {
        var command = new RespCommand(arguments);
        return SendAsync(HashSlot.Of(command.Arguments[1].Span), command, CancellationToken.None);
    }

    /// <summary>Sends a command to the node that serves <paramref name="slot"/>.</summary>
    /// <returns>The node's reply; an error reply if the deadline passed or the redirects did not resolve.</returns>
    public async Task<RespReply> SendAsync(int slot, RespCommand command, CancellationToken cancellation) =>
        RespReply.Parse(await ForwardAsync(slot, command, cancellation));

    /// <summary>Sends a command to a specific node. Redirects are returned, not followed.</summary>
    public async Task<RespReply> SendToAsync(HostPort node, RespCommand command, CancellationToken cancellation) =>
        RespReply.Parse(await ForwardToAsync(node, command, cancellation));

    /// <summary>Fetches the slot map from the known nodes, then the seeds; false if none replies. Concurrent callers
    /// share one fetch.</summary>
    internal Task<bool> RefreshAsync(CancellationToken cancellation)
    {
        Task<bool> refreshing;
        lock (_lock)
        {
            refreshing = _refreshing = _refreshing.IsCompleted ? AskForMapAsync() : _refreshing;
        }

        return refreshing.WaitAsync(cancellation);
    }

    /// <summary>Sets a slot's owner from outside information. If it is wrong, the next MOVED corrects it.</summary>
    internal void Correct(int slot, HostPort owner)
    {
        lock (_lock)
        {
            _map = _map.OwnerOf(slot) == owner ? _map : _map.With(slot, owner);
        }
    }

    /// <summary>The shared connection to a node, if open. For posting commands without a task for each.</summary>
    internal RespConnection? OpenTo(HostPort node) => _pool.OpenTo(node);

    /// <summary>Ends shared connections whose node has not answered for <paramref name="limit"/>.</summary>
    internal void EndSilent(TimeSpan limit) => _pool.EndSilent(limit);

    /// <summary>Closes connections to all other nodes, unless a reply is pending. A client outlives many cluster
    /// members.</summary>
    internal void CloseOthers(IReadOnlyCollection<HostPort> nodes) => _pool.CloseOthers(nodes);

    /// <inheritdoc/>
    public ValueTask DisposeAsync() => _pool.DisposeAsync();

    /// <summary>The redirect in a reply from <paramref name="asked"/>; null if it is not a redirect.</summary>
    internal async ValueTask<Redirect?> RedirectOfAsync(byte[] reply, HostPort asked, CancellationToken cancellation)
    {
        var redirect = Redirect.Parse(reply, options.IsDirect ? asked with { Host = "" } : asked);
        if (!options.IsDirect || redirect is not { Target.Host: "" } hostless)
        {
            return redirect;
        }

        // If the slot has moved again in the meantime, retry on the same node.
        var nodes = await MapReader.SendToAsync(asked, new RespCommand("CLUSTER", "NODES"), cancellation);
        var host = NodeList.HostOf(nodes.Text ?? "", hostless);
        return hostless with { Target = host is null ? asked : hostless.Target with { Host = host } };
    }

    /// <summary>For scripts, which can return any address: accepts only redirects to cluster nodes.</summary>
    private async ValueTask<Redirect?> VerifiedRedirectOfAsync(
        byte[] reply, int slot, HostPort asked, CancellationToken cancellation)
    {
        if (Redirect.Parse(reply, asked with { Host = "" }) is not { } said || said.Slot != slot || said.Target == asked)
        {
            return null;
        }

        if (_map.Nodes.Contains(said.Target))
        {
            return said;
        }

        var nodes = await MapReader.SendToAsync(asked, new RespCommand("CLUSTER", "NODES"), cancellation);
        return NodeList.HostOf(nodes.Text ?? "", said) is { } host
            ? said with { Target = said.Target with { Host = host } }
            : null;
    }

    private static RespCommand ClusterSlots { get; } = new("CLUSTER", "SLOTS");

    /// <summary>Tries connected nodes first, because a dead node may cost a full timeout.</summary>
    private async Task<bool> AskForMapAsync()
    {
        if (Guide is not null && await Guide.RefreshAsync(CancellationToken.None))
        {
            lock (_lock)
            {
                _map = Guide.Map;
            }

            return true;
        }

        if (MapReader != this)
        {
            return false;
        }

        var known = _map.Nodes.Concat(seeds).Distinct().OrderBy(node => _pool.OpenTo(node) is null).ToList();
        foreach (var node in known)
        {
            using var patience = new CancellationTokenSource(options.ConnectTimeout, time);
            try
            {
                var reply = await SendToAsync(node, ClusterSlots, patience.Token);
                _isRefused |= reply.IsError && (reply.Text!.StartsWith("NO", StringComparison.Ordinal)
                    || reply.Text.Contains("WRONGPASS", StringComparison.Ordinal));
                if (SlotMap.Parse(reply, node, options.IsDirect) is { Nodes.Count: > 0 } map)
                {
                    lock (_lock)
                    {
                        (_map, _isRefused) = (map, false);
                    }

                    return true;
                }
            }
            catch (OperationCanceledException)
            {
                // Connected but unresponsive: try the next node.
            }
        }

        return false;
    }
}
