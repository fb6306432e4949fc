using Trefoil.Primitives;
using Trefoil.Rpc;
using Trefoil.Sharding.Routing;

namespace Trefoil.TimeSeries.Cluster;

/// <summary>What a node answers to others that keep the same time series: every call of <c>points.proto</c>.</summary>
public static class PointService
{
    /// <summary>The handlers of a server.</summary>
    /// <param name="service">Where points are kept.</param>
    /// <param name="placement">What puts them into shards.</param>
    /// <param name="observe">Takes in when others accepted something, so that what is accepted here later stands above it.</param>
    public static IReadOnlyList<RpcHandler> Handlers(TimeSeriesService service, ShardPlacement? placement, Action<HybridTime> observe)
    {
        var points = new PointCalls(service, placement, observe);
        return
        [
            RpcHandler.Unary(PointMethods.StorePoints, points.StoreAsync),
        ];
    }
}
