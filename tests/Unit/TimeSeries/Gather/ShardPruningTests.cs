using Trefoil.Primitives;
using Trefoil.Sharding;
using Trefoil.Sharding.Routing;
using Trefoil.TimeSeries.Gather;
using Trefoil.Unit.Testing;
using Trefoil.Unit.TimeSeries.Query;
using Xunit;

namespace Trefoil.Unit.TimeSeries.Gather;

/// <summary>Only shards that can hold the answer are asked, and the answer is that of one store with all points.</summary>
public sealed class ShardPruningTests
{
    private const long Second = 1_000_000_000;

    [Theory]
    [InlineData("BySeries")]
    [InlineData("ByMeasurement")]
    [InlineData("ByTime:10s")]
    [InlineData("Composite:10s")]
    [Trait(Soak.Trait, "yes")]
    public void Pruned_answers_equal_those_of_one_store(string strategy)
    {
        using var cluster = Cluster(strategy);
        var random = new Prng(18);
        string Any(params string[] choices) => choices[random.Below(choices.Length)];

        // The order of these keys differs between UTF-8 and UTF-16. The tag "late" exists only in one bucket.
        const string One = "\uFF41", Other = "\U0001F600";
        cluster.Write(Enumerable.Range(-60, 120).Select(time =>
            $"{Any("a", "b")},{One}={Any("x", "y", "z")}{Any("", $",{Other}=p", $",{Other}=q")} v={time}i {time * Second}")
            .Append($"b,{One}=x,late=1 w=1i {55 * Second}").Append($"c v=0.5 {-25 * Second}"));
        var pruned = 0;
        var isPruned = false;
        cluster.Said = (_, question, parts) =>
        {
            isPruned |= question.Groups is not null && question.Shards.Count < 5;
            return parts;
        };
        for (var i = 0; i < Soak.Times(300, 20_000); i++)
        {
            var start = (random.Below(28) * 5) - 70;
            var time = Any($"time >= {start}s AND time < {start + random.Below(40)}s",
                $"time >= {start}s AND time <= {start + 10}s", $"time = {start}s", $"time > {start}s", $"time < {start}s");
            var (first, second) = ($"\"{One}\" = '{Any("x", "y")}'", $"\"{Other}\" = '{Any("", "p", "q")}'");
            var tags = Any($"{first} AND {second}", $"({first} OR \"{One}\" = 'z') AND {second} AND late = ''", first,
                $"({first} AND {second} OR \"{One}\" = 'z' AND \"{Other}\" = '')", $"({first} OR {second})", "v != 3",
                $"({first} AND {second} OR v > 0)", $"{first} AND \"{Other}\" != 'p'");
            var from = Any("a", "a", "b", "c", "a, c", "/a|b/", "none");
            isPruned = false;
            GatheredAnswerTests.Compare(cluster, i % 3, Any(
                $"SELECT * FROM {from} WHERE {tags} AND {time}",
                $"SELECT v, w, late FROM {from} WHERE {time}",
                $"SELECT count(v) FROM {from} WHERE {tags} AND {time} GROUP BY *",
                $"SELECT top(v, late, 2) FROM {from} WHERE {time}",
                $"SELECT last(v) FROM {from} WHERE {time} GROUP BY \"{One}\" SLIMIT 1 SOFFSET 1",
                $"SELECT difference(sum(v)) FROM {from} WHERE {tags} AND time >= {start}s AND time < {start + 10}s "
                    + $"GROUP BY time(5s) fill(0) ORDER BY time {Any("ASC", "DESC")}",
                $"SELECT max(s) FROM (SELECT v AS s FROM {from} WHERE {tags}) WHERE {time}",
                $"SHOW SERIES FROM {from} WHERE {tags}",
                $"SHOW TAG VALUES FROM {from} WITH KEY =~ /./ WHERE {tags} AND {time}; SHOW MEASUREMENTS WHERE {time}",
                $"SELECT v FROM {from} WHERE time = {start}s OR time = {start + 21}s",
                $"SHOW TAG KEYS FROM {from}; SHOW FIELD KEYS FROM {from}"));
            pruned += isPruned ? 1 : 0;
        }

        Assert.InRange(pruned, Soak.Times(20, 1000), int.MaxValue);
    }

