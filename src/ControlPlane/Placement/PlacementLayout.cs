using Trefoil.Primitives;
using Trefoil.Sharding;
using Trefoil.Sharding.Planning;

namespace Trefoil.ControlPlane.Placement;

/// <summary>A node's health as placement sees it.</summary>
internal enum NodeCondition
{
    Up,

    /// <summary>Suspected, or dead for less than <c>key_replace_after</c>.</summary>
    Down,

    /// <summary>Dead for long enough to be replaced.</summary>
    Lost,
}

/// <summary>One topology command that the controller wants, and its description for logs and dry runs.</summary>
internal sealed record PlacementStep(string Description, TopologyCommand Command)
{
    public static PlacementStep Set(string description, string key, string value) =>
        new(description, new TopologyCommand.SetSetting(default, key, value));
}

/// <summary>A topology and its nodes' health, with the shards that should end up owning the slots.</summary>
internal sealed class PlacementLayout
{
    private readonly Func<NodeId, NodeCondition> _condition;

    public PlacementLayout(Topology topology, Func<NodeId, NodeCondition> condition)
    {
        (Topology, _condition) = (topology, condition);

        // Dead nodes count until they are removed: a failure alone must not start a resharding.
        var staying = topology.Nodes.Count(node => !topology.IsDraining(node.Id));
        WantedShards = topology.IsSharded() ? Math.Max(1, staying / PlacementSettings.Copies) : 1;
        Active = [.. Ranked(topology.Shards.Where(topology.HoldsKeys))];

        var spares = topology.Nodes.Count(node =>
            IsUsable(node.Id) && (topology.IsStandby(node.Id) || !Active.Contains(topology.ShardOf(node.Id)!)));
        var empty = Ranked(topology.Shards.Where(shard => !Active.Contains(shard) && IsUsable(shard.Primary)));
        var affordable = Math.Max(Active.Count == 0 ? 1 : 0, spares / PlacementSettings.Copies);
        Targets = [.. Active.Concat(empty.Take(affordable)).Take(WantedShards)];
    }

    public Topology Topology { get; }

    public int WantedShards { get; }

    /// <summary>Shards that own or are receiving slots.</summary>
    public List<ShardRecord> Active { get; }

    /// <summary>Shards that should own slots. Any other active shard is being emptied.</summary>
    public List<ShardRecord> Targets { get; }

    /// <summary>The failure domain: the zone, or the host where no zone is set.</summary>
    public static string DomainOf(NodeRecord node) => Zones.Of(node.Zone, node.Endpoints.Host);

    public static int Overlap(NodeRecord node, IEnumerable<NodeRecord> group) =>
        Zones.Overlap(node, group.Where(other => other.Id != node.Id), DomainOf);

    public bool IsUp(NodeId node) => _condition(node) == NodeCondition.Up;

    public bool IsUsable(NodeId node) => IsUp(node) && !Topology.IsDraining(node);

    public bool HasPrimary(ShardRecord shard) => !shard.IsElecting && IsUp(shard.Primary);

    public bool IsInSync(NodeRecord node) => IsUp(node.Id) && Topology.ShardOf(node.Id)!.ReplicaSet.Contains(node.Id);

    /// <summary>The members that count towards a shard's three copies.</summary>
    public List<NodeRecord> Assigned(ShardRecord shard) =>
    [
        .. Topology.MembersOf(shard).Where(node => Stays(node) && _condition(node.Id) != NodeCondition.Lost),
    ];

    public bool IsComplete(ShardRecord shard) =>
        HasPrimary(shard) && Assigned(shard) is { Count: PlacementSettings.Copies } nodes && nodes.All(IsInSync);

    public string NameOf(NodeId node) =>
        Topology.Find(node) is { Endpoints: var at } ? new HostPort(at.Host, at.RespPort).ToString() : node.ToString();

    private bool Stays(NodeRecord node) => !Topology.IsDraining(node.Id) && !Topology.IsStandby(node.Id);

    /// <summary>Best first. Placement adds nodes and slots to the best shards, so the order is stable.</summary>
    private IEnumerable<ShardRecord> Ranked(IEnumerable<ShardRecord> shards) => shards
        .OrderByDescending(shard => Math.Min(PlacementSettings.Copies, Topology.MembersOf(shard).Count(Stays)))
        .ThenByDescending(shard => Topology.SlotCountOf(shard.Primary))
        .ThenBy(shard => Topology.Find(shard.Primary)!.MemberId);
}
