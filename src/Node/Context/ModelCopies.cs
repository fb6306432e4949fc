using System.Text.Json.Serialization;
using Trefoil.Admin.Snapshots;
using Trefoil.Primitives;
using Trefoil.Sharding;
using Trefoil.Sharding.Ranges;
using Trefoil.Sharding.Routing;

namespace Trefoil.Node.Context;

/// <summary>How well one data model is replicated. For keys a range is a shard. Pure.</summary>
/// <remarks><c>Unwritable</c> ranges refuse writes at the default level, and include unavailable ones.</remarks>
internal sealed record ModelCopies(
    string Model, bool Enabled, int Ranges, int UnderReplicated, int Unavailable, int Unwritable, int CopiesWanted,
    int FewestCopies)
{
    /// <summary>The name of the model's data in messages.</summary>
    [JsonIgnore]
    public string Noun => Model switch { "assertions" => "claims", "timeseries" => "points", _ => Model };

    public static string NameOf(RangeKind kind) => kind == RangeKind.Assertions ? "assertions" : "timeseries";

    /// <summary>Keys, assertions and time series of a cluster with a control plane.</summary>
    public static IReadOnlyList<ModelCopies> Of(Topology topology, Func<NodeId, bool> isUp, bool hasMajority)
    {
        var views = ModelView.Of(topology, isUp);
        return [OfKeys(topology, isUp, hasMajority), .. Enum.GetValues<RangeKind>().Select(OfKind)];

        ModelCopies OfKind(RangeKind kind)
        {
            var up = topology.Nodes.Where(node => node.Keeps(kind)).Select(node => node.Id).Where(isUp).ToHashSet();
            return views.FirstOrDefault(view => view.Name == ModelView.NameOf(kind)) is { } view
                ? From(NameOf(kind), view, Readiness.UnwritableRanges(topology, kind, up))
                : Off(kind);
        }
    }

    /// <summary>The same for a static cluster, where each node has the only copy of its keys and claims.
    /// <paramref name="points"/> is null if time series are off.</summary>
    public static IReadOnlyList<ModelCopies> Of(Topology topology, ShardRouter? points, bool hasClaims, Func<NodeId, bool> isUp) =>
    [
        OfKeys(topology, isUp, hasMajority: true),
        hasClaims
            ? From("assertions", new("", 1, [.. topology.Nodes.Select(node => isUp(node.Id) ? 1 : 0)]), 0)
            : Off(RangeKind.Assertions),
        points is null ? Off(RangeKind.TimeSeries) : From(
            "timeseries",
            new("", points.Shards.Min(shard => shard.Owners.Count), [.. points.Shards.Select(shard => shard.Owners.Count(isUp))]),
            Readiness.UnwritableRanges(points, isUp)),
    ];

    private static ModelCopies Off(RangeKind kind) => new(NameOf(kind), false, 0, 0, 0, 0, 0, 0);

    private static ModelCopies From(string model, ModelView view, int unwritable) => new(
        model, true, view.Copies.Count, view.UnderReplicated, view.Unavailable, Math.Max(unwritable, view.Unavailable),
        view.Wanted, view.Copies.Min());

    private static ModelCopies OfKeys(Topology topology, Func<NodeId, bool> isUp, bool hasMajority)
    {
        var shards = ShardCopies.Of(topology, isUp, hasMajority);
        var worst = shards.OrderBy(shard => shard.Copies).ThenByDescending(shard => shard.Wanted).FirstOrDefault();
        return new(
            "keys", true, shards.Count, shards.Count(shard => shard.Copies > 0 && shard.Copies < shard.Wanted),
            shards.Count(shard => !shard.Serves), shards.Count(shard => !shard.Writes), worst.Wanted, worst.Copies);
    }
}

/// <summary>A shard of keys that has slots: its copies on live nodes, and whether it serves and takes writes.</summary>
internal readonly record struct ShardCopies(NodeId Primary, int Copies, int Wanted, bool Serves, bool Writes)
{
    public static List<ShardCopies> Of(Topology topology, Func<NodeId, bool> isUp, bool hasMajority)
    {
        var staying = Math.Clamp(topology.StayingMachines(), 1, PlacementSettings.Copies);
        return [.. topology.Nodes.Select(node => node.Id).Where(id => topology.SlotCountOf(id) > 0).Select(OfPrimary)];

        ShardCopies OfPrimary(NodeId primary)
        {
            if (topology.ShardOf(primary) is not { } shard)
            {
                return new(primary, isUp(primary) ? 1 : 0, 1, isUp(primary), isUp(primary));
            }

            var copies = shard.ReplicaSet.Count(isUp);
            var serves = hasMajority && isUp(primary) && !shard.IsElecting;
            var needed = Math.Max(topology.MinCopies(shard), ShardRecord.Required(shard.Mode, shard.ReplicaSet.Count));
            var wanted = topology.IsManaged() ? staying : topology.MembersOf(shard).Count();
            return new(primary, copies, wanted, serves, serves && copies >= needed);
        }
    }
}
