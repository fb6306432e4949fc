using System.Net;
using Trefoil.KeyValue.Cluster;
using Trefoil.KeyValue.Commands;
using Trefoil.Primitives;
using Trefoil.Sharding;

namespace Trefoil.KeyValue.Relay;

/// <summary>
/// Tracks where ordinary connections belong, and moves or closes those routed elsewhere. Thread-safe.
/// </summary>
internal sealed class PrimaryWatch(
    ShardMember member, IClusterSource cluster, ServingGate gate, ClientRegistry clients, TimeProvider time) : IPrimaryView
{
    /// <summary>How long a connection that must close may wait for its pending replies.</summary>
    public static readonly TimeSpan Grace = TimeSpan.FromSeconds(5);

    private const int TicksPerRefresh = 5;

    /// <summary>A relayed connection's turn comes once in so many refreshes, and sooner when a replica has joined.</summary>
    private const int Turns = 20, HurriedTurns = 2;

    /// <summary>A primary without a lease for this long may have been replaced without knowing it.</summary>
    private static readonly TimeSpan CutOffAfter = TimeSpan.FromSeconds(5);

    private static readonly TimeSpan Poll = TimeSpan.FromMilliseconds(100);

    private volatile Task _changed = Task.CompletedTask;
    private volatile bool _isCutOff;
    private (ClusterView? View, int Term, bool IsCutOff) _seen;
    private long _changedAt;
    private long? _shutAt;
    private Audience _audience;
    private int _hurriedLeft;
    private long _ticks;

    /// <summary>This node will found or join a cluster, which is assumed to be standalone until known.</summary>
    public bool ExpectsStandalone { get; set; }

    public RelayPaths Paths { get; } =
        new(() => cluster.Self, () => member.View.Topology, cluster.HealthOf, () => member.DiskHangs);

    public SearchQueue Searches { get; } = new();

    public NodeId Self => cluster.Self;

    public ClusterView View => member.View;

    /// <summary>Whether the shard's last election was planned.</summary>
    public bool WasHandedOver => member.WasHandedOver;

    /// <summary>False for a server without a listener, which relays nothing.</summary>
    public bool HasPort { get; set; }

    /// <summary>The port whose clients stay on this node while it is a replica; 0 if there is none.</summary>
    public int DataPort { get; set; }

    /// <summary>How long a new connection waits for a primary.</summary>
    public TimeSpan Patience { get; set; } = TimeSpan.FromSeconds(10);

    /// <summary>Whether ordinary connections must be served by the primary.</summary>
    public bool IsStandalone => View is var view
        && (view.IsStandalone || (ExpectsStandalone && view.Topology.AssignedSlots == 0 && !view.Topology.IsManaged()));

    /// <summary>This node is the primary of a standalone cluster, and runs commands.</summary>
    public bool IsServing => gate.MayRun && Paths.Primary?.Id == cluster.Self;

    public bool MustRelay => IsStandalone && !IsServing;

    /// <summary>Signals when to check again. Read it before checking. All waiters share one timer.</summary>
    /// <remarks>A closed gate also signals every topology change.</remarks>
    public Task Changed => _changed is { IsCompleted: false } pending
        ? pending
        : _changed = Task.WhenAny(gate.Changed, Task.Delay(Poll, time));

    /// <summary>Why there is no primary, or why this node neither serves as it nor reaches it.</summary>
    public string Obstacle => View.Topology switch
    {
        var topology when topology.IsRemoved() => "this node was removed from its cluster",
        { AssignedSlots: 0 } => "the cluster has not formed yet",
        _ when !cluster.HasMajority || Paths.IsIsolated => "this node cannot reach a majority of the cluster",
        _ when Paths.CutOffPrimary is { Endpoints: var at } =>
            $"this node cannot reach the primary at {new HostPort(at.Host, at.RespPort)}",
        _ when Paths.DiskHangs => "this node's disk hangs",
        _ when member.Replication.Status is { LacksCopies: true } => $"it lacks a second copy. {Refusals.MissingNode}",
        _ => "a failover has not finished",
    };

    /// <summary>Whether Sentinel names a node by the port of this address.</summary>
    public bool IsDataPort(string address)
    {
        var topology = View.Topology;
        var ports = topology.Machines.Select(node => NodeSettings.NumberOf(topology, NodeSettings.DataPort, node.Id));
        return IPEndPoint.TryParse(address, out var dialed) && dialed.Port > 0 && ports.Contains(dialed.Port);
    }

    /// <summary>Whether this node is still the primary, in the same term of its gate.</summary>
    public bool StillServes(int term)
    {
        var view = View;
        var mayBeReplaced = _isCutOff && !gate.MayRun;
        return view.IsStandalone && view.Owns(0) && gate.Term == term && !mayBeReplaced;
    }

    /// <summary>Whether a connection that has lost its primary may wait here for the next one.</summary>
    public bool KeepsConnections
    {
        get
        {
            var view = View;
            var hearsOfSuccessor = !view.Topology.IsRemoved() && !(_isCutOff && view.Owns(0));
            return view.IsStandalone && hearsOfSuccessor;
        }
    }

    /// <summary>On the serving primary, for a connection that arrives in this term of the gate.</summary>
    public Arrival.Terms TermsFor(int term, bool isRelayed)
    {
        var keepsRecords = View.Topology.ShardOf(Self) is { Mode: not ReplicationMode.Asynchronous };
        return new(term, gate.Epoch, WritesReceipts: member.HasHeirs && keepsRecords, member.LossyEpoch, isRelayed);
    }

    /// <summary>Before a former primary stops: waits briefly until the relays have taken their clients back.</summary>
    public async ValueTask AwaitRelaysAsync()
    {
        var began = time.GetTimestamp();
        while (KeepsConnections && !View.Owns(0) && Count(RouteState.Incoming) > 0
            && time.GetElapsedTime(began) < 10 * Poll)
        {
            await Task.Delay(Poll / 10, time);
        }
    }

    public int Count(RouteState state) => clients.All.Count(client => client.Route.State == state);

    /// <summary>Sweeps throughout each change's grace period, to catch connections that raced with it.</summary>
    public void Tick()
    {
        var now = time.GetTimestamp();
        var isShutPrimary = !gate.MayRun && View.Owns(0);
        _shutAt = isShutPrimary ? _shutAt ?? now : null;

        // No lease will return soon, and no reply can be sent without one, so these connections get no grace period.
        var isHopeless = _shutAt is not null && (Paths.DiskHangs || (IsStandalone && Paths.IsIsolated));
        _isCutOff = isHopeless || (_shutAt is { } shutAt && time.GetElapsedTime(shutAt, now) > CutOffAfter);
        var seen = (View, gate.Term, _isCutOff);
        if (seen != _seen)
        {
            (_seen, _changedAt) = (seen, now);
        }

        if (_changedAt != 0)
        {
            var isLast = time.GetElapsedTime(_changedAt, now) > Grace;
            foreach (var client in clients.All)
            {
                client.Route.Sweep(isOverdue: isLast || (isHopeless && client.Route.IsAtPrimary));
            }

            _changedAt = isLast ? 0 : _changedAt;
        }

        if (++_ticks % TicksPerRefresh == 0 && member.HasHeirs && IsServing)
        {
            RefreshRelays();
        }
    }

    /// <summary>A quiet link's LSN would fall behind what the replicas remember, and its next command be in doubt.</summary>
    private void RefreshRelays()
    {
        if (member.Audience is var audience && audience != _audience)
        {
            (_audience, _hurriedLeft) = (audience, HurriedTurns);
        }

        var turns = _hurriedLeft > 0 ? HurriedTurns : Turns;
        var turn = _ticks / TicksPerRefresh % turns;
        _hurriedLeft = Math.Max(0, _hurriedLeft - 1);
        foreach (var client in clients.All)
        {
            if (client.Id % turns == turn && client.Journal?.Lsn < member.Store.ReleasedLsn)
            {
                client.Route.HasNews = true;
                client.Wake();
            }
        }
    }
}
