namespace Trefoil.KeyValue.Commands;

/// <summary>Where a connection's commands run.</summary>
internal enum RouteState
{
    /// <summary>Not decided: its first command is incomplete.</summary>
    New,

    /// <summary>Here, in either mode: it began with TREFOIL.LOCAL.</summary>
    Local,

    /// <summary>Here, in either mode: a server without a port, as in the simulator, dials nobody.</summary>
    Unrouted,

    /// <summary>Here, while the cluster is not standalone.</summary>
    Cluster,

    /// <summary>Nowhere yet: it waits for a primary.</summary>
    Waiting,

    /// <summary>Here, while this node is the primary of a standalone cluster.</summary>
    Direct,

    /// <summary>As <see cref="Direct"/>, and it came through another node.</summary>
    Incoming,

    /// <summary>On the primary, to which this node passes its bytes.</summary>
    Outgoing,
}

/// <summary>A connection's route. The relay overrides this one, which is that of an internal client.</summary>
internal class ConnectionRoute
{
    private volatile RouteState _state;

    public RouteState State { get => _state; protected set => _state = value; }

    /// <summary>It was promised a plain Redis server, so it must never be redirected.</summary>
    public bool IsAtPrimary => _state is RouteState.Direct or RouteState.Incoming;

    public virtual void Sent(int bytes) { }

    public virtual void Close() { }

    /// <summary>On the tick: closes a misplaced connection after its replies, or at once if it is overdue.</summary>
    public virtual void Sweep(bool isOverdue) { }
}
