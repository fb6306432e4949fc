using System.Collections.Immutable;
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
    public const string MeterName = "Trefoil";

    private static readonly double[] Buckets = [0.001, 0.0025, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 1, 5];

    private readonly Meter _meter = new(MeterName);
    private readonly PrometheusText _text;
    private readonly BaseExportingMetricReader _reader;
    private readonly MeterProvider _provider;
    private ImmutableList<MetricInfo> _metrics = [];
    private ImmutableList<MetricRegistry> _included = [];
    private bool _isDisposed; // under _text

    public MetricRegistry()
    {
        _reader = new(_text = new(Find));
        _provider = NewProvider()
            // What is read at a scrape bypasses the SDK, so a series is gone as soon as its source omits it.
            .AddView(instrument => instrument.IsObservable || instrument.Meter != _meter
                ? MetricStreamConfiguration.Drop
                : ViewOf(instrument))
            .AddReader(_reader)
            .Build();
    }

    /// <summary>Everything that is registered here or in an included registry.</summary>
    public IEnumerable<MetricInfo> All => _metrics.Concat(_included.SelectMany(other => other.All));

    /// <summary>Its configuration is empty, so OTEL_ variables meant for an embedding program have no effect.</summary>
    public static MeterProviderBuilder NewProvider() => Sdk.CreateMeterProviderBuilder()
        .ConfigureServices(services => services.AddSingleton<IConfiguration>(new ConfigurationBuilder().Build()))
        .AddMeter(MeterName);

    /// <summary>Publishes another port's metrics here too, until that registry is disposed.</summary>
    public void Include(MetricRegistry other) => ImmutableInterlocked.Update(ref _included, all => all.Add(other));

    /// <summary>A gauge that is read at each scrape, and left out while it is null.</summary>
    public void Gauge(string name, string help, Func<long?> read) =>
        _meter.CreateObservableGauge(Add(new(name, "gauge", help, []), read), () => Measure(read), null, help);

    /// <summary>A counter that is read at each scrape, and left out while it is null.</summary>
    public void Counter(string name, string help, Func<long?> read) =>
        _meter.CreateObservableCounter(Add(new(name, "counter", help, []), read), () => Measure(read), null, help);

    /// <summary>A gauge whose series are read at each scrape.</summary>
    public void Gauge(string name, string help, string[] labels, Func<IEnumerable<Reading>> read) =>
        _meter.CreateObservableGauge(Add(new(name, "gauge", help, labels), read), () => Measure(labels, read), null, help);

    /// <summary>A counter whose series are read at each scrape.</summary>
    public void Counter(string name, string help, string[] labels, Func<IEnumerable<Reading>> read) =>
        _meter.CreateObservableCounter(
            Add(new(name, "counter", help, labels), read), () => Measure(labels, read), null, help);

    /// <summary>A counter that keeps only the given labels.</summary>
    public Counter<long> Counter(string name, string help, string[] labels) =>
        _meter.CreateCounter<long>(Add(new(name, "counter", help, labels)), null, help);

    /// <summary>Durations in seconds. A summary has only their sum and count.</summary>
    public Histogram<double> Durations(string name, string help, string[] labels, bool isSummary = false) =>
        _meter.CreateHistogram<double>(Add(new(name, isSummary ? "summary" : "histogram", help, labels)), "s", help);

    /// <summary>Histograms that their owners fill. They are read at each scrape, and exist while still empty.</summary>
    public void Durations(string name, string help, string[] labels, Func<IEnumerable<TimingSeries>> read)
    {
        var metric = new MetricInfo(name, "histogram", help, labels) { Timings = read };
        Add(metric with { Lines = () => string.Concat(read().Select(series => PrometheusText.Lines(metric, series))) });
    }

    /// <summary>The current values in Prometheus' text format.</summary>
    public string Scrape()
    {
        var text = new StringBuilder();
        lock (_text)
        {
            if (_isDisposed)
            {
                return "";
            }

            _reader.Collect();
            foreach (var metric in _metrics)
            {
                var lines = metric.Lines is { } read ? read() : _text.Take(metric.Name);
                text.Append(lines.Length > 0 ? PrometheusText.Header(metric) : "").Append(lines);
            }
        }

        return text.AppendJoin("", _included.Select(other => other.Scrape())).ToString();
    }

    public Task AnswerAsync(HttpContext context)
    {
        var body = Encoding.UTF8.GetBytes(Scrape());
        var response = context.Response;
        (response.ContentType, response.ContentLength) = ("text/plain; version=0.0.4; charset=utf-8", body.Length);
        response.Headers.CacheControl = "no-store";
        return response.Body.WriteAsync(body, context.RequestAborted).AsTask();
    }

    /// <summary>How to aggregate an instrument. Every registry's meter has the same name, so others' are dropped.</summary>
    public MetricStreamConfiguration ViewOf(Instrument instrument)
    {
        if (instrument.Meter != _meter)
        {
            return _included.Select(other => other.ViewOf(instrument))
                .FirstOrDefault(view => view != MetricStreamConfiguration.Drop, MetricStreamConfiguration.Drop);
        }

        var metric = Find(instrument.Name);
        var view = instrument is Histogram<double>
            ? new ExplicitBucketHistogramConfiguration { Boundaries = metric.Type == "summary" ? [] : Buckets }
            : new MetricStreamConfiguration();
        (view.TagKeys, view.CardinalityLimit) = (metric.Labels, metric.Labels.Length == 0 ? 1 : null);
        return view;
    }

    /// <summary>Waits for a scrape in progress. Nothing is read afterwards, when the stores may be closed.</summary>
    public void Dispose()
    {
        lock (_text)
        {
            _isDisposed = true;
            _meter.Dispose();
            _provider.Dispose();
        }
    }

    private static Measurement<long>[] Measure(Func<long?> read) => read() is { } value ? [new(value)] : [];

    private static IEnumerable<Measurement<double>> Measure(string[] labels, Func<IEnumerable<Reading>> read) =>
        read().Select(reading => new Measurement<double>(reading.Value, MetricInfo.Tags(labels, reading.Labels)));

    private MetricInfo Find(string name) => _metrics.Find(metric => metric.Name == name)!;

    private string Add(MetricInfo metric, Func<long?> read) =>
        Add(metric with { Lines = () => read() is { } value ? PrometheusText.Line(metric.Name, [], [], value) : "" });

    private string Add(MetricInfo metric, Func<IEnumerable<Reading>> read) => Add(metric with
    {
        Lines = () => string.Concat(
            read().Select(reading => PrometheusText.Line(metric.Name, metric.Labels, reading.Labels, reading.Value))),
    });

    private string Add(MetricInfo metric)
    {
        ImmutableInterlocked.Update(ref _metrics, all => all.Exists(other => other.Name == metric.Name)
            ? throw new ArgumentException($"The metric {metric.Name} is registered twice.", nameof(metric))
            : all.Add(metric));
        return metric.Name;
    }
}

/// <summary>A metric as Prometheus sees it. Labels are written in the order given.</summary>
internal sealed record MetricInfo(string Name, string Type, string Help, string[] Labels)
{
    /// <summary>Reads the series as text; null for an instrument that OpenTelemetry aggregates.</summary>
    public Func<string>? Lines { get; init; }

    /// <summary>Set for a histogram that its owner fills.</summary>
    public Func<IEnumerable<TimingSeries>>? Timings { get; init; }

    public static KeyValuePair<string, object?>[] Tags(string[] labels, string[] values) =>
        [.. labels.Zip(values, (label, value) => new KeyValuePair<string, object?>(label, value))];
}

/// <summary>The value of one series, and its label values in the metric's order.</summary>
internal readonly record struct Reading(double Value, params string[] Labels);

/// <summary>One series of a histogram, and its label values in the metric's order.</summary>
internal readonly record struct TimingSeries(Timings Timings, params string[] Labels);
