namespace Trefoil.KeyValue.Commands;

/// <summary>Where a connection's commands run.</summary>
internal enum RouteState
{
    /// <summary>Undecided, because the first command is incomplete.</summary>
    New,

    /// <summary>On this node, in either mode, because the client began with TREFOIL.LOCAL.</summary>
    Local,

    /// <summary>On this node, in either mode: a server without a port never relays.</summary>
    Unrouted,

    /// <summary>On this node, while the cluster is not standalone.</summary>
    Cluster,

    /// <summary>
    /// On this node while it is a replica, because the client came to the port that Sentinel names for it.
    /// </summary>
    Replica,

    /// <summary>Nowhere yet: the connection is waiting for a primary.</summary>
    Waiting,

    /// <summary>On this node, while it is the primary of a standalone cluster.</summary>
    Direct,

    /// <summary>Like <see cref="Direct"/>, but relayed by another node.</summary>
    Incoming,

    /// <summary>On the primary, to which this node relays the connection's bytes.</summary>
    Outgoing,
}

/// <summary>A connection's route. This base class serves internal clients; the relay overrides it.</summary>
internal class ConnectionRoute
{
    private volatile RouteState _state;

    public RouteState State { get => _state; protected set => _state = value; }

    /// <summary>The client expects a standalone Redis server, so it must never be redirected.</summary>
    public bool IsAtPrimary => _state is RouteState.Direct or RouteState.Incoming;

    /// <summary>The client is relayed from the port that Sentinel names for another node.</summary>
    public bool IsFromDataPort { get; protected set; }

    /// <summary>The relay at the other end is due to hear how far the log has come. Any thread may set it.</summary>
    public bool HasNews { get => Volatile.Read(ref field); set => Volatile.Write(ref field, value); }

    /// <summary>On the connection's flow, between replies. True if it has added to the output.</summary>
    public virtual bool WriteNews() => HasNews = false;

    /// <summary>Refuses the connection unless it soon opens as peers and <c>trefoil cluster</c> do.</summary>
    public virtual void ReserveForOperators(Action refused) { }

    public virtual void Sent(int bytes) { }

    public virtual void Close() { }

    /// <summary>Called each tick. Moves or closes a misrouted connection, at once if it is overdue.</summary>
    public virtual void Sweep(bool isOverdue) { }
}
