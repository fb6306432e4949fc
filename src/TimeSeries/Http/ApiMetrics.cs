using System.Globalization;
using System.Text;
using Trefoil.TimeSeries.Cluster;
using Trefoil.TimeSeries.Store;

namespace Trefoil.TimeSeries.Http;

/// <summary>What Prometheus reads: text exposition 0.0.4. Names once published stay.</summary>
internal sealed class ApiMetrics
{
    private const string Requests = "trefoil_timeseries_http_requests_total";
    private const string Seconds = "trefoil_timeseries_http_request_seconds";
    private readonly Lock _gate = new();
    private readonly SortedDictionary<(string Route, int Status), (long Count, double Seconds)> _requests = [];
    private long _written;
    private long _dropped;

    /// <summary>Counts what came of the points of a write.</summary>
    public void Count(WriteResult result, int dropped)
    {
        Interlocked.Add(ref _written, result is WriteResult.Stored stored ? stored.Written : 0);
        Interlocked.Add(ref _dropped, dropped);
    }

    /// <summary>Counts a request. Routes are those there are, so their number is bounded.</summary>
    public void Count(string route, int status, TimeSpan took)
    {
        lock (_gate)
        {
            var (count, seconds) = _requests.GetValueOrDefault((route, status));
            _requests[(route, status)] = (count + 1, seconds + took.TotalSeconds);
        }
    }

    /// <summary>All metrics; those of the store are absent until it is open.</summary>
    public string Write(TimeSeriesService? service, WriteCoordinator? coordinator)
    {
        var text = new StringBuilder();
        Single(text, "trefoil_timeseries_points_written_total", "counter", "Points stored.", Interlocked.Read(ref _written));
        Single(text, "trefoil_timeseries_points_dropped_total", "counter", "Points that could not be read or taken.", Interlocked.Read(ref _dropped));
        if (service is not null)
        {
            Single(text, "trefoil_timeseries_unsealed_bytes", "gauge", "Memory of points that are not compressed yet.", service.Store.UnsealedBytes);
            Single(text, "trefoil_timeseries_waiting_bytes", "gauge", "Writes that wait for the disk.", service.Pump.WaitingBytes);
            Single(text, "trefoil_timeseries_commits_total", "counter", "Commits, each one sync of the log.", service.Pump.Commits);
            Single(text, "trefoil_timeseries_refused_writes_total", "counter", "Writes refused because too much was waiting.", service.Pump.Refused);
            Single(text, "trefoil_timeseries_queries", "gauge", "Queries that run now.", service.Queries.Running.Count);
        }

        if (coordinator is not null)
        {
            Single(text, "trefoil_timeseries_replaced_types_total", "counter", "Fields that got another type here because all nodes agree on it.", service!.Store.ReplacedTypes);
            Single(text, "trefoil_timeseries_too_few_copies_total", "counter", "Writes that fewer nodes had in time than were asked for.", coordinator.TooFew);
            Single(text, "trefoil_timeseries_hint_bytes", "gauge", "Points kept here for nodes that are away.", coordinator.HintBytes());
        }

        lock (_gate)
        {
            Head(text, Requests, "counter", "HTTP requests answered.");
            foreach (var ((route, status), (count, _)) in _requests)
            {
                text.Append(CultureInfo.InvariantCulture, $"{Requests}{{route=\"{route}\",status=\"{status}\"}} {count}\n");
            }

            Head(text, Seconds, "summary", "From the request's head to the end of the answer.");
            foreach (var ((route, status), (count, seconds)) in _requests)
            {
                text.Append(CultureInfo.InvariantCulture, $"{Seconds}_sum{{route=\"{route}\",status=\"{status}\"}} {seconds:R}\n");
                text.Append(CultureInfo.InvariantCulture, $"{Seconds}_count{{route=\"{route}\",status=\"{status}\"}} {count}\n");
            }
        }

        return text.ToString();
    }

    private static void Single(StringBuilder text, string name, string type, string help, long value)
    {
        Head(text, name, type, help);
        text.Append(CultureInfo.InvariantCulture, $"{name} {value}\n");
    }

    private static void Head(StringBuilder text, string name, string type, string help) =>
        text.Append(CultureInfo.InvariantCulture, $"# HELP {name} {help}\n# TYPE {name} {type}\n");
}
