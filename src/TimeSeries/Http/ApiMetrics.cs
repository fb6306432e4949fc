using Trefoil.Http;
using Trefoil.TimeSeries.Cluster;
using Trefoil.TimeSeries.Service;
using Trefoil.TimeSeries.Store;

namespace Trefoil.TimeSeries.Http;

/// <summary>The metrics of the time-series port. Store metrics are absent until the store is open.</summary>
internal sealed class ApiMetrics
{
    private const string Prefix = "trefoil_timeseries_";

    private long _written;
    private long _dropped;
    private long _ignored;

    public TimeSeriesService? Service { get; set; }

    public WriteCoordinator? Coordinator { get; set; }

    public ContinuousRunner? Continuous { get; set; }

    public void Count(WriteResult result, int dropped)
    {
        Interlocked.Add(ref _written, result is WriteResult.Stored stored ? stored.Written : 0);
        Interlocked.Add(ref _dropped, dropped);
    }

    public void CountIgnored(int entries) => Interlocked.Add(ref _ignored, entries);

    public RequestMetrics Register(MetricRegistry metrics)
    {
        metrics.Counter(Prefix + "points_written_total", "Points stored.", () => Interlocked.Read(ref _written));
        metrics.Counter(Prefix + "points_dropped_total", "Points rejected.", () => Interlocked.Read(ref _dropped));
        metrics.Counter(
            Prefix + "prometheus_ignored_total",
            "Exemplars and metadata entries of remote writes, which are not stored.",
            () => Interlocked.Read(ref _ignored));
        metrics.Gauge(
            Prefix + "unsealed_bytes", "Memory used by points that are not compressed yet.",
            () => Service?.Store.UnsealedBytes);
        metrics.Gauge(
            Prefix + "cold_series", "Series that have been moved to the index on disk.", () => Service?.Store.ColdSeries);
        metrics.Gauge(
            Prefix + "catalog_bytes", "Memory used by series, measurements and fields.",
            () => Service?.Store.Memory.Used);
        metrics.Gauge(
            Prefix + "catalog_limit_bytes", "Memory that they may use beside the keys.",
            () => Service?.Store.Memory.Limit);
        metrics.Gauge(Prefix + "waiting_bytes", "Bytes queued for the WAL.", () => Service?.Pump.WaitingBytes);
        metrics.Counter(Prefix + "commits_total", "Group commits, each one WAL sync.", () => Service?.Pump.Commits);
        metrics.Counter(
            Prefix + "refused_writes_total", "Writes refused because the WAL queue was full.",
            () => Service?.Pump.Refused);
        metrics.Gauge(Prefix + "queries", "Running queries.", () => Service?.Queries.Running.Count);
        metrics.Counter(
            Prefix + "replaced_types_total", "Fields whose type was replaced by the one that the cluster agreed on.",
            () => Service?.Store.ReplacedTypes);
        metrics.Counter(
            Prefix + "too_few_copies_total", "Writes that did not reach their consistency level in time.",
            () => Coordinator?.TooFew);
        metrics.Gauge(Prefix + "hint_bytes", "Bytes of hints for unreachable nodes.", () => Coordinator?.HintBytes());
        metrics.Counter(
            Prefix + "continuous_runs_total", "Successful runs of continuous queries on this node.",
            () => Continuous?.Runs);
        metrics.Counter(
            Prefix + "continuous_failures_total", "Failed runs of continuous queries on this node.",
            () => Continuous?.Failures);
        metrics.Gauge(
            Prefix + "continuous_lag_seconds", "How long the most overdue run of a continuous query has been due.",
            () => Continuous?.LagSeconds);
        string[] labels = ["route", "status"];
        return new(
            metrics.Counter(Prefix + "http_requests_total", RequestMetrics.CountHelp, labels),
            metrics.Durations(Prefix + "http_request_seconds", RequestMetrics.DurationHelp, labels, isSummary: true));
    }
}
