using System.Globalization;
using System.Text;
using OpenTelemetry;
using OpenTelemetry.Metrics;

namespace Trefoil.Http;

/// <summary>Writes Prometheus' text format 0.0.4. OpenTelemetry's own exporter for it has no stable release.</summary>
internal sealed class PrometheusText(Func<string, MetricInfo> find) : BaseExporter<Metric>
{
    private readonly Dictionary<string, string> _exported = [];

    public static string Header(MetricInfo metric) =>
        $"# HELP {metric.Name} {metric.Help}\n# TYPE {metric.Name} {metric.Type}\n";

    public static string Line(string name, string[] labels, string[] values, IFormattable value)
    {
        var pairs = string.Join(',', labels.Zip(values, (label, text) => $"{label}=\"{Escape(text)}\""));
        return pairs.Length > 0 ? $"{name}{{{pairs}}} {Text(value)}\n" : $"{name} {Text(value)}\n";
    }

    public static string Lines(MetricInfo metric, TimingSeries series)
    {
        var buckets = series.Timings.Read();
        return Histogram(
            metric, series.Labels, buckets.Sum(bucket => bucket.Nanos / 1e9),
            buckets.Select((bucket, i) =>
                (i < Timings.BoundNanos.Length ? Timings.BoundNanos[i] / 1e9 : double.PositiveInfinity, bucket.Count)));
    }

    /// <summary>The lines of a metric that were exported since the last call.</summary>
    public string Take(string name) => _exported.Remove(name, out var lines) ? lines : "";

    public override ExportResult Export(in Batch<Metric> batch)
    {
        foreach (var metric in batch)
        {
            var (info, text) = (find(metric.Name), new StringBuilder());
            foreach (ref readonly var point in metric.GetMetricPoints())
            {
                text.Append(Lines(info, in point));
            }

            _exported[metric.Name] = text.ToString();
        }

        return ExportResult.Success;
    }

    private static string Lines(MetricInfo metric, in MetricPoint point)
    {
        var values = Array.ConvertAll(metric.Labels, _ => "");
        foreach (var (key, value) in point.Tags)
        {
            if (Array.IndexOf(metric.Labels, key) is >= 0 and var index)
            {
                values[index] = $"{value}";
            }
        }

        if (metric.Type == "counter")
        {
            return Line(metric.Name, metric.Labels, values, point.GetSumLong());
        }

        List<(double, long)> buckets = [];
        foreach (var bucket in point.GetHistogramBuckets())
        {
            buckets.Add((bucket.ExplicitBound, bucket.BucketCount));
        }

        return buckets.Count > 0 ? Histogram(metric, values, point.GetHistogramSum(), buckets)
            : Totals(metric, values, point.GetHistogramSum(), point.GetHistogramCount());
    }

    private static string Histogram(
        MetricInfo metric, string[] values, double sum, IEnumerable<(double Bound, long Count)> buckets)
    {
        var (text, total) = (new StringBuilder(), 0L);
        foreach (var (bound, count) in buckets)
        {
            var limit = double.IsFinite(bound) ? Text(bound) : "+Inf";
            text.Append(Line(metric.Name + "_bucket", [.. metric.Labels, "le"], [.. values, limit], total += count));
        }

        return text + Totals(metric, values, sum, total);
    }

    private static string Totals(MetricInfo metric, string[] values, double sum, long count) =>
        Line(metric.Name + "_sum", metric.Labels, values, sum) + Line(metric.Name + "_count", metric.Labels, values, count);

    /// <summary>The format has escapes only for these three, so other control characters are replaced.</summary>
    private static string Escape(string value) =>
        !value.Any(character => character is '\\' or '"' || char.IsControl(character)) ? value
        : string.Concat(value.Select(character => character switch
        {
            '\\' or '"' => $"\\{character}",
            '\n' => "\\n",
            _ => char.IsControl(character) ? "\uFFFD" : $"{character}",
        }));

    private static string Text(IFormattable number) =>
        number.ToString(number is double ? "0.#########" : null, CultureInfo.InvariantCulture);
}
