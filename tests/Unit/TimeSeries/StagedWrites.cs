using Trefoil.Primitives;
using Trefoil.TimeSeries.Cluster;
using Trefoil.TimeSeries.Model;
using Trefoil.TimeSeries.Store;

namespace Trefoil.Unit.TimeSeries;

internal static class StagedWrites
{
    private static readonly OwnerGroups Owners = new(OneNode.Lone);

    /// <summary>A write as a coordinator makes it on one store: first the limits, then the points within them.</summary>
    public static WriteResult Stage(
        this TimeSeriesStore store, string database, string policy, PointBatch batch, HybridTime at)
    {
        var excess = store.Admit(database, policy, [batch])[0];
        excess.RemoveAll(refusal => !LimitCheck.Applies(refusal.Kind, batch.IsRestored));
        if (excess.Count == 0)
        {
            return store.Merge(database, policy, batch, at.Packed);
        }

        var (written, refused) = (0, excess.Count);
        foreach (var part in new BatchSplitter(Owners).Split(batch, excess))
        {
            var stored = (WriteResult.Stored)store.Merge(database, policy, part.Batch, at.Packed);
            (written, refused) = (written + stored.Written, refused + stored.Refused);
            excess.AddRange(stored.Refusals.Select(refusal => refusal with { Point = part.PlaceOf(refusal.Point) }));
        }

        return new WriteResult.Stored(
            written, refused, [.. excess.OrderBy(refusal => refusal.Point).Take(TimeSeriesOptions.MaxRefusals)]);
    }
}
