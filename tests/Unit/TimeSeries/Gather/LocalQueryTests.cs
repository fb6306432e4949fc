using Trefoil.Sharding;
using Trefoil.Sharding.Routing;
using Xunit;

namespace Trefoil.Unit.TimeSeries.Gather;

/// <summary>A node that owns every shard that a query needs, and has caught up, asks no other node.</summary>
public sealed class LocalQueryTests
{
    private const string All = "SELECT sum(v) FROM /./; SHOW TAG VALUES WITH KEY = host";

    private static readonly ShardPlacement Placement = new(new ShardingStrategy.ByMeasurement(), 6);
    private static readonly string[] Lines = [.. Enumerable.Range(0, 30).Select(i => $"m{i},host=h{i} v={i}i {i}")];

    [Fact]
    public void A_node_with_all_shards_answers_alone()
    {
        using var cluster = Cluster(copies: 3);
        Assert.All([0, 1, 2], node => Assert.Empty(OthersAsked(cluster, node, All)));
    }

    [Fact]
    public void A_node_that_is_catching_up_asks_the_others()
    {
        using var cluster = Cluster(copies: 3);
        cluster[0].HasCaughtUp = false;
        Assert.Equal([1, 2], OthersAsked(cluster, 0, All));
    }

    [Fact]
    public void A_node_with_a_broken_link_asks_the_primaries_that_it_reaches()
    {
        using var cluster = Cluster(copies: 3);
        cluster.CutOff.Add(cluster.Nodes[2]);
        Assert.Equal([1], OthersAsked(cluster, 0, All));
    }

    [Fact]
    public void A_node_with_some_shards_answers_alone_only_about_those()
    {
        using var cluster = Cluster(copies: 2);
        Assert.Equal([1, 2], OthersAsked(cluster, 0, All));
        foreach (var line in Lines)
        {
            var primary = Query.AskedStore.ShardOf(line, Placement) % 3;
            var query = $"SELECT v FROM {line.Split(',')[0]}";
            Assert.Empty(OthersAsked(cluster, (primary + 1) % 3, query));
            Assert.Equal([primary], OthersAsked(cluster, (primary + 2) % 3, query));
        }
    }

    [Fact]
    public void An_offline_shard_is_not_read_locally_either()
    {
        using var cluster = Cluster(copies: 3, id => id == 4 ? ShardState.Offline : ShardState.Active);
        Assert.Contains("shard 4 is offline", cluster[0].Results("SELECT sum(v) FROM /./")[0].Error);
    }

    private static AskedCluster Cluster(int copies, Func<int, ShardState>? state = null)
    {
        var cluster = new AskedCluster(
            Placement, shard => [.. Enumerable.Range(shard, copies).Select(node => node % 3)], state: state,
            prefersSelf: true);
        cluster.Write(Lines);
        return cluster;
    }

    /// <summary>Also compares the answer with that of one store.</summary>
    private static int[] OthersAsked(AskedCluster cluster, int node, string query)
    {
        var asked = new SortedSet<int>();
        cluster.Said = (id, _, parts) =>
        {
            asked.Add(cluster.Nodes.ToList().IndexOf(id));
            return parts;
        };
        GatheredAnswerTests.Compare(cluster, node, query);
        return [.. asked.Where(other => other != node)];
    }
}
