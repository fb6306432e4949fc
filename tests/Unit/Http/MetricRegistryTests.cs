using Microsoft.AspNetCore.Http;
using Trefoil.Http;
using Xunit;

namespace Trefoil.Unit.Http;

public sealed class MetricRegistryTests
{
    [Fact]
    public void Values_are_read_at_each_scrape_and_left_out_while_null()
    {
        using var metrics = new MetricRegistry();
        long? value = null;
        metrics.Gauge("size", "A size.", () => value);
        metrics.Counter("seen_total", "A count.", () => value);
        Assert.Equal("", metrics.Scrape());

        foreach (var next in (long[])[7, 7, long.MaxValue])
        {
            value = next;
            Assert.Equal(
                $"# HELP size A size.\n# TYPE size gauge\nsize {next}\n"
                + $"# HELP seen_total A count.\n# TYPE seen_total counter\nseen_total {next}\n",
                metrics.Scrape());
        }
    }

    [Fact]
    public void Two_registries_in_one_process_keep_their_own_values()
    {
        using MetricRegistry one = new(), other = new();
        one.Counter("seen_total", "A count.", []).Add(1);
        other.Counter("seen_total", "A count.", []).Add(2);

        Assert.EndsWith("counter\nseen_total 1\n", one.Scrape(), StringComparison.Ordinal);
        Assert.EndsWith("counter\nseen_total 2\n", other.Scrape(), StringComparison.Ordinal);
    }

    [Fact]
    public void Requests_are_grouped_by_the_labels_of_each_metric()
    {
        var lines = Scrape(isSummary: false, ("GET", 200, 0.001), ("GET", 200, 0.5), ("BREW", 405, 8));

        Assert.Contains("n_total{status=\"200\",method=\"GET\"} 2", lines);
        Assert.Contains("n_total{status=\"405\",method=\"other\"} 1", lines);
        Assert.Contains("t_bucket{route=\"none\",le=\"0.001\"} 1", lines);
        Assert.Contains("t_bucket{route=\"none\",le=\"5\"} 2", lines);
        Assert.Contains("t_bucket{route=\"none\",le=\"+Inf\"} 3", lines);
        Assert.Contains("t_count{route=\"none\"} 3", lines);
    }

    [Fact]
    public void A_summary_has_only_a_sum_and_a_count() => Assert.Equal(
        ["t_sum{route=\"none\"} 1.5", "t_count{route=\"none\"} 2"],
        Scrape(isSummary: true, ("GET", 200, 1), ("GET", 200, 0.5)).Where(line => line.StartsWith('t')));

    [Fact]
    public void Label_values_are_escaped_and_a_series_goes_away_with_its_source()
    {
        using var metrics = new MetricRegistry();
        List<Reading> peers = [new(0.25, "a\"\\\n\u001b}"), new(2, "b")];
        metrics.Gauge("lag", "A lag.", ["peer"], () => peers);
        Assert.EndsWith(
            "gauge\nlag{peer=\"a\\\"\\\\\\n\uFFFD}\"} 0.25\nlag{peer=\"b\"} 2\n", metrics.Scrape(), StringComparison.Ordinal);

        peers.RemoveAt(0);

        Assert.EndsWith("gauge\nlag{peer=\"b\"} 2\n", metrics.Scrape(), StringComparison.Ordinal);
    }

    [Fact]
    public void An_included_registry_is_read_until_it_is_disposed()
    {
        using MetricRegistry node = new(), port = new();
        port.Gauge("size", "A size.", () => 7);
        node.Include(port);
        Assert.Equal(port.Scrape(), node.Scrape());
        Assert.EndsWith("size 7\n", node.Scrape(), StringComparison.Ordinal);

        port.Dispose();

        Assert.Equal("", node.Scrape());
    }

    [Fact]
    public void Timings_exist_while_empty_and_a_bound_belongs_to_its_bucket()
    {
        using var metrics = new MetricRegistry();
        var timings = new Timings();
        metrics.Durations("t", "", ["log"], () => [new(timings, "raft")]);
        Assert.Contains("t_count{log=\"raft\"} 0", metrics.Scrape().Split('\n'));

        timings.RecordUnshared(25_000);
        timings.RecordUnshared(25_001);
        timings.Record(TimeSpan.FromMinutes(1));

        var lines = metrics.Scrape().Split('\n');
        Assert.Contains("t_bucket{log=\"raft\",le=\"0.000025\"} 1", lines);
        Assert.Contains("t_bucket{log=\"raft\",le=\"10\"} 2", lines);
        Assert.Contains("t_bucket{log=\"raft\",le=\"+Inf\"} 3", lines);
        Assert.Contains("t_sum{log=\"raft\"} 60.000050001", lines);
    }

    [Fact]
    public void A_quantile_is_interpolated_and_capped_at_the_last_bound()
    {
        var counts = new long[Timings.BoundNanos.Length + 1];
        Assert.Null(Timings.QuantileSeconds(counts, 0.99));
        (counts[0], counts[3]) = (98, 2);
        Assert.Equal(7.5e-6, Timings.QuantileSeconds(counts, 0.99)!.Value, 12);
        counts[^1] = 100;
        Assert.Equal(10, Timings.QuantileSeconds(counts, 0.99));
    }

    private static string[] Scrape(bool isSummary, params (string Method, int Status, double Seconds)[] seen)
    {
        using var metrics = new MetricRegistry();
        var requests = new RequestMetrics(
            metrics.Counter("n_total", "", ["status", "method"]), metrics.Durations("t", "", ["route"], isSummary));
        foreach (var (method, status, seconds) in seen)
        {
            var context = new DefaultHttpContext { Request = { Method = method }, Response = { StatusCode = status } };
            requests.Record(context, TimeSpan.FromSeconds(seconds));
        }

        return metrics.Scrape().Split('\n');
    }
}
