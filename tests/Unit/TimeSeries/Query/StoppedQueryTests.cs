using Trefoil.TimeSeries.InfluxQl;
using Trefoil.TimeSeries.Patterns;
using Trefoil.TimeSeries.Query;
using Xunit;

namespace Trefoil.Unit.TimeSeries.Query;

/// <summary>Work that grows with the length of a statement ends when its query is stopped.</summary>
public sealed class StoppedQueryTests
{
    private static readonly CancellationToken Stopped = new(canceled: true);

    [Fact]
    public void A_pattern_stops_also_on_a_text_that_it_has_seen()
    {
        var matcher = new PatternCompiler().Compile("a", out _)!;
        Assert.False(matcher.IsMatch("text", TestContext.Current.CancellationToken));

        Assert.Throws<OperationCanceledException>(() => matcher.IsMatch("text", Stopped));
    }

    [Theory]
    [InlineData("h =~ /a{0}/", true)]
    [InlineData("(h = 'a{0}' AND r = 'b')", true)]
    [InlineData("h = 'a{0}'", false)]
    public void A_deletion_cannot_be_stopped_and_so_has_a_limit(string term, bool isRefused)
    {
        using var store = new AskedStore();
        store.Write(["m,h=a1000,r=b v=1 1"]);
        var terms = Enumerable.Range(0, 1001).Select(n => string.Format(null, term, n));

        var answer = string.Concat(store.Ask($"DELETE FROM m WHERE {string.Join(" OR ", terms)}"));

        Assert.Equal(isRefused, answer.Contains("may have 1000 patterns and comparisons", StringComparison.Ordinal));
        Assert.Equal(isRefused, store.Ask("SHOW SERIES").Any(line => line.Contains("a1000", StringComparison.Ordinal)));
    }

    [Fact]
    public void Planning_stops_before_it_checks_subqueries()
    {
        using var budget = new Budget(new QueryLimits(), Stopped);
        var select = (Statement.Select)AskedStore.Parse("SELECT v FROM (SELECT v FROM m GROUP BY 1)")[0];

        Assert.Throws<OperationCanceledException>(() => new Planner(null!, new(), 0, budget).Plan(select));
    }
}
