using Trefoil.TimeSeries.Gather;
using Trefoil.TimeSeries.Query;
using Xunit;

namespace Trefoil.Unit.TimeSeries.Query;

public sealed class GroupTests
{
    [Fact]
    public void Each_function_sees_only_what_the_nodes_sent_for_it_in_their_order()
    {
        using var budget = new Budget(new QueryLimits(), default);
        var group = new Group("m", []);
        group.Sources.AddRange(Enumerable.Range(0, 6).Select(i => new GatheredSource(new(i % 3, 0, [], new(1)))));
        var request = new ReadRequest([], hasDriver: false, condition: null, budget);

        var own = group.ByRead()(new PointRead(1, request, new(0, 0, null, 0, 9)));

        Assert.Equal([group.Sources[1], group.Sources[4]], own.Sources);
    }
}
