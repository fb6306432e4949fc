using Trefoil.Primitives;
using Trefoil.TimeSeries.Service;
using Trefoil.TimeSeries.Store;

namespace Trefoil.TimeSeries.Cluster;

/// <summary>
/// Applies the limits on series, tag values, fields and memory to a write before it is sent. Any thread.
/// </summary>
/// <remarks>
/// One owner of each part decides: this node if it is one. The owners then store whatever they get, so they never differ
/// in what they have refused. Far from the limits nobody is asked.
/// </remarks>
internal sealed class Admission(TimeSeriesService service, PointPeers peers)
{
    /// <summary>False if no owner can be near a limit on series or tag values with all these points.</summary>
    public bool IsNeeded(NodeId self, string database, IReadOnlyList<BatchPart> parts, int points) =>
        parts.Any(part => points > (part.Owners.Owners.Contains(self)
            ? service.Store.RoomIn(database)
            : Others(part).Select(owner => peers.RoomOn(owner, database)).FirstOrDefault()));

    /// <summary>The refused points, by their places in the write. Null if the owners are too busy to decide.</summary>
    public async Task<List<PointRefusal>?> DecideAsync(
        NodeId self, string database, string policy, IReadOnlyList<BatchPart> parts, CatalogRoom.Reservation reserved)
    {
        var own = parts.Where(part => part.Owners.Owners.Contains(self)).ToList();
        var asked = Task.WhenAll(parts.Except(own).Select(part => AskAsync(database, policy, part)));
        var here = own.Count == 0 ? []
            : await service.Pump.AdmitAsync(database, policy, own.ConvertAll(part => part.Batch), reserved);
        var there = await asked;
        return here is null || there.Contains(null)
            ? null
            : [.. own.Zip(here, InWrite).Concat(there).SelectMany(refusals => refusals!)];
    }

    private static IEnumerable<PointRefusal> InWrite(BatchPart part, List<PointRefusal> refusals) =>
        refusals.Where(refusal => (uint)refusal.Point < part.Batch.Count)
            .Select(refusal => refusal with { Point = part.PlaceOf(refusal.Point) });

    /// <summary>The owners that answered last come first.</summary>
    private IEnumerable<NodeId> Others(BatchPart part) => part.Owners.Owners.OrderBy(owner => !peers.IsThere(owner));

    /// <summary>If no owner is there, nothing is refused here: the write then fails, or is kept as hints.</summary>
    /// <returns>Null if one is too busy and no other decides. It may have no memory for the series.</returns>
    private async Task<IEnumerable<PointRefusal>?> AskAsync(string database, string policy, BatchPart part)
    {
        var isAnyBusy = false;
        foreach (var owner in Others(part))
        {
            var asking = peers.AdmitAsync(owner, PointMessages.Write(database, policy, 0, part.Batch));
            var isSilent = !await service.Barriers.UnlessSilentAsync(owner, asking);
            var (refusals, isBusy) = isSilent ? default : await asking;
            if (refusals is not null)
            {
                return InWrite(part, refusals);
            }

            isAnyBusy |= isBusy;
        }

        return isAnyBusy ? null : [];
    }
}
