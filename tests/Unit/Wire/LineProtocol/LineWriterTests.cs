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
