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

    [Fact]
    public void Planning_stops_before_it_checks_subqueries()
    {
        using var budget = new Budget(new QueryLimits(), Stopped);
        var select = (Statement.Select)AskedStore.Parse("SELECT v FROM (SELECT v FROM m GROUP BY 1)")[0];

        Assert.Throws<OperationCanceledException>(() => new Planner(null!, new(), 0, budget).Plan(select));
    }
}
