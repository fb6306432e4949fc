using System.Diagnostics.Metrics;
using System.Text;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using OpenTelemetry;
using OpenTelemetry.Metrics;

namespace Trefoil.Http;

/// <summary>The metrics that one port publishes. An instrument's name is its Prometheus name, and never changes.</summary>
internal sealed class MetricRegistry : IDisposable
{
    private static readonly double[] Buckets = [0.001, 0.0025, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 1, 5];

    private readonly Meter _meter = new("Trefoil");
    private readonly OrderedDictionary<string, MetricInfo> _metrics = [];
    private readonly PrometheusText _text;
    private readonly BaseExportingMetricReader _reader;
    private readonly MeterProvider _provider;

    public MetricRegistry()
    {
        _reader = new(_text = new(_metrics));
        _provider = Sdk.CreateMeterProviderBuilder()
            // An empty configuration, so that OTEL_ variables meant for an embedding program cannot empty /metrics.
            .ConfigureServices(services => services.AddSingleton<IConfiguration>(new ConfigurationBuilder().Build()))
            .AddMeter(_meter.Name)
            .AddView(View)
            .AddReader(_reader)
            .Build();
    }

    /// <summary>Everything that is registered. Register before the port opens.</summary>
    public IEnumerable<MetricInfo> All => _metrics.Values;

    /// <summary>A gauge that is read at each scrape, and left out while it is null.</summary>
    public void Gauge(string name, string help, Func<long?> read) =>
        _meter.CreateObservableGauge(Add(new(name, "gauge", help, [])), () => Measure(read), null, help);

    /// <summary>A counter that is read at each scrape, and left out while it is null.</summary>
    public void Counter(string name, string help, Func<long?> read) =>
        _meter.CreateObservableCounter(Add(new(name, "counter", help, [])), () => Measure(read), null, help);

    /// <summary>A counter that keeps only the given labels.</summary>
    public Counter<long> Counter(string name, string help, string[] labels) =>
        _meter.CreateCounter<long>(Add(new(name, "counter", help, labels)), null, help);

    /// <summary>Durations in seconds. A summary has only their sum and count.</summary>
    public Histogram<double> Durations(string name, string help, string[] labels, bool isSummary = false) =>
        _meter.CreateHistogram<double>(Add(new(name, isSummary ? "summary" : "histogram", help, labels)), "s", help);

    /// <summary>The current values in Prometheus' text format.</summary>
    public string Scrape()
    {
        lock (_metrics)
        {
            _reader.Collect();
            return _text.Take();
        }
    }

    public Task AnswerAsync(HttpContext context, string more = "")
    {
        var body = Encoding.UTF8.GetBytes(Scrape() + more);
        var response = context.Response;
        (response.ContentType, response.ContentLength) = ("text/plain; version=0.0.4; charset=utf-8", body.Length);
        response.Headers.CacheControl = "no-store";
        return response.Body.WriteAsync(body, context.RequestAborted).AsTask();
    }

    /// <summary>The meter goes first: the provider collects once more, and the stores may be closed.</summary>
    public void Dispose()
    {
        _meter.Dispose();
        _provider.Dispose();
    }

    private static Measurement<long>[] Measure(Func<long?> read) => read() is { } value ? [new(value)] : [];

    private string Add(MetricInfo metric)
    {
        _metrics.Add(metric.Name, metric);
        return metric.Name;
    }

    /// <summary>Every registry of the process has a meter of the same name, so the others' are dropped.</summary>
    private MetricStreamConfiguration View(Instrument instrument)
    {
        if (instrument.Meter != _meter)
        {
            return MetricStreamConfiguration.Drop;
        }

        var metric = _metrics[instrument.Name];
        var view = instrument is Histogram<double>
            ? new ExplicitBucketHistogramConfiguration { Boundaries = metric.Type == "summary" ? [] : Buckets }
            : new MetricStreamConfiguration();
        (view.TagKeys, view.CardinalityLimit) = (metric.Labels, metric.Labels.Length == 0 ? 1 : null);
        return view;
    }
}

/// <summary>A metric as Prometheus sees it. Labels are written in the order given.</summary>
internal sealed record MetricInfo(string Name, string Type, string Help, string[] Labels);
