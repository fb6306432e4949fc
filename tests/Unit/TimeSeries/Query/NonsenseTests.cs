using Trefoil.Primitives;
using Trefoil.TimeSeries.InfluxQl;
using Trefoil.TimeSeries.Query;
using Trefoil.Unit.Testing;
using Xunit;

namespace Trefoil.Unit.TimeSeries.Query;

/// <summary>Whatever a client sends, it gets an answer or an error, and no query runs for ever.</summary>
public sealed class NonsenseTests
{
    private static readonly string[] Words =
    [
        "SELECT", "FROM", "WHERE", "GROUP", "BY", "AND", "OR", "(", ")", ",", "*", "+", "-", "/", "%", "=", "!=", "=~", "!~", "<", ">", "&", "::", ".", ";", "'", "\"", "\\", "$", "--", "/*",
        "m", "v", "host", "time", "now()", "5", "-1", "0", "2.5", "1m", "0s", "99999w", "9223372036854775807", "99999999999999999999", "'a'", "'2020-01-01'", "/a/", "/(/", "true", "AS", "LIMIT", "tz('UTC')", "fill(", "µ", "\n",
    ];

    [Fact]
    [Trait(Soak.Trait, "yes")]
    public void Random_words_are_read_or_refused()
    {
        var random = new Prng(1);
        for (var i = 0; i < Soak.Times(20_000, 1_000_000); i++)
        {
            var text = string.Join(random.Chance(0.8) ? " " : "", Enumerable.Range(0, 1 + random.Below(12)).Select(_ => Words[random.Below(Words.Length)]));

            Assert.NotNull(ParsedQuery.Parse(random.Chance(0.7) ? "SELECT v FROM m " + text : text));
        }
    }

    [Fact]
    [Trait(Soak.Trait, "yes")]
    public void Random_questions_are_answered_or_refused()
    {
        using var store = new AskedStore(new QueryLimits { MaxBuckets = 500 });
        store.Write(NonsenseQueries.Points);
        var queries = new NonsenseQueries(new Prng(2));
        for (var i = 0; i < Soak.Times(3000, 200_000); i++)
        {
            var query = queries.Next();
            var failure = Record.Exception(() => ParsedQuery.Parse(query) is ParsedQuery.Parsed ? store.Ask(query) : []);

            Assert.True(failure is null, $"{query}\n{failure}");
        }
    }
}
