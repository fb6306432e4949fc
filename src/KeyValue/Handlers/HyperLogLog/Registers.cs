using System.Buffers.Binary;
using System.Numerics;

namespace Trefoil.KeyValue.Handlers.HyperLogLog;

/// <summary>Redis' HyperLogLog mathematics: the register that an element raises, and the estimator.</summary>
internal static class Registers
{
    public const int Count = 1 << IndexBits;

    /// <summary>A register has six bits.</summary>
    public const int MaxValue = 63;

    private const int IndexBits = 14;
    private const int RankBits = 64 - IndexBits;

    /// <summary>1 / (2 ln 2).</summary>
    private const double Alpha = 0.721347520444481703680;

    /// <summary>The register of an element, and the least value that it has once the element is added.</summary>
    public static (int Index, int Value) Of(ReadOnlySpan<byte> element)
    {
        var hash = Murmur64A(element);
        return ((int)(hash % Count), 1 + BitOperations.TrailingZeroCount((hash >> IndexBits) | (1UL << RankBits)));
    }

    /// <summary>Ertl's improved estimator (arXiv:1702.01284), for registers of one byte each.</summary>
    public static long Estimate(ReadOnlySpan<byte> registers)
    {
        const double m = Count;
        Span<int> histogram = stackalloc int[MaxValue + 1];
        histogram.Clear();
        foreach (var value in registers)
        {
            histogram[value]++;
        }

        var z = m * Tau((m - histogram[RankBits + 1]) / m);
        for (var value = RankBits; value > 0; value--)
        {
            z = (z + histogram[value]) * 0.5;
        }

        z += m * Sigma(histogram[0] / m);
        var estimate = Math.Round(Alpha * m * m / z, MidpointRounding.AwayFromZero);

        // Only forged registers overflow. The result is Valkey's, and reads as "not cached" in a header.
        return estimate < long.MaxValue ? (long)estimate : long.MinValue;
    }

    private static double Sigma(double x)
    {
        if (x == 1)
        {
            return double.PositiveInfinity;
        }

        var (sum, before) = (x, double.NaN);
        for (var weight = 1.0; sum != before; weight *= 2)
        {
            x *= x;
            (before, sum) = (sum, sum + (x * weight));
        }

        return sum;
    }

    private static double Tau(double x)
    {
        if (x is 0 or 1)
        {
            return 0;
        }

        var (sum, before) = (1 - x, double.NaN);
        for (var weight = 0.5; sum != before; weight /= 2)
        {
            x = Math.Sqrt(x);
            (before, sum) = (sum, sum - ((1 - x) * (1 - x) * weight));
        }

        return sum / 3;
    }

    /// <summary>Appleby's MurmurHash64A with Redis' seed.</summary>
    private static ulong Murmur64A(ReadOnlySpan<byte> bytes)
    {
        const ulong factor = 0xc6a4a7935bd1e995;
        var hash = 0xadc83b19 ^ ((ulong)bytes.Length * factor);
        for (; bytes.Length >= sizeof(ulong); bytes = bytes[sizeof(ulong)..])
        {
            hash = (hash ^ (Fold(BinaryPrimitives.ReadUInt64LittleEndian(bytes) * factor) * factor)) * factor;
        }

        for (var i = 0; i < bytes.Length; i++)
        {
            hash ^= (ulong)bytes[i] << (8 * i);
        }

        return Fold(Fold(bytes.IsEmpty ? hash : hash * factor) * factor);

        static ulong Fold(ulong word) => word ^ (word >> 47);
    }
}
