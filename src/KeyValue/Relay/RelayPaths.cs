using Trefoil.KeyValue.Cluster;
using Trefoil.Primitives;
using Trefoil.Sharding;

namespace Trefoil.KeyValue.Relay;

/// <summary>Where a relay connects: the primary, or on a detour a node that finds the primary itself.</summary>
internal sealed record Hop(NodeRecord Node, bool IsDetour);

/// <summary>The paths from this node to the primary, given broken links and a hung disk. Thread-safe.</summary>
internal sealed class RelayPaths(ShardMember member, PrimaryWatch watch)
{
    /// <summary>Whether this node's disk hangs. It then cannot store a new topology, and keeps an old one.</summary>
    public Func<bool> DiskHangs { get; set; } = static () => false;

    /// <summary>Called for a node that did not accept a connection at once, so that its link is probed.</summary>
    public Action<NodeId> Doubt { get; set; } = static _ => { };

    /// <summary>The rotation index of the last detour that worked. The next search starts there.</summary>
    public uint Turn { get; set; }

    /// <summary>Null if no other node is known as the primary, or the link to it is broken.</summary>
    public Hop? Direct =>
        watch.Primary is { } primary && primary.Id != member.Cluster.Self && !IsCutOff(primary)
            ? new(primary, IsDetour: false)
            : null;

    /// <summary>The primary, if the link to it is broken.</summary>
    public NodeRecord? CutOffPrimary => watch.Primary is { } primary && IsCutOff(primary) ? primary : null;

    public bool NeedsDetour => DiskHangs() || CutOffPrimary is not null;

    /// <summary>This node is cut off from at least as many members as are on its side, itself included.</summary>
    public bool IsIsolated => member.View.Topology.Machines is var nodes && nodes.Count(IsCutOff) is > 0 and var cutOff
        && cutOff >= nodes.Count(node => !IsCutOff(node) && StateOf(node) != NodeLiveness.Dead);

    /// <summary>Waiting for a failover would not help. A primary that others suspect too will be replaced.</summary>
    public bool IsStranded => IsIsolated
        || ((DiskHangs() || (CutOffPrimary is { } primary && StateOf(primary) == NodeLiveness.Alive))
            && Detour(0) is null);

    /// <summary>Picks an intermediate node round-robin; null if none is needed, allowed or reachable.</summary>
    public Hop? Detour(uint turn)
    {
        var topology = member.View.Topology;
        if (!NeedsDetour || FeatureLevel.Of(topology) < FeatureLevel.RelayDetours)
        {
            return null;
        }

        var thirds = topology.Machines.Where(node => node.Id != member.Cluster.Self && !topology.Owns(node.Id, 0))
            .Select(node => new Hop(node, IsDetour: true)).Where(hop => !IsBroken(hop)).ToList();
        return thirds.Count == 0 ? null : thirds[(int)(turn % thirds.Count)];
    }

    /// <summary>Whether connections over a hop must close. An intermediate node closes them on failover.</summary>
    public bool IsBroken(Hop hop) => IsCutOff(hop.Node) || (hop.IsDetour
        ? StateOf(hop.Node) == NodeLiveness.Dead || member.View.Topology.IsRemoved()
        : watch.IsLost(hop.Node));

    /// <summary>Whether a replaced primary is in sync with its successor, and so will end its links itself.</summary>
    public bool IsHandingOver(Hop hop) => !hop.IsDetour && !IsCutOff(hop.Node) && member.View.Topology is var topology
        && !topology.Owns(hop.Node.Id, 0) && topology.ShardOf(hop.Node.Id)?.ReplicaSet.Contains(hop.Node.Id) == true;

    private bool IsCutOff(NodeRecord node) => member.Cluster.HealthOf(node.Id).IsCutOff;

    private NodeLiveness StateOf(NodeRecord node) => member.Cluster.HealthOf(node.Id).State;
}
