using Trefoil.KeyValue.Cluster;
using Trefoil.KeyValue.Commands;
using Trefoil.Primitives;
using Trefoil.Security;
using Trefoil.Sharding;

namespace Trefoil.KeyValue.Relay;

/// <summary>
/// Tracks where ordinary connections belong, and moves or closes those routed elsewhere. Thread-safe.
/// </summary>
internal sealed class PrimaryWatch
{
    /// <summary>How long a connection that must close may wait for its pending replies.</summary>
    public static readonly TimeSpan Grace = TimeSpan.FromSeconds(5);

    /// <summary>A primary without a lease for this long may have been replaced without knowing it.</summary>
    private static readonly TimeSpan CutOffAfter = TimeSpan.FromSeconds(5);

    private static readonly TimeSpan Poll = TimeSpan.FromMilliseconds(100);

    private readonly ShardMember _member;
    private readonly ClientRegistry _clients;
    private readonly ServerStatistics _statistics;
    private readonly AccessControl _access;
    private volatile Task _changed = Task.CompletedTask;
    private volatile bool _isCutOff;
    private (ClusterView? View, int Term, bool IsCutOff) _seen;
    private long _changedAt;
    private long? _shutAt;

    public PrimaryWatch(
        ShardMember member, ClientRegistry clients, ServerStatistics statistics, AccessControl access) =>
        (_member, _clients, _statistics, _access, Paths) = (member, clients, statistics, access, new(member, this));

    /// <summary>This node will found or join a cluster, which is assumed to be standalone until known.</summary>
    public bool ExpectsStandalone { get; set; }

    public RelayPaths Paths { get; }

    /// <summary>False for a server without a listener, as in the simulator, which relays nothing.</summary>
    public bool HasPort { get; set; }

    /// <summary>The port whose clients stay on this node while it is a replica; 0 if there is none.</summary>
    public int DataPort { get; set; }

    /// <summary>How long a new connection waits for a primary.</summary>
    public TimeSpan Patience { get; set; } = TimeSpan.FromSeconds(10);

    /// <summary>Whether ordinary connections must be served by the primary.</summary>
    public bool IsStandalone => _member.View is var view
        && (view.IsStandalone || (ExpectsStandalone && view.Topology.AssignedSlots == 0 && !view.Topology.IsManaged()));

    /// <summary>The primary of a standalone cluster; null if there is none, or it is dead or being replaced.</summary>
    public NodeRecord? Primary =>
        _member.View is { IsStandalone: true, Topology: var topology } && topology.OwnerOf(0) is { } owner
        && topology.ShardOf(owner.Id) is not { IsElecting: true } && !IsLost(owner)
            ? owner
            : null;

    /// <summary>This node is that primary, and runs commands.</summary>
    public bool IsServing => _member.Gate.MayRun && Primary?.Id == _member.Cluster.Self;

    /// <summary>Signals when to check again. Read it before checking. All waiters share one timer.</summary>
    /// <remarks>A closed gate also signals every topology change.</remarks>
    public Task Changed => _changed is { IsCompleted: false } pending
        ? pending
        : _changed = Task.WhenAny(_member.Gate.Changed, Task.Delay(Poll, _member.Time));

    /// <summary>Why there is no <see cref="Primary"/>, or why this node neither serves as it nor reaches it.</summary>
    public string Obstacle => _member.View.Topology switch
    {
        var topology when topology.IsRemoved() => "this node was removed from its cluster",
        { AssignedSlots: 0 } => "the cluster has not formed yet",
        _ when !_member.Cluster.HasMajority || Paths.IsIsolated => "this node cannot reach a majority of the cluster",
        _ when Paths.CutOffPrimary is { Endpoints: var at } =>
            $"this node cannot reach the primary at {new HostPort(at.Host, at.RespPort)}",
        _ when Paths.DiskHangs() => "this node's disk hangs",
        _ => "a failover has not finished",
    };

    /// <summary>Whether this node is still the primary, in the same term of its gate.</summary>
    public bool StillServes(int term) => _member.View is { IsStandalone: true } view && view.Owns(0)
        && _member.Gate.Term == term && (!_isCutOff || _member.Gate.MayRun);

    /// <summary>Whether this primary was replaced or is dead, or this node was removed.</summary>
    public bool IsLost(NodeRecord primary) => _member.View.Topology is var topology
        && (topology.OwnerOf(0)?.Id != primary.Id || topology.IsRemoved()
            || (primary.Id != _member.Cluster.Self && _member.Cluster.HealthOf(primary.Id).State == NodeLiveness.Dead));

    /// <summary>Whether a connection that has lost its primary may wait here for the next one.</summary>
    public bool KeepsConnections => _member.View is { IsStandalone: true } view
        && view.Supports(FeatureLevel.KeptConnections) && !view.Topology.IsRemoved()
        && !(_isCutOff && view.Owns(0));

    public PrimarySearch Search(
        string client, string dialed, bool isForNode, CancellationToken closed, KeepRequest? keep = null) =>
        new(_member, _statistics, this, _access, client, dialed, closed) { IsForNode = isForNode, Keep = keep };

    /// <summary>Before a former primary stops: waits briefly until the relays have taken their clients back.</summary>
    public async ValueTask AwaitRelaysAsync()
    {
        var began = _member.Time.GetTimestamp();
        while (KeepsConnections && !_member.View.Owns(0) && Count(RouteState.Incoming) > 0
            && _member.Time.GetElapsedTime(began) < 10 * Poll)
        {
            await Task.Delay(Poll / 10, _member.Time);
        }
    }

    public int Count(RouteState state) => _clients.All.Count(client => client.Route.State == state);

    /// <summary>Sweeps throughout each change's grace period, to catch connections that raced with it.</summary>
    public void Tick()
    {
        var (time, now) = (_member.Time, _member.Time.GetTimestamp());
        _shutAt = _member.Gate.MayRun || !_member.View.Owns(0) ? null : _shutAt ?? now;

        // No lease will return soon, and no reply can be sent without one, so these connections get no grace period.
        var isHopeless = _shutAt is not null && (Paths.DiskHangs() || (IsStandalone && Paths.IsIsolated));
        _isCutOff = isHopeless || (_shutAt is { } shutAt && time.GetElapsedTime(shutAt, now) > CutOffAfter);
        var seen = (_member.View, _member.Gate.Term, _isCutOff);
        if (seen != _seen)
        {
            (_seen, _changedAt) = (seen, now);
        }

        if (_changedAt != 0)
        {
            var isLast = time.GetElapsedTime(_changedAt, now) > Grace;
            foreach (var client in _clients.All)
            {
                client.Route.Sweep(isOverdue: isLast || (isHopeless && client.Route.IsAtPrimary));
            }

            _changedAt = isLast ? 0 : _changedAt;
        }
    }
}
