using Trefoil.Primitives;
using Trefoil.Rpc;
using Trefoil.TimeSeries.Service;

namespace Trefoil.TimeSeries.Cluster;

/// <summary>Serves every call of <c>points.proto</c> for the other time-series nodes.</summary>
internal static class PointService
{
    /// <summary>Creates the RPC handlers. <paramref name="observe"/> receives the versions of remote writes, so that
    /// later local writes supersede them.</summary>
    public static IReadOnlyList<RpcHandler> Handlers(TimeSeriesService service, Action<HybridTime> observe)
    {
        var points = new PointCalls(service, observe);
        return
        [
            RpcHandler.Unary(PointMethods.StorePoints, points.StoreAsync),
            RpcHandler.Unary(PointMethods.AdmitPoints, points.AdmitAsync),
        ];
    }
}
