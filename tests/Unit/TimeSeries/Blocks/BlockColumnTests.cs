using FsCheck;
using FsCheck.Fluent;
using Trefoil.Primitives;
using Trefoil.TimeSeries.Blocks;
using Trefoil.TimeSeries.Model;
using Trefoil.Unit.Testing;
using Xunit;

namespace Trefoil.Unit.TimeSeries.Blocks;

public class BlockColumnTests
{
    private static readonly double[] Odd = [-0.0, 0, double.Epsilon, double.MaxValue, 1e300, 1.0 / 3, 0.1 + 0.2, 9007199254740993, 1e15, 123456789012345.6, -1e-7];

    [Fact]
    public void Every_column_comes_back_bit_by_bit() =>
        Prop.ForAll(ArbMap.Default.ArbFor<ulong>(), seed =>
        {
            var random = new Prng(seed);
            var values = Values(random, 1 + random.Below(600));
            foreach (var type in new[] { FieldType.Float, FieldType.Integer, FieldType.Unsigned, FieldType.Boolean })
            {
                Assert.Equal(values, Read(Write(type, values), values.Length));
            }
        }).Check(Seeded.Config.WithMaxTest(500));

    [Theory]
    [InlineData("even times", 50)] // two bytes a group
    [InlineData("constant", 42)]
    [InlineData("booleans", 320)]
    [InlineData("two decimals", 2400)]
    [InlineData("counter", 2400)]
    [InlineData("thirds", 14_500)]
    public void Common_columns_are_small(string kind, int bytes)
    {
        var (random, value) = (new Prng(1), 5000L);
        var values = new ulong[2048];
        for (var i = 0; i < values.Length; i++)
        {
            value += random.Below(101) - 50;
            values[i] = kind switch
            {
                "even times" => (ulong)(1_700_000_000_000_000_000 + (10_000_000_000L * i)),
                "constant" => 7,
                "booleans" => (ulong)random.Below(2),
                "two decimals" => BitConverter.DoubleToUInt64Bits(value / 100.0),
                "counter" => (ulong)(value + (200L * i)),
                _ => BitConverter.DoubleToUInt64Bits(value / 3.0),
            };
        }

        Assert.InRange(Write(kind is "two decimals" or "thirds" ? FieldType.Float : FieldType.Integer, values).Length, 1, bytes);
    }

    [Fact]
    public void Bytes_that_are_no_column_fail_and_never_throw() =>
        Prop.ForAll(ArbMap.Default.ArbFor<ulong>(), seed =>
        {
            var random = new Prng(seed);
            var bytes = Write(FieldType.Float, Values(random, 1 + random.Below(300)));
            for (var i = 0; i < 3; i++)
            {
                bytes[random.Below(bytes.Length)] = (byte)random.Next();
            }

            var reader = new ByteReader(bytes.AsSpan(0, random.Below(bytes.Length + 1)));
            BlockColumn.Read(ref reader, new ulong[300], new ColumnBuffer());
        }).Check(Seeded.Config.WithMaxTest(2000));

    private static ulong[] Values(Prng random, int count)
    {
        var kind = random.Below(7);
        var (last, step) = (random.Next() >> random.Below(64), random.Next() >> random.Below(64));
        return [.. Enumerable.Range(0, count).Select(i => kind switch
        {
            0 => random.Next() >> random.Below(64),
            1 => last += step,
            2 => last += step + (ulong)random.Below(5),
            3 => BitConverter.DoubleToUInt64Bits(random.Below(100_000) / 100.0),
            4 => BitConverter.DoubleToUInt64Bits(random.Fraction()),
            5 => BitConverter.DoubleToUInt64Bits(Odd[random.Below(Odd.Length)]),
            _ => random.Chance(0.05) ? last = random.Next() : last,
        })];
    }

    private static byte[] Write(FieldType type, ulong[] values)
    {
        var writer = new ByteWriter();
        BlockColumn.Write(writer, type, values, null, new long[values.Length]);
        return writer.ToArray();
    }

    private static ulong[] Read(byte[] bytes, int count)
    {
        var reader = new ByteReader(bytes);
        var values = new ulong[count];
        BlockColumn.Read(ref reader, values, new ColumnBuffer());
        Assert.True(reader.Ended);
        return values;
    }
}
