using Trefoil.Node.Context;
using Trefoil.Node.Lifetime;
using Trefoil.Primitives;
using Trefoil.Sharding.Routing;
using Trefoil.TimeSeries.Agreement;
using Trefoil.TimeSeries.Downsampling;
using Trefoil.TimeSeries.Http;
using Trefoil.TimeSeries.Service;

namespace Trefoil.Node.TimeSeries;

/// <summary>Connects the runner of continuous queries to the node's membership, feature level and log.</summary>
internal static class ContinuousHosting
{
    public static ContinuousRunner Start(
        NodeContext node, TimeSeriesApi api, TimeSeriesService service, SchemaPeers peers, Func<ShardRouter> map,
        Func<NodeId, bool> isUp, Func<bool> hasCaughtUp)
    {
        var runner = api.Continuous = new ContinuousRunner(service, node.Config.PointLimits.Queries.Timeout, node.Time)
        {
            View = () =>
            {
                var now = map();
                var mayWrite =
                    api.Obstacle is null && !service.Host.IsClockDoubted && api.Status.Role.WriteRefusal() is null;
                return new RunnerView(
                    now.Self, [.. now.Nodes.Select(each => each.Id).Where(id => id == now.Self || isUp(id))],
                    mayWrite && (now.Nodes.Count == 1 || hasCaughtUp()));
            },
            Cluster = () => (map(), peers),
            Name = () =>
                map().Find(node.Cluster.Self)?.Name ?? new HostPort(node.Config.Bind, node.Config.RespPort).ToString(),
            Ran = (query, took, lagSeconds) =>
            {
                if (query.Last.Error.Length > 0)
                {
                    NodeLog.ContinuousQueryFailed(node.Log, query.Name, query.Database, lagSeconds, query.Last.Error);
                }
                else
                {
                    NodeLog.ContinuousQueryRan(
                        node.Log, query.Name, query.Database, query.Last.Written, (long)took.TotalMilliseconds,
                        lagSeconds);
                }
            },
            Faulted = fault =>
            {
                node.Status.Damage.Notice(ModelStore.Points, fault);
                NodeLog.ContinuousQueryFaulted(node.Log, fault);
            },
        };
        runner.Start();
        return runner;
    }
}
