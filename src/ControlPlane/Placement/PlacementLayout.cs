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
    /// <summary>The slots that get another primary through this step.</summary>
    public IReadOnlyList<SlotRange> Slots { get; init; } = [];

    public static PlacementStep Set(string description, string key, string value) =>
        new(description, new TopologyCommand.SetSetting(default, key, value));
}

/// <summary>A topology and its nodes' health, with the shards that should end up owning the slots.</summary>
internal sealed class PlacementLayout
{
    private readonly Func<NodeId, NodeCondition> _condition;

    /// <summary>The most copies that a machine should hold, however many members it has.</summary>
    private readonly int _share;

    // These are looked up, never walked.
    private readonly ILookup<NodeId, NodeRecord> _members;
    private readonly ILookup<NodeId, NodeRecord> _assigned;
    private readonly HashSet<NodeId> _active;
    private readonly HashSet<NodeId> _targets;
    private readonly ILookup<NodeId, NodeRecord> _copies;

    public PlacementLayout(Topology topology, Func<NodeId, NodeCondition> condition)
    {
        (Topology, _condition, IsByMachine) = (topology, condition, topology.PlacesByMachine());
        _members = topology.Nodes.ToLookup(node => node.ShardId);
        _assigned = topology.Nodes.Where(node => Stays(node) && !IsLost(node.Id)).ToLookup(node => node.ShardId);
        var staying = Math.Max(1, topology.StayingMachines());
        Copies = IsByMachine ? Math.Min(staying, PlacementSettings.Copies) : PlacementSettings.Copies;
        WantedShards = IsByMachine
            ? Math.Min(topology.FixedShards() ?? staying, topology.MostShards())
            : topology.IsSharded() ? Math.Max(1, staying / Copies) : 1;
        Active = [.. Ranked(topology.Shards.Where(topology.HoldsKeys))];
        _active = [.. Active.Select(shard => shard.Id)];

        var affordable = IsByMachine
            ? (topology.Nodes.Count(node => !topology.IsDraining(node.Id) && !IsLost(node.Id)) / Copies) - Active.Count
            : topology.Nodes.Count(node =>
                IsUsable(node.Id) && (topology.IsStandby(node.Id) || !_active.Contains(node.ShardId))) / Copies;
        var count = Math.Min(WantedShards, Active.Count + Math.Max(Active.Count == 0 ? 1 : 0, affordable));
        Targets = [.. Active.Concat(EmptyShards()).Take(count)];
        LacksEmptyPrimary = Targets.Count < count;
        _targets = [.. Targets.Select(shard => shard.Id)];
        _copies = Targets.SelectMany(Assigned).ToLookup(node => node.MachineId);
        _share = NeedsEqualCopies() ? Copies : int.MaxValue;
    }

    public Topology Topology { get; }

    /// <summary>See <see cref="KeyMembers.PlacesByMachine"/>.</summary>
    public bool IsByMachine { get; }

    /// <summary>How many members make a shard complete.</summary>
    public int Copies { get; }

    public int WantedShards { get; }

    /// <summary>Shards that own or are receiving slots.</summary>
    public List<ShardRecord> Active { get; }

    /// <summary>Shards that should own slots. Any other active shard is being emptied.</summary>
    public List<ShardRecord> Targets { get; }

    /// <summary>There are members for another shard, but all of them are replicas.</summary>
    public bool LacksEmptyPrimary { get; }

    /// <summary>The failure domain: the zone, or the host where no zone is set.</summary>
    public static string DomainOf(NodeRecord node) => Zones.Of(node.Zone, node.Endpoints.Host);

    public static int Overlap(NodeRecord node, IEnumerable<NodeRecord> group) =>
        Zones.Overlap(node, group.Where(other => other.Id != node.Id), DomainOf);

    public bool IsActive(NodeId shard) => _active.Contains(shard);

    public bool IsTarget(NodeId shard) => _targets.Contains(shard);

    public bool IsUp(NodeId node) => _condition(node) == NodeCondition.Up;

    public bool IsLost(NodeId node) => _condition(node) == NodeCondition.Lost;

    public bool IsUsable(NodeId node) => IsUp(node) && !Topology.IsDraining(node);

    public bool HasPrimary(ShardRecord shard) =>
        !shard.IsElecting && IsUp(shard.Primary) && !Topology.IsEmptying(shard.Primary);

    public bool IsInSync(NodeRecord node) => IsUp(node.Id) && Topology.ShardOf(node.Id)!.ReplicaSet.Contains(node.Id);

    public IEnumerable<NodeRecord> MembersOf(NodeId shard) => _members[shard];

    /// <summary>The members that count towards a shard's three copies.</summary>
    public List<NodeRecord> Assigned(ShardRecord shard) => [.. _assigned[shard.Id]];

    /// <summary>How many target shards have a copy on this member's machine.</summary>
    public int CopiesBeside(NodeRecord node) => _copies[node.MachineId].Count();

    public bool IsBelowShare(NodeRecord node) => CopiesBeside(node) < _share
        && (NodeSettings.Of(Topology, NodeSettings.NoSpareRoom, node.Id) is null
            || CopiesBeside(node) < Topology.MembersNeeded()(node.MachineId));

    public bool IsAboveShare(NodeRecord node) => CopiesBeside(node) > _share;

    /// <summary>False if the shard has another member in this one's process.</summary>
    public bool MayJoin(NodeRecord node, ShardRecord shard) =>
        !_members[shard.Id].Any(other => other.Id != node.Id && other.MachineId == node.MachineId);

    public bool IsComplete(ShardRecord shard) =>
        HasPrimary(shard) && Assigned(shard) is var nodes && nodes.Count == Copies && nodes.TrueForAll(IsInSync);

    public string NameOf(NodeId node) =>
        Topology.Find(node) is { Endpoints: var at } ? new HostPort(at.Host, at.RespPort).ToString() : node.ToString();

    /// <summary>
    /// With one shard per machine, members left over from other settings stay empty, unless a machine cannot hold its
    /// share.
    /// </summary>
    private bool NeedsEqualCopies() =>
        IsByMachine && Topology.FixedShards() is null && !Topology.MustSurviveZones()
        && Topology.Machines.All(machine => IsUp(machine.Id)) && !Topology.LackingMembers().Any();

    private bool Stays(NodeRecord node) => !Topology.IsDraining(node.Id) && !Topology.IsStandby(node.Id);

    /// <summary>Best first. Placement adds nodes and slots to the best shards, so the order is stable.</summary>
    private IEnumerable<ShardRecord> Ranked(IEnumerable<ShardRecord> shards) => shards
        .OrderByDescending(shard => Math.Min(PlacementSettings.Copies, _members[shard.Id].Count(Stays)))
        .ThenByDescending(shard => Topology.SlotCountOf(shard.Primary))
        .ThenBy(shard => Topology.Find(shard.Primary)!.MemberId);

    /// <summary>Those that have replicas come first, then those on the machines with the fewest primaries.</summary>
    private IEnumerable<ShardRecord> EmptyShards()
    {
        var empty = Ranked(Topology.Shards.Where(shard => !IsActive(shard.Id) && IsUsable(shard.Primary))).ToList();
        var before = Active.Concat(empty).ToLookup(shard => Topology.MachineOf(shard.Primary), shard => shard.Id);
        return !IsByMachine ? empty : empty.OrderBy(shard => _members[shard.Id].Count() > 1
            ? -1
            : before[Topology.MachineOf(shard.Primary)].TakeWhile(other => other != shard.Id).Count());
    }
}
