using Trefoil.Http;
using Trefoil.Primitives;
using Trefoil.Sharding;
using Trefoil.Sharding.Ranges;
using Trefoil.Sharding.Routing;

namespace Trefoil.Node.Observability;

/// <summary>A range's complete copies on live nodes, and how many it should have.</summary>
internal readonly record struct RangeCopies(int Copies, int Wanted, bool IsAvailable);

/// <summary>How well the live nodes cover a topology's slots and ranges. Pure.</summary>
/// <param name="topology">The topology.</param>
/// <param name="isUp">Whether a member is live.</param>
/// <param name="hasMajority">Whether a majority of the Raft voters is.</param>
/// <param name="staticShards">The time-series shards of a static cluster, which its topology lacks.</param>
internal sealed class Coverage(Topology topology, Func<NodeId, bool> isUp, bool hasMajority, ShardRouter? staticShards)
{
    private IEnumerable<NodeId> Primaries =>
        topology.Nodes.Select(node => node.Id).Where(id => topology.SlotCountOf(id) > 0);

    public (string Model, IEnumerable<RangeCopies> Ranges)[] Models() =>
    [
        ("keys", Primaries.Select(ShardOf)),
        ("assertions", RangesOf(RangeKind.Assertions)),
        ("timeseries", staticShards?.Shards.Select(shard => Leaderless(shard.Owners.Count(isUp), shard.Owners.Count))
            ?? RangesOf(RangeKind.TimeSeries)),
    ];

    /// <summary>Every slot is in one state. A migrating slot of an unavailable shard is unavailable.</summary>
    public Reading[] Slots()
    {
        var available = Primaries.Where(primary => ShardOf(primary).IsAvailable).ToHashSet();
        var served = available.Sum(topology.SlotCountOf);
        var migrating = topology.Migrations.Where(move => move.State == MigrationState.Running)
            .SelectMany(move => move.Ranges).SelectMany(range => Enumerable.Range(range.Start, range.Count))
            .Union(topology.Marks.Select(mark => mark.Slot))
            .Count(slot => topology.OwnerOf(slot) is { } owner && available.Contains(owner.Id));
        return
        [
            new(served - migrating, "ok"), new(topology.AssignedSlots - served, "unavailable"),
            new(HashSlot.Count - topology.AssignedSlots, "unassigned"), new(migrating, "migrating"),
        ];
    }

    private static RangeCopies Leaderless(int copies, int wanted) => new(copies, wanted, IsAvailable: copies > 0);

    private RangeCopies ShardOf(NodeId primary)
    {
        var shard = topology.ShardOf(primary);
        var members = topology.Nodes.Where(node => node.Id == primary || node.PrimaryId == primary).ToList();
        var copies = (shard?.ReplicaSet ?? members.Select(node => node.Id)).Count(isUp);
        var wanted = topology.IsManaged()
            ? Math.Min(PlacementSettings.Copies, topology.Nodes.Count(node => !topology.IsDraining(node.Id)))
            : members.Count;
        var isLed = shard is null || (!shard.IsElecting && copies >= topology.MinCopies(shard));
        return new(copies, wanted, isUp(primary) && isLed && (hasMajority || !topology.IsManaged()));
    }

    private IEnumerable<RangeCopies> RangesOf(RangeKind kind)
    {
        var staying = topology.Nodes.Count(node => node.Keeps(kind) && !topology.IsDraining(node.Id));
        var wanted = Math.Min(staying, RangeSettings.Of(topology, kind).Replicas ?? RangeSettings.UsualReplicas);
        return topology.MapOf(kind).Ranges
            .Select(range => Leaderless(range.Owners.Count(owner => owner.IsServing && isUp(owner.Node)), wanted));
    }
}
