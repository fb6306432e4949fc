using Trefoil.Gateway.Keys;
using Trefoil.Http;

namespace Trefoil.Gateway.Http;

/// <summary>The metrics of a gateway.</summary>
internal static class GatewayMetrics
{
    private const string Prefix = "trefoil_gateway_";

    public static RequestMetrics Register(MetricRegistry metrics, NodeCalls[] calls, Func<SeenCluster> cluster)
    {
        metrics.Gauge(Prefix + "nodes", "Nodes in the gateway's topology.", () => cluster().Topology.Machines.Count);
        metrics.Gauge(Prefix + "dead_nodes", "Nodes reported dead, which are tried last.", () => cluster().Dead.Count);
        metrics.Gauge(
            Prefix + "topology_version", "Version of the gateway's topology.", () => (long)cluster().Topology.Version);
        metrics.Gauge(Prefix + "open_circuits", "Open circuit breakers.", () => calls.Sum(each => each.Open));
        metrics.Gauge(
            Prefix + "pending_requests", "Requests waiting for a node.", () => calls.Sum(each => each.Pending));
        metrics.Counter(
            Prefix + "retries_total", "Requests retried on another node.", () => calls.Sum(each => each.Retried));
        metrics.Counter(
            Prefix + "hedged_reads_total", "Reads also sent to a second node because the first was slow.",
            () => calls.Sum(each => each.Hedged));
        return new(
            metrics.Counter(Prefix + "requests_total", RequestMetrics.CountHelp, ["method", "status"]),
            metrics.Durations(Prefix + "request_duration_seconds", RequestMetrics.DurationHelp, []));
    }

    public static void Register(MetricRegistry metrics, KeyProxy keys)
    {
        metrics.Gauge(Prefix + "redis_clients", "Connected Redis clients.", () => keys.Clients);
        metrics.Counter(Prefix + "redis_connections_total", "Redis connections accepted.", () => keys.Connections);
        metrics.Counter(Prefix + "redis_redirects_total", "Redirects followed for Redis clients.", () => keys.Redirects);
        metrics.Counter(
            Prefix + "redis_overflows_total", "Redis clients closed at a limit of their buffers.", () => keys.Overflows);
    }
}
