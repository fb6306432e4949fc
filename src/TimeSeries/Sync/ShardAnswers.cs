using Trefoil.Primitives;
using Trefoil.Sharding.Routing;
using Trefoil.Storage.Ordered;
using Trefoil.TimeSeries.Cluster;
using Trefoil.TimeSeries.Store;

namespace Trefoil.TimeSeries.Sync;

/// <summary>Answers for this node what a <see cref="ShardSession"/> asks, its own and those of others. Any thread.</summary>
/// <param name="service">Where points are kept.</param>
/// <param name="placement">What puts them into shards.</param>
/// <param name="observe">Takes in when others accepted something, so that what is accepted here later stands above it.</param>
public sealed class ShardAnswers(TimeSeriesService service, ShardPlacement placement, Action<HybridTime> observe)
{
    private readonly PointCalls _points = new(service, placement, observe);
    private readonly ShardContents _contents = new(service.Store, placement);
    private readonly string _placement = PlacementCodec.Describe(placement);

    /// <summary>Reads on the thread pool; stores through the pump. What is damaged here is said, and compared by nobody.</summary>
    public async Task<ShardAnswer> AnswerAsync(ShardRequest request, CancellationToken ended)
    {
        try
        {
            return request is ShardRequest.StorePoints points ? await StoreAsync(points, ended) : await Task.Run(() => _contents.Answer(request, ended), ended);
        }
        catch (OrderedStoreFailure failure)
        {
            return new ShardAnswer.Refused(failure.Message);
        }
    }

    private async Task<ShardAnswer> StoreAsync(ShardRequest.StorePoints request, CancellationToken ended)
    {
        var stored = await _points.StoreAsync(ShardMessages.Write(request, _placement), ended);
        return stored.IsOk ? ShardMessages.Read(stored.Message) : new ShardAnswer.Refused(stored.Status.Message);
    }
}
