using System.Globalization;
using System.Text.RegularExpressions;
using Trefoil.Primitives;
using Trefoil.Sharding;
using Trefoil.Sharding.Routing;
using Trefoil.TimeSeries.InfluxQl;
using Trefoil.TimeSeries.Query;
using Trefoil.Unit.Testing;
using Trefoil.Unit.TimeSeries.Query;
using Xunit;

namespace Trefoil.Unit.TimeSeries.Gather;

/// <summary>Any node answers from all shards what one store with all points answers, to the last digit.</summary>
public sealed partial class GatheredAnswerTests
{
    private const long Second = 1_000_000_000;
    private const long TenMinutes = 600 * Second;

    public static TheoryData<string> Strategies() => ["series", "measurement", "time", "composite"];

    [Theory]
    [MemberData(nameof(Strategies))]
    [Trait(Soak.Trait, "yes")]
    public void Random_questions_are_answered_as_one_store_answers_them(string strategy)
    {
        using var cluster = new AskedCluster(Placement(strategy), shard => [shard % 3]);
        var questions = new RandomQueries(new Prng(7));
        cluster.Write(questions.Points().Select(AddsExactly));
        var answered = 0;
        for (var i = 0; i < Soak.Times(400, 10_000); i++)
        {
            answered += Compare(cluster, i % 3, questions.Next()).Count > 1 ? 1 : 0;
        }

        Assert.InRange(answered, Soak.Times(300, 7500), int.MaxValue);
    }

    [Theory]
    [MemberData(nameof(Strategies))]
    [Trait(Soak.Trait, "yes")]
    public void Questions_without_sense_are_answered_or_refused_as_by_one_store(string strategy)
    {
        using var cluster = new AskedCluster(Placement(strategy), shard => [shard % 3], new QueryLimits { MaxBuckets = 500 });
        var queries = new NonsenseQueries(new Prng(3));
        cluster.Write(NonsenseQueries.Points);
        for (var i = 0; i < Soak.Times(2000, 100_000); i++)
        {
            if (queries.Next() is var query && ParsedQuery.Parse(query) is ParsedQuery.Parsed)
            {
                Compare(cluster, i % 3, query);
            }
        }
    }

    [Theory]
    [InlineData("SELECT usage FROM cpu GROUP BY host SLIMIT 2 SOFFSET 1")]
    [InlineData("SELECT mean(usage) FROM cpu, mem GROUP BY host ORDER BY time DESC SLIMIT 1 SOFFSET 2")]
    [InlineData("SELECT mean(usage), median(count) FROM cpu GROUP BY host, region SLIMIT 10 SOFFSET 3")]
    [InlineData("SELECT usage FROM cpu GROUP BY host SLIMIT 2 SOFFSET 10")]
    [InlineData("SELECT usage, host FROM cpu, cpu LIMIT 20")]
    [InlineData("SELECT usage, host FROM mem, cpu, g.autogen.mem ORDER BY time DESC LIMIT 20")]
    [InlineData("SELECT mean(m), mean(usage) FROM cpu, (SELECT usage AS m FROM mem) GROUP BY host")]
    [InlineData("SELECT difference(mean(usage)) FROM (SELECT usage FROM cpu), mem WHERE time >= 1699999200s AND time < 1699999200s + 2h GROUP BY time(10m)")]
    [InlineData("SELECT sum(usage::integer), max(count::float) FROM cpu")]
    [InlineData("SELECT first(usage) FROM cpu; SELECT last(note), host FROM cpu; SELECT first(ok) FROM cpu GROUP BY host ORDER BY time DESC")]
    [InlineData("SELECT usage FROM cpu WHERE host = 'a' OR host = 'b' AND (usage > 5 OR count / -count < 0.1000000000000000055) LIMIT 30")]
    [InlineData("SHOW SERIES FROM cpu WHERE usage = '' OR host = 'a'; SHOW TAG VALUES WITH KEY = region WHERE host =~ /a|d/")]
    [InlineData("SHOW TAG KEY CARDINALITY; SHOW TAG VALUES CARDINALITY WITH KEY = host; SHOW SERIES EXACT CARDINALITY; SHOW FIELD KEY CARDINALITY; SHOW FIELD KEYS FROM mem")]
    public void What_chance_seldom_asks_is_answered_as_by_one_store(string query)
    {
        foreach (var strategy in Strategies())
        {
            using var cluster = new AskedCluster(Placement(strategy), shard => [shard % 3]);
            cluster.Write(new RandomQueries(new Prng(8)).Points().Select(AddsExactly));

            Compare(cluster, 1, query);
        }
    }

