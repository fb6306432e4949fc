using System.Numerics;

namespace Trefoil.KeyValue.Commands;

/// <summary>Call durations of one command in nanoseconds, to two significant digits, up to a second.</summary>
/// <remarks>Uses the HDR histogram layout (Tene): bucket width doubles every 128 counters, so it is at most 1% of the
/// value. Recording adds to one of 3072 counters. One writer at a time; readers copy with <see cref="Add"/>.</remarks>
internal sealed class LatencyHistogram
{
    private const int HalfBits = 7;
    private const int Half = 1 << HalfBits;
    private const int SubBuckets = 2 * Half;
    private const long Highest = 1_000_000_000;
    private const int Buckets = 23;
    private readonly long[] _counts = new long[(Buckets + 1) * Half];

    public long Total => _counts.Sum();

    public void Record(long nanoseconds, int calls = 1) =>
        _counts[IndexOf((ulong)Math.Clamp(nanoseconds, 1, Highest))] += calls;

    public void Add(LatencyHistogram other)
    {
        for (var i = 0; i < _counts.Length; i++)
        {
            _counts[i] += other._counts[i];
        }
    }

    /// <summary>The upper bound, in nanoseconds, of the bucket that contains this percentile (0..100).</summary>
    public long Percentile(double percentile)
    {
        var wanted = Math.Max(1, (long)((Math.Min(percentile, 100) / 100 * Total) + 0.5));
        var seen = 0L;
        for (var i = 0; i < _counts.Length; i++)
        {
            seen += _counts[i];
            if (seen >= wanted)
            {
                return UpperEnd(i);
            }
        }

        return 0;
    }

    /// <summary>Cumulative call counts at doubling times from 1 µs. Omits steps that add no calls.</summary>
    public IEnumerable<(long Micros, long Calls)> Doubling()
    {
        var (seen, told, total) = (0L, 0L, Total);
        var next = 0;
        for (var level = 1024UL; told < total; level *= 2)
        {
            // The last step ends beyond the last counter.
            var last = IndexOf(level);
            while (next <= last && next < _counts.Length)
            {
                seen += _counts[next++];
            }

            if (seen > told)
            {
                yield return (UpperEnd(last) / 1000, seen);
                told = seen;
            }
        }
    }

    private static int IndexOf(ulong value)
    {
        var bucket = 64 - BitOperations.LeadingZeroCount(value | (SubBuckets - 1)) - (HalfBits + 1);
        return ((bucket + 1) << HalfBits) + (int)(value >> bucket) - Half;
    }

    private static long UpperEnd(int index)
    {
        var bucket = Math.Max(0, (index >> HalfBits) - 1);
        var position = index < SubBuckets ? index : (index & (Half - 1)) + Half;
        return ((position + 1L) << bucket) - 1;
    }
}
