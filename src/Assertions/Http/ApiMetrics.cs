using Trefoil.Assertions.Cluster;
using Trefoil.Assertions.Service;
using Trefoil.Http;

namespace Trefoil.Assertions.Http;

/// <summary>The metrics of the API port. Those of the store are absent until it is open.</summary>
internal sealed class ApiMetrics
{
    private const string Prefix = "trefoil_assertions_";

    private long _feeds;

    /// <summary>Feeds that are open.</summary>
    public ref long Feeds => ref _feeds;

    public AssertionService? Service { get; set; }

    public AssertionCluster? Cluster { get; set; }

    public RequestMetrics Register(MetricRegistry metrics)
    {
        metrics.Gauge(Prefix + "claims", "Claims stored on this node.", () => Service?.Counts.Claims);
        metrics.Gauge(Prefix + "records", "Records of all kinds stored on this node.", () => Service?.Counts.Records);
        metrics.Gauge(Prefix + "last_arrival", "Feed position of the newest record.", () => (long?)Service?.LastArrival);
        metrics.Gauge(Prefix + "waiting_records", "Records queued for the WAL.", () => Service?.Pump.WaitingRecords);
        metrics.Counter(Prefix + "commits_total", "Group commits, each one WAL sync.", () => Service?.Pump.Commits);
        metrics.Counter(
            Prefix + "refused_posts_total", "Writes refused because the WAL queue was full.",
            () => Service?.Pump.Refused);
        metrics.Gauge(Prefix + "ranges", "Ranges in the cluster.", () => Cluster?.Map.Ranges.Count);
        metrics.Gauge(
            Prefix + "ranges_kept", "Ranges that this node owns.",
            () => Cluster?.Map is { } map ? map.Ranges.Ranges.Count(range => range.IsOwnedBy(map.Self)) : null);
        metrics.Gauge(
            Prefix + "ranges_served", "Ranges that this node owns and has caught up on.",
            () => Cluster?.Map is { } map ? map.Ranges.Ranges.Count(range => range.IsServedBy(map.Self)) : null);
        metrics.Counter(
            Prefix + "peer_requests_total", "Requests sent to other nodes' API ports.", () => Cluster?.Http.Asked);
        metrics.Gauge(Prefix + "feeds", "Open feeds.", () => Interlocked.Read(ref _feeds));
        return new(
            metrics.Counter("trefoil_http_requests_total", RequestMetrics.CountHelp, ["route", "method", "status"]),
            metrics.Durations("trefoil_http_request_duration_seconds", RequestMetrics.DurationHelp, ["route"]));
    }
}
