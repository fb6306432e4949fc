namespace Trefoil.TimeSeries.Model;

/// <summary>What the values of a block come to. Of texts only the count means anything.</summary>
/// <param name="Count">How many, at least one.</param>
/// <param name="Sum">Of floats in the order of time; of integers modulo 2^64; of booleans how many are true.</param>
/// <param name="Min">The lowest; false is below true.</param>
/// <param name="MinTimeNs">When it was first the lowest.</param>
/// <param name="Max">The highest.</param>
/// <param name="MaxTimeNs">When it was first the highest.</param>
/// <param name="First">The earliest.</param>
/// <param name="Last">The latest.</param>
internal readonly record struct BlockSummary(
    int Count, FieldValue Sum, FieldValue Min, long MinTimeNs, FieldValue Max, long MaxTimeNs, FieldValue First, FieldValue Last)
{
    internal static BlockSummary Of(FieldType type, ReadOnlySpan<long> times, ReadOnlySpan<ulong> values)
    {
        var (sum, min, max) = type switch
        {
            FieldType.Float => Floats(values),
            FieldType.Integer => Integers(values),
            _ => Unsigned(values),
        };
        FieldValue Value(ulong bits) => new(type, bits);
        return new BlockSummary(
            values.Length, Value(sum), Value(values[min]), times[min], Value(values[max]), times[max], Value(values[0]), Value(values[^1]));
    }

    private static (ulong Sum, int Min, int Max) Floats(ReadOnlySpan<ulong> values)
    {
        var (min, max, sum) = (0, 0, 0.0);
        var (low, high) = (double.PositiveInfinity, double.NegativeInfinity);
        for (var i = 0; i < values.Length; i++)
        {
            var value = BitConverter.UInt64BitsToDouble(values[i]);
            sum += value;
            (low, min) = value < low ? (value, i) : (low, min);
            (high, max) = value > high ? (value, i) : (high, max);
        }

        return (BitConverter.DoubleToUInt64Bits(sum), min, max);
    }

    private static (ulong Sum, int Min, int Max) Integers(ReadOnlySpan<ulong> values)
    {
        var (min, max, sum) = (0, 0, 0ul);
        for (var i = 0; i < values.Length; i++)
        {
            sum += values[i];
            min = (long)values[i] < (long)values[min] ? i : min;
            max = (long)values[i] > (long)values[max] ? i : max;
        }

        return (sum, min, max);
    }

    private static (ulong Sum, int Min, int Max) Unsigned(ReadOnlySpan<ulong> values)
    {
        var (min, max, sum) = (0, 0, 0ul);
        for (var i = 0; i < values.Length; i++)
        {
            sum += values[i];
            min = values[i] < values[min] ? i : min;
            max = values[i] > values[max] ? i : max;
        }

        return (sum, min, max);
    }
}
