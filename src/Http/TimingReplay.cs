using System.Diagnostics.Metrics;
using OpenTelemetry.Metrics;

namespace Trefoil.Http;

/// <summary>Copies <see cref="Timings"/> into OpenTelemetry histograms, which cannot take finished buckets.</summary>
/// <remarks>Each new duration is recorded as the mean of its bucket, so counts and sums are preserved.</remarks>
internal sealed class TimingReplay : IDisposable
{
    private readonly Meter _meter = new(MetricRegistry.MeterName);
    private readonly Dictionary<(string Metric, string Labels), TimingBucket[]> _copied = [];
    private readonly List<(MetricInfo Metric, Histogram<double> Target)> _histograms;

    public TimingReplay(IEnumerable<MetricInfo> metrics) => _histograms =
    [
        .. metrics.Where(metric => metric.Timings is not null)
            .Select(metric => (metric, _meter.CreateHistogram<double>(metric.Name, "s", metric.Help))),
    ];

    /// <summary>Null for an instrument that is not one of these.</summary>
    public MetricStreamConfiguration? ViewOf(Instrument instrument) => instrument.Meter != _meter ? null
        : new ExplicitBucketHistogramConfiguration
        {
            Boundaries = Array.ConvertAll(Timings.BoundNanos, nanos => nanos / 1e9),
            RecordMinMax = false,
            CardinalityLimit = 16,
        };

    public void CatchUp()
    {
        foreach (var (metric, target) in _histograms)
        {
            foreach (var (timings, labels) in metric.Timings!())
            {
                var series = (metric.Name, string.Join('\n', labels));
                var (before, now) = (_copied.GetValueOrDefault(series), _copied[series] = timings.Read());
                Copy(before ?? new TimingBucket[now.Length], now, target, MetricInfo.Tags(metric.Labels, labels));
            }
        }
    }

    public void Dispose() => _meter.Dispose();

    private static void Copy(
        TimingBucket[] before, TimingBucket[] now, Histogram<double> target, KeyValuePair<string, object?>[] tags)
    {
        var bounds = Timings.BoundNanos;
        for (var i = 0; i < now.Length; i++)
        {
            // A bucket may be read between the updates of its sum and its count, which can push the mean out of it.
            var count = now[i].Count - before[i].Count;
            var mean = Math.Clamp(
                (now[i].Nanos - before[i].Nanos) / Math.Max(1.0, count), i == 0 ? 0 : bounds[i - 1] + 1,
                i < bounds.Length ? bounds[i] : double.MaxValue);
            for (; count > 0; count--)
            {
                target.Record(mean / 1e9, tags);
            }
        }
    }
}
