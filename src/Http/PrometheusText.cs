using System.Globalization;
using System.Text;
using OpenTelemetry;
using OpenTelemetry.Metrics;

namespace Trefoil.Http;

/// <summary>Writes Prometheus' text format 0.0.4. OpenTelemetry's own exporter for it has no stable release.</summary>
internal sealed class PrometheusText(IReadOnlyDictionary<string, MetricInfo> metrics) : BaseExporter<Metric>
{
    private readonly StringBuilder _text = new();

    /// <summary>What was exported since the last call.</summary>
    public string Take()
    {
        var text = _text.ToString();
        _text.Clear();
        return text;
    }

    public override ExportResult Export(in Batch<Metric> batch)
    {
        foreach (var metric in batch)
        {
            var (info, isFirst) = (metrics[metric.Name], true);
            foreach (ref readonly var point in metric.GetMetricPoints())
            {
                _text.Append(isFirst ? $"# HELP {info.Name} {info.Help}\n# TYPE {info.Name} {info.Type}\n" : "");
                Write(info, in point);
                isFirst = false;
            }
        }

        return ExportResult.Success;
    }

    private void Write(MetricInfo info, in MetricPoint point)
    {
        var labels = new string[info.Labels.Length];
        foreach (var (key, value) in point.Tags)
        {
            // Values are route patterns, methods and numbers, which need no escaping.
            if (Array.IndexOf(info.Labels, key) is >= 0 and var index)
            {
                labels[index] = $"{key}=\"{value}\"";
            }
        }

        if (info.Type is "gauge" or "counter")
        {
            Line(info.Name, labels, info.Type == "gauge" ? point.GetGaugeLastValueLong() : point.GetSumLong());
            return;
        }

        var count = 0L;
        foreach (var bucket in point.GetHistogramBuckets())
        {
            var bound = double.IsFinite(bucket.ExplicitBound) ? Text(bucket.ExplicitBound) : "+Inf";
            Line(info.Name + "_bucket", [.. labels, $"le=\"{bound}\""], count += bucket.BucketCount);
        }

        Line(info.Name + "_sum", labels, point.GetHistogramSum());
        Line(info.Name + "_count", labels, point.GetHistogramCount());
    }

    private void Line(string name, string[] labels, IFormattable value) =>
        _text.Append(name).Append(labels.Length > 0 ? $"{{{string.Join(',', labels)}}} " : " ")
            .Append(Text(value)).Append('\n');

    private static string Text(IFormattable number) => number.ToString(null, CultureInfo.InvariantCulture);
}
