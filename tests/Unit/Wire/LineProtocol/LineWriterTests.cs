using System.Text;
using Trefoil.Primitives;
using Trefoil.Wire.LineProtocol;
using Xunit;
using static Trefoil.Unit.Wire.LineProtocol.LinePoint;

namespace Trefoil.Unit.Wire.LineProtocol;

public sealed class LineWriterTests
{
    [Fact]
    public void Each_part_is_escaped_by_its_own_rule()
    {
        var writer = new LineWriter().Begin("a b,c=d").Tag("k =", "v,\"").Text("f,=", "\" \\,").Float("g", 1e300);
        writer.End(null);

        Assert.Equal(
            """a\ b\,c=d,k\ \==v\," f\,\=="\" \\,",g=1e+300""" + "\n", Encoding.UTF8.GetString(writer.Written.Span));
    }

    [Theory]
    [InlineData(@"a\""b", @"a""b", @"a\""b")]
    [InlineData(@"a\\""b", @"a\""b", @"a\\""b")]
    [InlineData(@"a\=b", "a=b", "a=b")]
    public void Only_a_tag_keeps_the_backslash_before_a_quote(string written, string name, string tag)
    {
        var writer = new LineWriter().Begin(name).Tag("k", tag).Float(name, 1);
        writer.End(null);

        foreach (var line in new[] { Encoding.UTF8.GetBytes($"{written},k={written} {written}=1"), writer.Written })
        {
            var reader = new LineReader(line.Span);
            Assert.True(reader.Next());
            Assert.True(reader.ReadMeasurement(out var measurement));
            Assert.Equal(name, Encoding.UTF8.GetString(measurement));
            Assert.True(reader.NextTag(out _, out var value));
            Assert.Equal(tag, Encoding.UTF8.GetString(value));
            Assert.True(reader.NextField());
            Assert.Equal(name, Encoding.UTF8.GetString(reader.Name));
        }
    }

    [Fact]
    public void Numbers_of_any_bits_are_read_back()
    {
        var random = new Prng(1);
        for (var i = 0; i < 5000; i++)
        {
            var bits = random.Next() >> random.Below(64);
            var number = BitConverter.UInt64BitsToDouble(random.Next()) is var any && double.IsFinite(any) ? any : 0;
            var writer = new LineWriter().Begin("m")
                .Integer("i", (long)~bits).Unsigned("u", bits).Boolean("b", i % 2 == 0).Float("f", number);
            writer.End(-i);
            string[] fields =
            [
                Pair("i", $"int {(long)~bits}"), Pair("u", $"uint {bits}"), Pair("b", $"bool {i % 2 == 0}"),
                Pair("f", Value(ValueKind.Float, BitConverter.DoubleToUInt64Bits(number))),
            ];

            Assert.Equal([Write("m", [], fields, -i)], ReadAll(writer.Written.Span).Points);
        }
    }

    [Fact]
    public void What_the_protocol_cannot_say_is_misuse()
    {
        Assert.Throws<ArgumentException>(() => new LineWriter().Begin(""));
        Assert.Throws<ArgumentException>(() => new LineWriter().Begin("m").Tag("k", ""));
        Assert.Throws<ArgumentOutOfRangeException>(() => new LineWriter().Begin("m").Float("f", double.NaN));
        Assert.Throws<InvalidOperationException>(() => new LineWriter().Begin("m").End(1));
    }
}
