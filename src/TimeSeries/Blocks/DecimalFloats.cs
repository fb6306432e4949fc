using System.Numerics;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using System.Runtime.Intrinsics;
using System.Runtime.Intrinsics.X86;

namespace Trefoil.TimeSeries.Blocks;

/// <summary>Floats that are short decimals, as 21.37 is, as integers and one power of ten: most gauges. Lossless: each value is tried before.</summary>
/// <remarks>
/// A decimal of up to 15 digits is the float nearest to n / 10^e; n and 10^e are floats exactly, and a division gives the nearest float, so it gives the same one back.
/// Afroozeh, Kuffo and Boncz, "ALP", 2023, build on the same; theirs has exceptions, ours leaves the whole block to <see cref="XorFloats"/>.
/// </remarks>
internal static class DecimalFloats
{
    private const long MaxInteger = 1L << 51; // conversions of vectors are exact below it

    /// <summary>Adding an integer below <see cref="MaxInteger"/> to this float's bits adds it to its value.</summary>
    private const double Carrier = 3 * MaxInteger;

    private static readonly double[] Powers = [1, 1e1, 1e2, 1e3, 1e4, 1e5, 1e6, 1e7, 1e8, 1e9, 1e10, 1e11, 1e12, 1e13, 1e14];

    /// <summary>The integers that the values are at the lowest power of ten that fits all; -1 if none does.</summary>
    public static int TryScale(ReadOnlySpan<ulong> values, Span<long> integers)
    {
        var (exponent, tooLow) = (0, 0); // those before tooLow were tried at a lower power only
        for (var i = 0; i < values.Length; i++)
        {
            while (!TryScale(values[i], Powers[exponent], out integers[i]))
            {
                if (++exponent == Powers.Length)
                {
                    return -1;
                }

                tooLow = i;
            }
        }

        // What was exact at a lower power is at a higher one, unless it gets too long.
        for (var i = 0; i < tooLow; i++)
        {
            if (!TryScale(values[i], Powers[exponent], out integers[i]))
            {
                return -1;
            }
        }

        return exponent;
    }

    /// <summary>Turns integers back into the bits of floats, in place.</summary>
    public static void Unscale(Span<long> integers, int exponent)
    {
        var power = Powers[exponent];
        var floats = MemoryMarshal.Cast<long, double>(integers);
        var at = 0;
        var (carrier, powers) = (new Vector<double>(Carrier), new Vector<double>(power));
        for (; at <= integers.Length - Vector<long>.Count; at += Vector<long>.Count)
        {
            // Before AVX-512 there is no instruction that converts a vector of 64-bit integers.
            var carried = Vector.AsVectorDouble(new Vector<long>(integers[at..]) + Vector.AsVectorInt64(carrier));
            ((carried - carrier) / powers).CopyTo(floats[at..]);
        }

        for (; at < integers.Length; at++)
        {
            floats[at] = integers[at] / power;
        }
    }

    /// <summary>Whether a byte is an exponent that <see cref="TryScale(ReadOnlySpan{ulong}, Span{long})"/> gives.</summary>
    public static bool IsExponent(int exponent) => exponent < Powers.Length;

    /// <summary>The nearest integer, and of two the even one. If it is too large, one of the limits.</summary>
    /// <remarks>This is one instruction, while a cast of <c>Math.Round</c> also tests for the limits.</remarks>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static long Nearest(double value) =>
        Sse2.X64.IsSupported ? Sse2.X64.ConvertToInt64(Vector128.CreateScalarUnsafe(value)) : (long)Math.Round(value);

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static bool TryScale(ulong bits, double power, out long integer)
    {
        var scaled = integer = Nearest(BitConverter.UInt64BitsToDouble(bits) * power);
        return scaled is > -MaxInteger and < MaxInteger && BitConverter.DoubleToUInt64Bits(scaled / power) == bits;
    }
}
