using System.Collections.Concurrent;
using Trefoil.Sharding;
using Trefoil.Sharding.Routing;
using Trefoil.TimeSeries.Gather;
using Trefoil.TimeSeries.Query;
using Trefoil.Unit.TimeSeries.Gather;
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

    [Fact]
    public void A_tag_that_a_subquery_groups_by_is_empty_where_a_series_lacks_it()
    {
        using var store = new AskedStore();
        store.Write(["m,a=x v=1 1", "m,b=y v=2 2"]);

        Assert.Equal(
            ["m{} time v b", "2 2 y"], store.Ask("SELECT v, b FROM (SELECT v FROM m GROUP BY a, b, c) WHERE a = ''"));
    }

    [Fact]
    public void Functions_of_the_same_points_ask_the_nodes_for_them_once()
    {
        const string Query = "SELECT percentile(v, 50), median(w), percentile(v, 90), sum(v), stddev(v) FROM m";
        using var cluster = new AskedCluster(new ShardPlacement(new ShardingStrategy.BySeries(), 3), shard => [shard]);
        cluster.Write(Enumerable.Range(0, 10).Select(i => $"m,h={i} v={i},w={-i} {i}"));
        var reads = new ConcurrentBag<int>();
        cluster.Said = (_, question, parts) =>
        {
            reads.Add(question.Groups?.Reads.Count ?? 0);
            return parts;
        };

        Assert.Equal(cluster.Whole.Ask(Query), cluster[0].Ask(Query));
        Assert.Equal(3, reads.Max());
    }
}