    [Theory]
    [InlineData("SELECT spread(b) FROM m WHERE time > 5h AND time < 1h GROUP BY time(1h)", false)]
    [InlineData("SELECT count(v), mean(s) FROM m WHERE time > 5h AND time < 301m", false)]
    [InlineData("SELECT difference(first(s)) FROM m WHERE time > 305m AND time < 306m GROUP BY time(1m)", false)]
    [InlineData("SELECT * FROM (SELECT sum(b) FROM m) WHERE time = 5h", false)]
    [InlineData("SELECT sum(b) FROM m WHERE time < 1h", true)]
    [InlineData("SELECT sum(b) FROM (SELECT b FROM m)", true)]
    [InlineData("SELECT difference(mean(s)) FROM m WHERE time >= 0 AND time < 1h GROUP BY time(1m), host", true)]
    [InlineData("SELECT count(v), mean(s) FROM m WHERE time > 5h", true)]
    public void A_function_of_the_wrong_type_is_refused_if_the_query_finds_a_point(string query, bool isRefused)
    {
        foreach (var strategy in Strategies())
        {
            using var cluster = new AskedCluster(Placement(strategy), shard => [shard % 3]);
            cluster.Write(["m v=1,s=\"x\",b=true 0", $"m v=2 {64 * TenMinutes}"]);

            var answer = string.Concat(Compare(cluster, 1, query));

            Assert.Equal(isRefused, answer.Contains("iterator type", StringComparison.Ordinal));
        }
    }

    internal static IReadOnlyList<string> Compare(AskedCluster cluster, int node, string query)
    {
        // A limit is met here or there, and the error says how much there was by then.
        IReadOnlyList<string> Ask(AskedStore store) => [.. store.Ask(query, exactly: true).Select(line => line.Contains("limit exceeded", StringComparison.Ordinal) ? line.Split(':')[1] : line)];
        var (expected, actual) = (Ask(cluster.Whole), Ask(cluster[node]));
        var at = expected.Zip(actual).TakeWhile(pair => pair.First == pair.Second).Count();

        Assert.True(expected.SequenceEqual(actual), $"{query}\nline {at} of {expected.Count} and {actual.Count}\none store: {expected.ElementAtOrDefault(at)}\ncluster: {actual.ElementAtOrDefault(at)}");
        return expected;
    }

    private static ShardPlacement Placement(string strategy) => new(
        strategy switch
        {
            "series" => new ShardingStrategy.BySeries(),
            "measurement" => new ShardingStrategy.ByMeasurement(),
            "time" => new ShardingStrategy.ByTime(TenMinutes),
            _ => new ShardingStrategy.Composite(TenMinutes),
        },
        16);

    /// <summary>Sums of eighths do not depend on their order. Points of all hosts come at the same times, so that ties are asked for too.</summary>
    internal static string AddsExactly(string line)
    {
        var (points, time) = (line[..line.LastIndexOf(' ')], long.Parse(line[(line.LastIndexOf(' ') + 1)..], CultureInfo.InvariantCulture));
        return Floats().Replace(points, number => (Math.Round(double.Parse(number.Value, CultureInfo.InvariantCulture) * 8) / 8).ToString("R", CultureInfo.InvariantCulture))
            + $" {time - (time % Second)}";
    }

    [GeneratedRegex(@"(?<==)-?[\d.]+(E-?\d+)?(?=[, ]|$)")]
    private static partial Regex Floats();
}
