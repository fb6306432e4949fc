using Trefoil.Http;
using Trefoil.Primitives;
using Trefoil.Sharding.Routing;

namespace Trefoil.TimeSeries.Service;

/// <summary>What writes and changes of points need to know of the node that takes them. Any thread.</summary>
internal interface IPointHost
{
    /// <summary>The current shards, whose states may forbid a deletion.</summary>
    ShardRouter Shards { get; }

    /// <summary>Completes when requests need not wait for the cluster to agree on the owners of its shards.</summary>
    Task Serving { get; }

    /// <summary>Closed by the cluster's role alone, because a restore writes as clients do.</summary>
    RoleGate Role { get; }

    WorkingMemory Memory { get; }

    /// <summary>Whether the node waits for a peer to confirm its clock.</summary>
    bool IsClockDoubted { get; }

    /// <summary>Why a write that needs another node anyway is refused meanwhile; null if it is not.</summary>
    string? QuorumClockRefusal { get; }

    /// <summary>The latest Unix time by which points may expire.</summary>
    long RetentionMs { get; }

    /// <summary>Why the clock refuses a write or change now; null if it does not. Call it before each.</summary>
    string? ClockRefusal();

    /// <summary>Has shards defined if the node is alone and has none yet. <see cref="Serving"/> then waits.</summary>
    void NeedShards();

    /// <summary>The failure detector's verdict on a node.</summary>
    bool IsUp(NodeId node);

    /// <summary>Whether a node's disk is too full for new points.</summary>
    bool LacksRoom(NodeId node);
}
