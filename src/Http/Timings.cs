namespace Trefoil.Http;

/// <summary>A histogram of durations in plain arrays, cheap enough for every command. Any thread may read it.</summary>
internal sealed class Timings
{
    /// <summary>The upper bounds of the buckets, from 1 µs to 10 s. One more bucket takes the rest.</summary>
    public static readonly long[] BoundNanos =
    [
        1_000, 2_500, 5_000, 10_000, 25_000, 50_000, 100_000, 250_000, 500_000, 1_000_000, 2_500_000, 5_000_000,
        10_000_000, 25_000_000, 50_000_000, 100_000_000, 250_000_000, 500_000_000, 1_000_000_000, 2_500_000_000,
        5_000_000_000, 10_000_000_000,
    ];

    private readonly TimingBucket[] _buckets = new TimingBucket[BoundNanos.Length + 1];
    private volatile Timings[] _parts = [];

    /// <summary>Records a duration <paramref name="count"/> times. From any thread.</summary>
    public void Record(TimeSpan took, int count = 1)
    {
        var nanos = took.Ticks * TimeSpan.NanosecondsPerTick;
        ref var bucket = ref BucketOf(nanos);
        Interlocked.Add(ref bucket.Nanos, nanos * count);
        Interlocked.Add(ref bucket.Count, count);
    }

    /// <summary>For a histogram that only one thread writes.</summary>
    public void RecordUnshared(long nanos, int count = 1)
    {
        ref var bucket = ref BucketOf(nanos);
        bucket.Nanos += nanos * count;
        bucket.Count += count;
    }

    /// <summary>A histogram for another writer, which <see cref="Read"/> includes. One caller at a time.</summary>
    public Timings AddPart()
    {
        _parts = [.. _parts, new Timings()];
        return _parts[^1];
    }

    /// <summary>A view of several histograms as one.</summary>
    public static Timings Sum(IEnumerable<Timings> parts) => new() { _parts = [.. parts] };

    /// <summary>A copy of the buckets. They are not cumulative.</summary>
    public TimingBucket[] Read()
    {
        TimingBucket[] sum = [.. _buckets];
        foreach (var part in _parts)
        {
            var buckets = part._parts.Length == 0 ? part._buckets : part.Read();
            for (var i = 0; i < sum.Length; i++)
            {
                sum[i].Count += buckets[i].Count;
                sum[i].Nanos += buckets[i].Nanos;
            }
        }

        return sum;
    }

    /// <summary>Interpolates within a bucket, as Prometheus does. Null if the buckets are empty.</summary>
    public static double? QuantileSeconds(IReadOnlyList<long> counts, double quantile)
    {
        var rank = quantile * counts.Sum();
        for (var i = 0; rank > 0 && i < BoundNanos.Length; rank -= counts[i++])
        {
            if (rank <= counts[i])
            {
                var lower = i == 0 ? 0 : BoundNanos[i - 1];
                return (lower + ((BoundNanos[i] - lower) * rank / counts[i])) / 1e9;
            }
        }

        return rank > 0 ? BoundNanos[^1] / 1e9 : null;
    }

    private ref TimingBucket BucketOf(long nanos)
    {
        // Most commands are in the first buckets, where a scan beats a binary search.
        var (bounds, index) = (BoundNanos, 0);
        while (index < bounds.Length && nanos > bounds[index])
        {
            index++;
        }

        return ref _buckets[index];
    }
}

/// <summary>The durations in one bucket: their number and their sum.</summary>
internal struct TimingBucket
{
    public long Count;
    public long Nanos;
}
