using System.Text;
using Trefoil.Wire.LineProtocol;
using Xunit;
using static Trefoil.Unit.Wire.LineProtocol.LinePoint;

namespace Trefoil.Unit.Wire.LineProtocol;

public sealed class LineReaderTests
{
    [Theory]
    [InlineData("a\na v=1", "missing fields")]
    [InlineData("a v=\na v=1", "missing field value")]
    [InlineData("a v=1 soon\na v=1", "a timestamp is a whole number")]
    [InlineData("a v=1x\na v=1", "invalid number")]
    [InlineData("a v=1\0i\na v=1", "invalid number")]
    [InlineData("a v=1\0u\na v=1", "invalid number")]
    [InlineData("a v=yes\na v=1", "invalid field format")]
    [InlineData("a v=truth\na v=1", "invalid boolean")]
    [InlineData("a v=\"one\na v=1", "unbalanced quotes")]
    [InlineData("a,b v=1\na v=1", "missing tag")]
    [InlineData("a,b=c=d v=1\na v=1", "needs a backslash")]
    [InlineData("a v=1 9223372036854775807\na v=1", "outside of the years")]
    [InlineData("a v=1 9223372036854775808\na v=1", "no 64-bit number")]
    [InlineData("a v=1 18446744073709551617\na v=1", "no 64-bit number")]
    [InlineData("a v=1 12-3\na v=1", "no 64-bit number")]
    public void A_problem_costs_its_line_and_no_other(string text, string problem)
    {
        var (points, problems) = ReadAll(Encoding.UTF8.GetBytes(text));

        Assert.Equal(["a [] [v = float 1,] 0"], points);
        Assert.StartsWith("1: ", Assert.Single(problems), StringComparison.Ordinal);
        Assert.Contains(problem, problems[0], StringComparison.Ordinal);
    }

    [Fact]
    public void A_text_may_go_over_lines_and_lines_are_counted_all_the_same()
    {
        var (points, problems) = ReadAll("a v=\"1\n2\",w=1i\r\n\r\n  # nothing\r\na v=?\r\n"u8);

        Assert.Equal(["a [] [v = text 310A32, w = int 1,] 0"], points);
        Assert.StartsWith("5: ", Assert.Single(problems), StringComparison.Ordinal);
    }

    [Fact]
    public void A_point_that_nobody_looks_at_is_passed_over_whole()
    {
        var lines = new LineReader("a,b=c v=\"1\n2\",w=1i 5\nb v=1"u8);

        Assert.True(lines.Next());
        Assert.True(lines.Next());
        Assert.Equal("b"u8, lines.Series);
        Assert.False(lines.Next());
    }

    [Theory]
    [InlineData(TimePrecision.Seconds, "2", 2_000_000_000)]
    [InlineData(TimePrecision.Hours, "-1", -3_600_000_000_000)]
    [InlineData(TimePrecision.Milliseconds, "", 1_234_000_000)]
    internal void Times_are_in_the_unit_asked_for_and_the_present_is_cut_to_it(TimePrecision unit, string written, long time) =>
        Assert.Equal([$"a [] [v = float 1,] {time}"], ReadAll(Encoding.UTF8.GetBytes("a v=1 " + written), unit, now: 1_234_567_890).Points);

    [Fact]
    public void Only_a_quote_and_a_backslash_are_escaped_in_a_string() => Assert.Equal(
        ["""p [] [s = text C:\temp\new\readme.txt"\n\,] 1"""],
        ReadAll("""p s="C:\temp\new\readme.txt\"\\n\\" 1"""u8).Points);

    [Fact]
    public void The_present_before_1970_is_cut_downwards() =>
        Assert.Equal(["a [] [v = float 1,] -2000000000"], ReadAll("a v=1"u8, TimePrecision.Seconds, now: -1_000_000_001).Points);

    [Theory]
    [InlineData("0.1")]
    [InlineData("9007199254740993")]
    [InlineData("0.000000000000000000001")]
    [InlineData("123456789012345678901234567890")]
    [InlineData("1.7976931348623157e308")]
    [InlineData("4.9e-324")]
    [InlineData("-0")]
    public void A_number_is_the_nearest_double(string written)
    {
        var lines = new LineReader(Encoding.ASCII.GetBytes("a v=" + written));

        Assert.True(lines.Next() && lines.NextField());
        Assert.Equal(BitConverter.DoubleToUInt64Bits(double.Parse(written, System.Globalization.CultureInfo.InvariantCulture)), lines.Bits);
    }
}
