using Trefoil.Primitives;
using Trefoil.Sharding;
using Trefoil.Sharding.Ranges;

namespace Trefoil.Admin.Snapshots;

/// <summary>How well claims or points, according to <paramref name="Name"/>, are replicated at one moment. Pure. Each
/// range should have <paramref name="Wanted"/> copies; <paramref name="Copies"/> counts its complete ones on live
/// nodes.</summary>
internal sealed record ModelView(string Name, int Wanted, IReadOnlyList<int> Copies)
{
    public int Unavailable => Copies.Count(copies => copies == 0);

    public int UnderReplicated => Copies.Count(copies => copies > 0 && copies < Wanted);

    /// <summary>The models that have ranges in this cluster.</summary>
    public static IReadOnlyList<ModelView> Of(Topology topology, Func<NodeId, bool> isUp) =>
    [
        .. from kind in Enum.GetValues<RangeKind>()
           where topology.MapOf(kind).ShardCount > 0
           let staying = topology.Nodes.Count(node => node.Keeps(kind) && !topology.IsDraining(node.Id))
           select new ModelView(
               NameOf(kind),
               Math.Min(staying, RangeSettings.Of(topology, kind).Replicas ?? RangeSettings.UsualReplicas),
               [.. topology.MapOf(kind).Ranges.Select(range => range.Owners.Count(own => own.IsServing && isUp(own.Node)))]),
    ];

    public static string NameOf(RangeKind kind) => kind == RangeKind.Assertions ? "claims" : "points";
}
