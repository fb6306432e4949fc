using Trefoil.Sharding;
using Trefoil.Sharding.Routing;
using Trefoil.TimeSeries.Gather;
using Trefoil.TimeSeries.Gather.Messages;
using Trefoil.TimeSeries.InfluxQl;
using Trefoil.Unit.Testing;
using Trefoil.Unit.TimeSeries.Gather;
using Xunit;

namespace Trefoil.Unit.TimeSeries.Query;

/// <summary>Long runs of AND and OR are answered, and other deep expressions are refused.</summary>
public sealed class LongConditionTests
{
    private static readonly string[] Points = ["m,h=7 v=7 1", "m,h=19999 v=19999 2", "m,h=x v=-1 3"];

    [Theory]
    [InlineData("h = '#'", " OR ", "1 7", "2 19999")]
    [InlineData("h != '#'", " AND ", "3 -1")]
    [InlineData("v = #", " OR ", "1 7", "2 19999")]
    [InlineData("h =~ /^#$/ AND v > 7", " OR ", "2 19999")]
    [Slow]
    public void Twenty_thousand_terms_are_answered_from_all_nodes(string term, string op, params string[] rows)
    {
        using var cluster = new AskedCluster(new ShardPlacement(new ShardingStrategy.BySeries(), 2), shard => [shard]);
        cluster.Write(Points);

        Assert.Equal(["m{} time v", .. rows], cluster[0].Ask($"SELECT v FROM m WHERE {Terms(term, op)}"));
    }

    [Fact]
    public void Twenty_thousand_terms_show_and_delete_series()
    {
        using var store = new AskedStore(placement: new ShardPlacement(new ShardingStrategy.BySeries(), 2));
        store.Write(Points);
        var condition = Terms("h = '#'", " OR ");

        Assert.Equal(["{} key", "m,h=19999", "m,h=7"], store.Ask($"SHOW SERIES WHERE {condition}"));
        Assert.Empty(store.Ask($"DELETE FROM m WHERE {condition}"));
        Assert.Equal(["m{} time v", "3 -1"], store.Ask("SELECT v FROM m"));
    }

    [Theory]
    [InlineData("true OR h = 'none'")]
    [InlineData("h = 'none' OR 1 = 1 OR h = 'other'")]
    public void A_true_term_makes_an_or_true_wherever_it_stands(string condition)
    {
        using var store = new AskedStore();
        store.Write(Points);

        Assert.Equal("0 3", store.Ask($"SELECT count(v) FROM m WHERE {condition}").ElementAtOrDefault(1));
    }

    [Theory]
    [InlineData("SELECT # FROM m", " + ")]
    [InlineData("SELECT v FROM m WHERE #", " = ")]
    [InlineData("SELECT v FROM m GROUP BY #", " * ")]
    [InlineData("SELECT v FROM m fill(#)", " - ")]
    public void Other_long_expressions_are_refused_with_the_limit(string query, string op) => Assert.Contains(
        "more than 1000 levels",
        Assert.IsType<ParsedQuery.Failed>(ParsedQuery.Parse(query.Replace("#", Terms("v", op)))).Error);

    [Fact]
    public void A_parameter_counts_each_time_it_is_used()
    {
        var parameters = new Dictionary<string, object> { ["a"] = new string('x', 1000) };

        var parsed = ParsedQuery.Parse($"DELETE WHERE {Terms("h = $a", " OR ")}", parameters);

        Assert.Contains("parameters add more than 4194304", Assert.IsType<ParsedQuery.Failed>(parsed).Error);
    }

    [Theory]
    [InlineData("OR")]
    [InlineData("+")]
    public void A_deep_condition_from_a_peer_is_refused(string op)
    {
        var operand = new Term { Boolean = true };
        var terms = Enumerable.Repeat<Term[]>([operand, new Term { Operator = op }], 20_000).SelectMany(pair => pair);

        Assert.False(ConditionTerms.TryRead(terms.Prepend(operand), out _));
    }

    private static string Terms(string term, string op) =>
        string.Join(op, Enumerable.Range(0, 20_000).Select(i => term.Replace("#", $"{i}")));
}
