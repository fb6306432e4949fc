using System.Globalization;
using Trefoil.Client;
using Trefoil.Primitives;
using Trefoil.Sharding;
using Trefoil.Wire.Resp;

namespace Trefoil.Gateway;

/// <summary>Tracks a cluster from outside, polling its nodes in turn for topology changes and dead nodes.</summary>
/// <remarks>A node that has left reports its new cluster. It is ignored while the other nodes still reply.</remarks>
internal sealed class TopologyFollower : IAsyncDisposable
{
    private static readonly TimeSpan Round = TimeSpan.FromMilliseconds(500);
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(1);

    /// <summary>After this long without a reply from the cluster, its nodes may have founded another.</summary>
    private static readonly TimeSpan Abandoned = TimeSpan.FromMinutes(1);

    private readonly IReadOnlyList<HostPort> _seeds;
    private readonly ClusterClient _nodes;
    private readonly CancellationTokenSource _stop = new();
    private readonly TimeProvider _time;
    private readonly Lock _lock = new();
    private readonly Task _following;
    private Task _round = Task.CompletedTask; // under _lock
    private volatile SeenCluster _seen = SeenCluster.Empty;
    private volatile bool _isAnswered;
    private int _next;
    private long _heard;

    /// <summary>Starts following. <paramref name="seeds"/> are the RESP addresses of some nodes.</summary>
    public TopologyFollower(IReadOnlyList<HostPort> seeds, ClusterClientOptions options, TimeProvider time)
    {
        (_seeds, _time) = (seeds, time);
        _nodes = new ClusterClient(seeds, options with { ConnectTimeout = Patience }, time);
        _following = FollowAsync(time);
    }

    /// <summary>Raised on any thread once <see cref="Seen"/> has a new topology, or other dead nodes.</summary>
    internal event Action<SeenCluster>? Changed;

    /// <summary>The latest known state of the cluster.</summary>
    public SeenCluster Seen => _seen;

    /// <summary>A node of the cluster answered in the last round.</summary>
    internal bool IsAnswered => _isAnswered;

    /// <summary>Polls now instead of at the next round. Concurrent callers share the result.</summary>
    internal Task RefreshAsync()
    {
        lock (_lock)
        {
            return _round = _round.IsCompleted ? RoundAsync(_time) : _round;
        }
    }

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        await _following;
        await _nodes.DisposeAsync();
        _stop.Dispose();
    }

    private async Task FollowAsync(TimeProvider time)
    {
        using var timer = new PeriodicTimer(Round, time);
        try
        {
            do
            {
                await RefreshAsync();
            }
            while (await timer.WaitForNextTickAsync(_stop.Token));
        }
        catch (OperationCanceledException) when (_stop.IsCancellationRequested)
        {
            // Stopped.
        }
    }

    /// <summary>Tries nodes until one replies, so startup or a dead node does not cost a round per node.</summary>
    private async Task RoundAsync(TimeProvider time)
    {
        var known = _seen.Topology;
        var members = known.Nodes.ToLookup(node => _seen.Dead.Contains(node.Id), node => new HostPort(node.Endpoints.Host, node.Endpoints.RespPort));
        var living = members[false].ToList();
        var first = living.Count == 0 ? 0 : _next++ % living.Count;
        List<HostPort> nodes = [.. living[first..], .. living[..first], .. members[true], .. _seeds]; // the dead and the seeds are a last resort
        _nodes.CloseOthers(nodes);
        Topology? strange = null;
        foreach (var node in nodes.Distinct())
        {
            var (isThere, topology) = await AskAsync(node, time);
            if (topology is not null && known.Nodes.Count > 0 && topology.ClusterId != known.ClusterId)
            {
                strange ??= topology;
            }
            else if (isThere)
            {
                var newest = topology is null || topology.Version < known.Version ? known : topology;
                See(_seen.With(newest, await DeadAsync(node, time)));
                _heard = time.GetTimestamp();
                _isAnswered = true;
                return;
            }
        }

        _isAnswered = false;
        _seen = strange is not null && time.GetElapsedTime(_heard) >= Abandoned ? new SeenCluster(strange, []) : _seen;
    }

    private void See(SeenCluster seen)
    {
        if (!ReferenceEquals(Interlocked.Exchange(ref _seen, seen), seen))
        {
            Changed?.Invoke(seen);
        }
    }

    /// <summary>Whether the node replied, and its topology if the version differs.</summary>
    private async Task<(bool IsThere, Topology? Topology)> AskAsync(HostPort node, TimeProvider time)
    {
        var reply = await SendAsync(node, new RespCommand("TREFOIL.TOPOLOGY", _seen.Topology.Version.ToString(CultureInfo.InvariantCulture)), time);
        return (reply is { IsError: false }, reply is { IsError: false, Bytes: { } bytes } && Topology.TryDecode(bytes.Span, out var topology) ? topology : null);
    }

    /// <summary>The nodes that this node considers dead; null if it does not report them.</summary>
    private async Task<IReadOnlyCollection<NodeId>?> DeadAsync(HostPort node, TimeProvider time) =>
        await SendAsync(node, new RespCommand("CLUSTER", "NODES"), time) is { IsError: false, Text: { } text } ? DeadOf(text) : null;

    /// <summary>An id in CLUSTER NODES begins with the node's id in the topology.</summary>
    private static List<NodeId> DeadOf(string nodes) =>
    [
        .. NodeList.Read(nodes, default).Where(line => line is { IsDead: true, Id.Length: > 2 * NodeId.Size })
            .Select(line => NodeId.TryParse(line.Id.AsSpan(0, 2 * NodeId.Size), out var node) ? node : NodeId.None)
            .Where(node => !node.IsNone),
    ];

    /// <summary>The reply; null on timeout.</summary>
    private async Task<RespReply?> SendAsync(HostPort node, RespCommand command, TimeProvider time)
    {
        using var patience = new CancellationTokenSource(Patience, time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(patience.Token, _stop.Token);
        try
        {
            return await _nodes.SendToAsync(node, command, either.Token);
        }
        catch (OperationCanceledException) when (!_stop.IsCancellationRequested)
        {
            return null;
        }
    }
}
