using Trefoil.Primitives;
using Trefoil.Storage.Files;
using Trefoil.Storage.Ordered;
using Trefoil.TimeSeries.Cluster;
using Trefoil.TimeSeries.Service;
using Trefoil.TimeSeries.Store;

namespace Trefoil.TimeSeries.Sync;

/// <summary>Serves local and remote <see cref="ShardSession"/> requests on this node. Any thread.
/// <paramref name="observe"/> receives the versions of remote writes, so that later local writes supersede
/// them.</summary>
internal sealed class ShardAnswers(TimeSeriesService service, Action<HybridTime> observe)
{
    private readonly PointCalls _points = new(service, observe);
    private readonly ShardContents _contents = new(service.Store);

    /// <summary>Reads in the background and stores through the pump. Damaged data is reported, not compared.</summary>
    public async Task<ShardAnswer> AnswerAsync(ShardRequest request, CancellationToken ended)
    {
        try
        {
            ended.ThrowIfCancellationRequested();
            if (request is ShardRequest.StorePoints points)
            {
                return await StoreAsync(points, ended);
            }

            using var held = await service.Host.Memory.HoldRepairAsync(service.Time, ended);
            return await DedicatedThreads.Background.ComputeAsync(() => _contents.Answer(request, ended));
        }
        catch (OrderedStoreFailure failure)
        {
            return new ShardAnswer.Refused(failure.Message);
        }
    }

    private async Task<ShardAnswer> StoreAsync(ShardRequest.StorePoints request, CancellationToken ended)
    {
        var placement = PlacementCodec.Describe(service.Store.Placement);
        var stored = await _points.StoreAsync(ShardMessages.Write(request, placement), ended);
        return stored.IsOk ? ShardMessages.Read(stored.Message) : new ShardAnswer.Refused(stored.Status.Message);
    }
}
