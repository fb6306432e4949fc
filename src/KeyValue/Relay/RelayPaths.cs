using Trefoil.KeyValue.Cluster;
using Trefoil.Primitives;
using Trefoil.Sharding;

namespace Trefoil.KeyValue.Relay;

/// <summary>Where a relay connects: the primary, or on a detour a node that finds the primary itself.</summary>
internal sealed record Hop(NodeRecord Node, bool IsDetour);

/// <summary>The paths from this node to the primary, given broken links and a hung disk. Thread-safe.</summary>
internal sealed class RelayPaths(
    Func<NodeId> self, Func<Topology> current, Func<NodeId, NodeHealth> healthOf, Func<bool> diskHangs)
{
    /// <summary>Whether this node's disk hangs. It then cannot store a new topology, and keeps an old one.</summary>
    public bool DiskHangs => diskHangs();

    /// <summary>Called for a node that did not accept a connection at once, so that its link is probed.</summary>
    public Action<NodeId> Doubt { get; set; } = static _ => { };

    /// <summary>The rotation index of the last detour that worked. The next search starts there.</summary>
    public uint Turn { get; set; }

    /// <summary>The primary of a standalone cluster; null if there is none, or it is dead or being replaced.</summary>
    public NodeRecord? Primary
    {
        get
        {
            var topology = current();
            if (!topology.IsStandalone() || topology.OwnerOf(0) is not { } owner)
            {
                return null;
            }

            var isBeingReplaced = topology.ShardOf(owner.Id) is { IsElecting: true };
            return isBeingReplaced || IsLost(owner) ? null : owner;
        }
    }

    /// <summary>Null if no other node is known as the primary, or the link to it is broken.</summary>
    public Hop? Direct =>
        Primary is { } primary && primary.Id != self() && !IsCutOff(primary) ? new(primary, IsDetour: false) : null;

    /// <summary>The primary, if the link to it is broken.</summary>
    public NodeRecord? CutOffPrimary => Primary is { } primary && IsCutOff(primary) ? primary : null;

    public bool NeedsDetour => DiskHangs || CutOffPrimary is not null;

    /// <summary>This node is cut off from at least as many members as are on its side, itself included.</summary>
    public bool IsIsolated
    {
        get
        {
            var nodes = current().Machines;
            var cutOff = nodes.Count(IsCutOff);
            return cutOff > 0 && cutOff >= nodes.Count(node => !IsCutOff(node) && !IsDead(node.Id));
        }
    }

    /// <summary>Waiting for a failover would not help. A primary that others suspect too will be replaced.</summary>
    public bool IsStranded
    {
        get
        {
            var lacksDirectPath = DiskHangs || (CutOffPrimary is { } primary && IsAlive(primary));
            return IsIsolated || (lacksDirectPath && Detour(0) is null);
        }
    }

    /// <summary>Picks an intermediate node round-robin; null if none is needed, allowed or reachable.</summary>
    public Hop? Detour(uint turn)
    {
        var topology = current();
        if (!NeedsDetour)
        {
            return null;
        }

        var thirds = topology.Machines.Where(node => node.Id != self() && !topology.Owns(node.Id, 0))
            .Select(node => new Hop(node, IsDetour: true)).Where(hop => !IsBroken(hop)).ToList();
        return thirds.Count == 0 ? null : thirds[(int)(turn % thirds.Count)];
    }

    /// <summary>Whether connections over a hop must close. An intermediate node closes them on failover.</summary>
    public bool IsBroken(Hop hop)
    {
        var isGone = hop.IsDetour ? IsDead(hop.Node.Id) || current().IsRemoved() : IsLost(hop.Node);
        return isGone || IsCutOff(hop.Node);
    }

    /// <summary>Whether a replaced primary is in sync with its successor, and so will end its links itself.</summary>
    public bool IsHandingOver(Hop hop)
    {
        var (topology, id) = (current(), hop.Node.Id);
        var isInSyncReplica = !topology.Owns(id, 0) && topology.ShardOf(id)?.ReplicaSet.Contains(id) == true;
        return isInSyncReplica && !hop.IsDetour && !IsCutOff(hop.Node);
    }

    public bool IsAlive(NodeRecord node) => healthOf(node.Id).State == NodeLiveness.Alive;

    public bool IsDead(NodeId node) => healthOf(node).State == NodeLiveness.Dead;

    /// <summary>Whether this primary was replaced or is dead, or this node was removed.</summary>
    private bool IsLost(NodeRecord primary)
    {
        var topology = current();
        var wasReplaced = topology.OwnerOf(0)?.Id != primary.Id;
        return wasReplaced || topology.IsRemoved() || (primary.Id != self() && IsDead(primary.Id));
    }

    private bool IsCutOff(NodeRecord node) => healthOf(node.Id).IsCutOff;
}
