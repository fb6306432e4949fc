using Trefoil.Http;

namespace Trefoil.Node.Context;

/// <summary>Client requests to one data model since the previous sample. The p99 is null without any.</summary>
internal sealed record ModelLoad(double PerSecond, double? P99Seconds)
{
    /// <summary>Computes the load from bucket counts. Each wait counts as the latency of one of the requests.</summary>
    public static ModelLoad Of(double seconds, long[] requests, long[] waits)
    {
        var (count, both) = (requests.Sum(), requests.Zip(waits, (ran, waited) => ran + waited).ToArray());
        return new(count / seconds, count == 0 ? null : Timings.QuantileSeconds(both, 1 - (0.01 * count / both.Sum())));
    }
}

/// <summary>A node's load at one time, in Unix milliseconds. <c>Cpu</c> is in cores.</summary>
internal sealed record VitalSample(
    long Time, ModelLoad Keys, ModelLoad Assertions, ModelLoad Timeseries, double LagSeconds, long MemoryBytes,
    double Cpu, long DiskFreeBytes);

/// <summary>A node's samples of the last ten minutes. Any thread.</summary>
internal sealed class Vitals
{
    public static readonly TimeSpan Interval = TimeSpan.FromSeconds(2);

    private static readonly int Capacity = (int)(TimeSpan.FromMinutes(10) / Interval);

    private readonly Queue<VitalSample> _samples = new();

    /// <summary>The samples taken after a time, oldest first.</summary>
    public IReadOnlyList<VitalSample> Since(long unixMs)
    {
        lock (_samples)
        {
            return [.. _samples.Where(sample => sample.Time > unixMs)];
        }
    }

    public void Add(VitalSample sample)
    {
        lock (_samples)
        {
            _samples.Enqueue(sample);
            if (_samples.Count > Capacity)
            {
                _samples.Dequeue();
            }
        }
    }
}