    [Theory]
    [InlineData("ByMeasurement", "SELECT count(v) FROM m")]
    [InlineData("ByMeasurement", "SELECT * FROM (SELECT * FROM m) GROUP BY *")]
    [InlineData("ByMeasurement", "SHOW TAG VALUES FROM m WITH KEY = h")]
    [InlineData("ByTime:10s", "SELECT count(v) FROM m WHERE h = 'a' AND time >= 10s AND time < 20s GROUP BY time(5s)")]
    [InlineData("ByTime:10s", "SHOW TAG VALUES WITH KEY = h WHERE time >= 10s AND time < 20s")]
    [InlineData("ByTime:10s", "SELECT * FROM /m/ WHERE time >= 10s AND time < 20s")]
    [InlineData("ByTime:10s", "SELECT max(v) FROM (SELECT v FROM m) WHERE time >= 10s AND time < 20s")]
    public void A_query_needs_no_node_but_the_owner_of_its_shard(string strategy, string query)
    {
        using var cluster = Cluster(strategy);
        cluster.Write(Enumerable.Range(0, 100).Select(time => $"m,h=a v={time} {time * Second}"));
        var owner = ShardOf($"m,h=a v=1 {10 * Second}", strategy) % 3;
        cluster.Said = (node, _, parts) => node == cluster.Nodes[owner] ? parts : [new Part.Lost("it is down")];

        Assert.InRange(GatheredAnswerTests.Compare(cluster, owner, query).Count, 2, 200);
        Assert.Contains("no owner responds", Assert.Single(cluster[owner].Ask("SELECT v FROM /m/")), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("*", true, true)]
    [InlineData("*", false, false)]
    [InlineData("v", true, false)]
    public void An_answer_that_may_lack_a_column_of_other_times_says_so(string columns, bool isDown, bool warns)
    {
        const string Strategy = "ByTime:10s";
        using var cluster = Cluster(Strategy);
        cluster.Write(Enumerable.Range(0, 100).Select(time => $"m v={time} {time * Second}").Append("m early=1 0"));
        var owner = ShardOf($"m v=1 {10 * Second}", Strategy) % 3;
        cluster.Said = (node, _, parts) => node == cluster.Nodes[owner] || !isDown ? parts : [new Part.Lost("down")];

        var result = cluster[owner].Results($"SELECT {columns} FROM m WHERE time >= 10s AND time < 20s").Single();

        Assert.Equal(10, result.Series[0].Count);
        Assert.Equal(warns, result.Warning?.Contains("may lack columns", StringComparison.Ordinal) == true);
    }

    [Theory]
    [InlineData("BySeries", true)]
    [InlineData("Composite:10s", true)]
    [InlineData("ByTime:10s", false)]
    [InlineData("ByMeasurement", false)]
    public void Points_of_one_series_and_time_are_asked_of_one_shard(string strategy, bool asksAllForTagKeys)
    {
        using var cluster = Cluster(strategy);
        cluster.Write(Enumerable.Range(0, 100).Select(time => $"m,h=h{time % 10} v={time} {time * Second}"));
        var (names, points) = (new List<uint>(), new List<uint>());
        cluster.Said = (_, question, parts) =>
        {
            (question.Groups is null ? names : points).AddRange(question.Shards);
            return parts;
        };

        GatheredAnswerTests.Compare(cluster, 0, "SELECT v FROM m WHERE h = 'h3' AND time >= 10s AND time < 20s");

        Assert.Equal([(uint)ShardOf($"m,h=h3 v=1 {13 * Second}", strategy)], points);
        Assert.Equal(asksAllForTagKeys ? 16 : 1, names.Count);
    }

    private static ShardPlacement Placement(string strategy) => new(ShardingStrategy.Parse(strategy)!, 16);

    private static int ShardOf(string line, string strategy) => AskedStore.ShardOf(line, Placement(strategy));

    private static AskedCluster Cluster(string strategy) => new(Placement(strategy), shard => [shard % 3]);
}
