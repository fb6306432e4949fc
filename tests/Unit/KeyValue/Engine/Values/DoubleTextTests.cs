using System.Text;
using Trefoil.KeyValue.Engine.Encodings;
using Xunit;

namespace Trefoil.Unit.KeyValue.Engine.Values;

public sealed class DoubleTextTests
{
    [Theory]
    [InlineData("1", 1.0)]
    [InlineData("-1.5e3", -1500.0)]
    [InlineData(".5", 0.5)]
    [InlineData("5.", 5.0)]
    [InlineData("+5", 5.0)]
    [InlineData("1e-320", 1e-320)]
    [InlineData("0e99999999999", 0.0)]
    [InlineData("INF", double.PositiveInfinity)]
    [InlineData("-infinity", double.NegativeInfinity)]
    public void A_decimal_number_or_infinity_is_a_double(string text, double expected)
    {
        Assert.True(DoubleText.TryParse(Encoding.ASCII.GetBytes(text), out var value));
        Assert.Equal(expected, value);
    }

    [Theory]
    [InlineData("")]
    [InlineData(" 1")]
    [InlineData("1 ")]
    [InlineData("1e")]
    [InlineData("0x")]
    [InlineData("nan")]
    [InlineData("1e400")]
    [InlineData("1e-400")]
    [InlineData("0x10")]
    [InlineData("1\0")]
    [InlineData("--1")]
    [InlineData("infinit")]
    public void Other_text_and_what_a_double_cannot_hold_is_refused(string text) =>
        Assert.False(DoubleText.TryParse(Encoding.ASCII.GetBytes(text), out _));

    [Theory]
    [InlineData("", 0.0)]
    [InlineData("7\0junk", 7.0)]
    [InlineData("1e400", double.PositiveInfinity)]
    public void An_end_of_a_range_may_be_empty_or_overflow(string text, double expected)
    {
        Assert.True(DoubleText.TryParseBound(Encoding.ASCII.GetBytes(text), out var value));
        Assert.Equal(expected, value);
        Assert.False(DoubleText.TryParseBound("1 "u8, out _));
        Assert.False(DoubleText.TryParseBound(" 1"u8, out _));
        Assert.False(DoubleText.TryParseBound("nan"u8, out _));
    }
}
