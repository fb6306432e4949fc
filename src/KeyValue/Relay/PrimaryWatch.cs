using Trefoil.KeyValue.Cluster;
using Trefoil.KeyValue.Server;
using Trefoil.Primitives;
using Trefoil.Sharding;

namespace Trefoil.KeyValue.Relay;

/// <summary>Where ordinary connections belong now, and the sweep that ends those that belong elsewhere. Thread-safe.</summary>
internal sealed class PrimaryWatch(KeyValueServer server)
{
    /// <summary>How long a connection that must end may take for the replies that it is owed.</summary>
    public static readonly TimeSpan Grace = TimeSpan.FromSeconds(5);

    /// <summary>A primary without a lease for this long may have been replaced, and cannot learn of it.</summary>
    private static readonly TimeSpan CutOffAfter = TimeSpan.FromSeconds(5);

    private static readonly TimeSpan Poll = TimeSpan.FromMilliseconds(100);

    private volatile Task _changed = Task.CompletedTask;
    private volatile bool _isCutOff;
    private (ClusterView? View, int Term, bool IsCutOff) _seen;
    private long _changedAt;
    private long? _shutAt;

    /// <summary>This node will found or join a cluster, which is standalone unless it turns out otherwise.</summary>
    public bool ExpectsStandalone { get; set; }

    public RelayPaths Paths { get; } = new(server);

    /// <summary>How long a new connection waits for a primary.</summary>
    public TimeSpan Patience { get; set; } = TimeSpan.FromSeconds(10);

    /// <summary>Ordinary connections must end at the primary.</summary>
    public bool IsStandalone => server.View is var view
        && (view.IsStandalone || (ExpectsStandalone && view.Topology.AssignedSlots == 0 && !view.Topology.IsManaged()));

    /// <summary>The primary of a standalone cluster; null if there is none, or it is dead or being replaced.</summary>
    public NodeRecord? Primary =>
        server.View is { IsStandalone: true, Topology: var topology } && topology.OwnerOf(0) is { } owner
        && topology.ShardOf(owner.Id) is not { IsElecting: true } && !IsLost(owner)
            ? owner
            : null;

    /// <summary>This node is that primary, and runs commands.</summary>
    public bool IsServing => server.Gate.MayRun && Primary?.Id == server.Cluster.Self;

    /// <summary>Completes when it is worth looking again. Read it before looking. All waiters share one timer.</summary>
    /// <remarks>A shut gate also signals every change of the topology.</remarks>
    public Task Changed => _changed is { IsCompleted: false } pending
        ? pending
        : _changed = Task.WhenAny(server.Gate.Changed, Task.Delay(Poll, server.Time));

    /// <summary>Why there is no <see cref="Primary"/>, or why this node neither serves as it nor reaches it.</summary>
    public string Obstacle => server.View.Topology switch
    {
        var topology when topology.IsRemoved() => "this node was removed from its cluster",
        { AssignedSlots: 0 } => "the cluster has not formed yet",
        _ when !server.Cluster.HasMajority || Paths.IsIsolated => "this node cannot reach a majority of the cluster",
        _ when Paths.CutOffPrimary is { Endpoints: var at } =>
            $"this node cannot reach the primary at {new HostPort(at.Host, at.RespPort)}",
        _ when Paths.DiskHangs() => "this node's disk hangs",
        _ => "a failover has not finished",
    };

    /// <summary>Whether this node is still the primary that it was in that term of its gate.</summary>
    public bool StillServes(int term) => server.View is { IsStandalone: true } view && view.Owns(0)
        && server.Gate.Term == term && (!_isCutOff || server.Gate.MayRun);

    /// <summary>Whether another node has taken the place of this primary, or it is given up.</summary>
    public bool IsLost(NodeRecord primary) => server.View.Topology is var topology
        && (topology.OwnerOf(0)?.Id != primary.Id || topology.IsRemoved()
            || (primary.Id != server.Cluster.Self && server.Cluster.HealthOf(primary.Id).State == NodeLiveness.Dead));

    public int Count(RouteState state) => server.Clients.All.Count(client => client.Route.State == state);

    /// <summary>Sweeps after each change until its grace is over, which also finds connections that raced with it.</summary>
    public void Tick()
    {
        var (time, now) = (server.Time, server.Time.GetTimestamp());
        _shutAt = server.Gate.MayRun ? null : _shutAt ?? now;

        // No lease will come back soon, and without one no reply can leave: such connections get no grace.
        var isHopeless = _shutAt is not null && (Paths.DiskHangs() || (IsStandalone && Paths.IsIsolated));
        _isCutOff = isHopeless || (_shutAt is { } shutAt && time.GetElapsedTime(shutAt, now) > CutOffAfter);
        var seen = (server.View, server.Gate.Term, _isCutOff);
        if (seen != _seen)
        {
            (_seen, _changedAt) = (seen, now);
        }

        if (_changedAt != 0)
        {
            var isLast = time.GetElapsedTime(_changedAt, now) > Grace;
            foreach (var client in server.Clients.All)
            {
                client.Route.Sweep(isOverdue: isLast || (isHopeless && client.Route.IsAtPrimary));
            }

            _changedAt = isLast ? 0 : _changedAt;
        }
    }
}
