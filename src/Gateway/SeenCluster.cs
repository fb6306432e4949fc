using Trefoil.Primitives;
using Trefoil.Sharding;

namespace Trefoil.Gateway;

/// <summary>The cluster as a gateway goes by it. Immutable: the same object while nothing has changed.</summary>
/// <param name="Topology">What was agreed on; empty until a node has answered.</param>
/// <param name="Dead">Members that the others think dead: they are asked when nobody else is left.</param>
internal sealed record SeenCluster(Topology Topology, IReadOnlyCollection<NodeId> Dead)
{
    /// <summary>Nothing is known yet.</summary>
    public static SeenCluster Empty { get; } = new(Topology.Empty, []);

    /// <summary>One primary holds all keys, and clients are passed to it.</summary>
    internal bool IsStandalone => Topology.IsStandalone();

    /// <summary>The RESP addresses of the members that are not thought dead.</summary>
    internal List<HostPort> LiveNodes =>
    [
        .. Topology.Machines.Where(node => !Dead.Contains(node.Id))
            .Select(node => new HostPort(node.Endpoints.Host, node.Endpoints.RespPort)).Distinct(),
    ];

    /// <summary>Whether a slot no longer has the owner that it had.</summary>
    internal bool HasMovedSlotsOf(SeenCluster before) => !ReferenceEquals(before.Topology, Topology)
        && Enumerable.Range(0, HashSlot.Count)
            .Any(slot => before.Topology.OwnerOf(slot) is { } owner && !Topology.Owns(owner.Id, slot));

    /// <summary>This with another topology, and with the dead as a node tells of them.</summary>
    /// <remarks>Who thinks half of the members dead, or more, is cut off itself: what was known before is better.</remarks>
    public SeenCluster With(Topology topology, IReadOnlyCollection<NodeId>? dead)
    {
        var believed = dead is not null && dead.Count * 2 < topology.Nodes.Count ? dead : Dead;
        return ReferenceEquals(topology, Topology) && believed.Order().SequenceEqual(Dead.Order()) ? this : new SeenCluster(topology, believed);
    }
}
