using Trefoil.Primitives;
using Trefoil.TimeSeries.Blocks;
using Xunit;

namespace Trefoil.Unit.TimeSeries.Blocks;

/// <summary>Vectors and intrinsics must give what plain arithmetic gives, since the results are stored.</summary>
public class DecimalFloatsTests
{
    private const long Largest = (1L << 51) - 1;

    [Fact]
    public void Vectors_unscale_as_single_divisions_do()
    {
        var random = new Prng(1);
        long[] edges = [0, 1, -1, Largest, -Largest, int.MaxValue, int.MinValue, 1L << 32];
        var others = Enumerable.Range(0, 1001).Select(_ => (long)random.Next() >> (13 + random.Below(50)));
        long[] integers = [.. edges, .. others];
        for (var (exponent, power) = (0, 1.0); DecimalFloats.IsExponent(exponent); exponent++, power *= 10)
        {
            long[] unscaled = [.. integers];
            DecimalFloats.Unscale(unscaled, exponent);
            Assert.Equal(integers.Select(integer => BitConverter.DoubleToInt64Bits(integer / power)), unscaled);
        }
    }

    [Fact]
    public void The_nearest_integer_is_the_one_that_rounding_gives()
    {
        var random = new Prng(1);
        double[] edges = [0, 0.5, 1.5, 2.5, 0.49999999999999994, double.Epsilon, Largest + 0.5, 1L << 53, 1L << 62];
        var others = Enumerable.Range(0, 1000).Select(_ => Math.ScaleB(random.Fraction(), random.Below(62)));
        foreach (var value in edges.Concat(others).SelectMany(value => new[] { value, -value }))
        {
            Assert.Equal((long)Math.Round(value), DecimalFloats.Nearest(value));
        }
    }

    [Theory]
    [InlineData(21.37, 2)]
    [InlineData(Largest, 0)]
    [InlineData(-Largest, 0)]
    [InlineData(Largest + 1, -1)]
    [InlineData(-Largest - 1, -1)]
    [InlineData(long.MinValue, -1)]
    [InlineData(1e300, -1)]
    [InlineData(-0.0, -1)]
    [InlineData(double.NaN, -1)]
    [InlineData(double.NegativeInfinity, -1)]
    public void Only_short_decimals_are_scaled(double value, int exponent) =>
        Assert.Equal(exponent, DecimalFloats.TryScale([BitConverter.DoubleToUInt64Bits(value)], new long[1]));
}
