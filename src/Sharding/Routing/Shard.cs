using Trefoil.Primitives;

namespace Trefoil.Sharding.Routing;

/// <summary>What may be done with a shard now.</summary>
internal enum ShardState
{
    /// <summary>Everything.</summary>
    Active,

    /// <summary>Everything, while further nodes get what it has.</summary>
    Rebalancing,

    /// <summary>Writes are refused, to be tried again.</summary>
    ReadOnly,

    /// <summary>Reads and writes are refused, to be tried again.</summary>
    Offline,
}

/// <summary>A part of all points, and who keeps it.</summary>
/// <param name="Id">Its number.</param>
/// <param name="Primary">Who is asked first, and repairs; it decides nothing that the others do not. None when all owners have left the cluster.</param>
/// <param name="Address">Where the primary takes line protocol.</param>
/// <param name="Replicas">Who else has all of it.</param>
/// <param name="State">What may be done with it.</param>
internal sealed record Shard(int Id, NodeId Primary, HostPort Address, IReadOnlyList<NodeId> Replicas, ShardState State)
{
    /// <summary>The primary and the replicas: n of every quorum.</summary>
    public IReadOnlyList<NodeId> Owners { get; } = Primary.IsNone ? [] : [Primary, .. Replicas];

    /// <summary>Rises with each change of the owners: whoever says that a joining node has caught up names the one that it saw. 0 in a cluster file.</summary>
    public ulong Generation { get; init; }

    /// <summary>Nodes that get what is written from now on and catch up with the rest: they answer no reads and count for no quorum.</summary>
    public IReadOnlyList<NodeId> Joining { get; init; } = [];

    /// <summary>Whether points may be written to it.</summary>
    public bool TakesWrites => State is ShardState.Active or ShardState.Rebalancing;

    /// <summary>Whether it may be read.</summary>
    public bool TakesReads => State is not ShardState.Offline;
}
