using System.Text;
using Trefoil.TimeSeries.InfluxQl;
using Trefoil.Unit.Testing;
using Xunit;

namespace Trefoil.Unit.TimeSeries.InfluxQl;

/// <summary>The golden file has what InfluxDB 1.6.7 answered.</summary>
public sealed class ParserTests
{
    [Fact]
    public void What_is_wrong_with_a_query_is_said_in_the_words_of_influxdb()
    {
        var transcript = new StringBuilder();
        foreach (var part in Golden.Read("TimeSeries", "influxql-errors").TrimEnd('\n').Split("\n\n"))
        {
            var query = part[..part.IndexOf("\n----", StringComparison.Ordinal)];
            var answer = ParsedQuery.Parse(query) is ParsedQuery.Failed failed ? failed.Error : "parsed";
            transcript.Append($"{query}\n----\n{answer}\n\n");
        }

        Golden.Check("TimeSeries", "influxql-errors", transcript.ToString());
    }

    [Theory]
    [InlineData("1 + 2 * 3", "1", "+", "2 * 3")]
    [InlineData("a = 1 OR b = 2 AND c = 3", "a = 1", "OR", "b = 2 AND c = 3")]
    [InlineData("a = 1 AND b = 2 OR c = 3", "a = 1 AND b = 2", "OR", "c = 3")]
    [InlineData("a - b - c", "a - b", "-", "c")]
    [InlineData("-x", "-1", "*", "x")]
    [InlineData("a / -x", "a", "/", "-1 * x")]
    [InlineData("host =~ /a\\/b/", "host", "=~", "/a\\/b/")]
    [InlineData("\"select\" <> 'it\\'s'", "\"select\"", "!=", "'it\\'s'")]
    [InlineData("time >= now() - 90m", "time", ">=", "now() - 90m")]
    public void A_condition_is_read_as_it_binds(string condition, string left, string op, string right)
    {
        var binary = Assert.IsType<Expression.Binary>(Select($"SELECT v FROM m WHERE {condition}").Condition);

        Assert.Equal((left, op, right), (binary.Left.ToString(), binary.Op.Text(), binary.Right.ToString()));
        Assert.Equal($"{binary}", $"{Select($"SELECT v FROM m WHERE {binary}").Condition}");
    }

    [Fact]
    public void Bound_parameters_are_values_and_never_more_text()
    {
        var parameters = new Dictionary<string, object> { ["host"] = "a' OR 'b' = 'b", ["n"] = 5L };

        Assert.Equal(@"host = 'a\' OR \'b\' = \'b' AND v > 5", Select("SELECT v FROM m WHERE host = $host AND v > $n", parameters).Condition!.ToString());
    }

    [Fact]
    public void Nesting_ends_at_a_limit_and_not_with_the_stack() =>
        Assert.Contains("nested deeper", Assert.IsType<ParsedQuery.Failed>(ParsedQuery.Parse("SELECT v FROM m WHERE " + new string('(', 100_000))).Error, StringComparison.Ordinal);

    [Theory]
    [InlineData("1h30m", 5_400_000_000_000, "90m")]
    [InlineData("1w", 604_800_000_000_000, "1w")]
    [InlineData("1500u", 1_500_000, "1500u")]
    [InlineData("7ns", 7, "7ns")]
    public void Durations_are_read_and_written(string text, long ns, string written) =>
        Assert.Equal((ns, written), (Durations.Parse(text).Ns, Durations.Text(ns)));

    [Theory]
    [InlineData("2020-01-01", 1_577_836_800_000_000_000)]
    [InlineData("2020-01-01 00:00:01.5", 1_577_836_801_500_000_000)]
    [InlineData("2020-01-01T00:00:00.000000001Z", 1_577_836_800_000_000_001)]
    [InlineData("1969-12-31T23:59:59.999999999Z", -1L)]
    [InlineData("2020-01-01T01:00:00+01:00", 1_577_836_800_000_000_000)]
    [InlineData("2020-01-01x", null)]
    public void Times_are_read_to_the_nanosecond(string text, long? ns) => Assert.Equal(ns, TimeText.Parse(text, null));

    [Theory]
    [InlineData(-1, "1969-12-31T23:59:59.999999999Z")]
    [InlineData(1_577_836_801_500_000_000, "2020-01-01T00:00:01.5Z")]
    [InlineData(long.MinValue, "1677-09-21T00:12:43.145224192Z")]
    public void Times_are_written_to_the_nanosecond(long ns, string text) => Assert.Equal(text, TimeText.Format(ns));

    private static Statement.Select Select(string query, Dictionary<string, object>? parameters = null) =>
        Assert.IsType<Statement.Select>(Assert.Single(Assert.IsType<ParsedQuery.Parsed>(ParsedQuery.Parse(query, parameters)).Statements));
}
