namespace Trefoil.Cli.Bench;

/// <summary>Counts and latencies of one kind of request. Percentiles are at most 1 % too high. Thread-safe.</summary>
internal sealed class Tally
{
    private const double Growth = 1.01;

    private readonly Lock _lock = new();
    private readonly long[] _buckets = new long[2400]; // Bucket i ends at 1.01^i µs; the last is beyond six hours.

    /// <summary>Requests that succeeded. Only they have a latency.</summary>
    public long Requests { get; private set; }

    public long Errors { get; private set; }

    public string? FirstError { get; private set; }

    public TimeSpan Max { get; private set; }

    public void Record(TimeSpan latency, string? error)
    {
        var bucket = (int)Math.Ceiling(Math.Log(Math.Max(1, latency.TotalMicroseconds), Growth));
        lock (_lock)
        {
            if (error is not null)
            {
                (Errors, FirstError) = (Errors + 1, FirstError ?? error);
                return;
            }

            _buckets[Math.Min(bucket, _buckets.Length - 1)]++;
            (Requests, Max) = (Requests + 1, latency > Max ? latency : Max);
        }
    }

    /// <summary>The latency in ms that this many per mille of the requests did not exceed; null without requests.</summary>
    public double? Milliseconds(int perMille)
    {
        lock (_lock)
        {
            var left = ((Requests * perMille) + 999) / 1000;
            var bucket = Array.FindIndex(_buckets, count => (left -= count) <= 0);
            return Requests == 0 ? null : Math.Round(Math.Min(Math.Pow(Growth, bucket), Max.TotalMicroseconds) / 1000, 3);
        }
    }
}
