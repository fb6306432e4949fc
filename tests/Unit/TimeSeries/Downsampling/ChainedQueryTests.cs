using Trefoil.Primitives;
using Trefoil.TimeSeries.Downsampling;
using Trefoil.TimeSeries.Schema;
using Xunit;

namespace Trefoil.Unit.TimeSeries.Downsampling;

/// <summary>Continuous queries that read each other's output, on three nodes and virtual time.</summary>
public sealed class ChainedQueryTests
{
    private const long Second = 1_000_000_000;

    [Theory]
    [InlineData(0, "raw>fine 2s", "fine>coarse 6s", "coarse>top 12s")]
    [InlineData(3000, "raw>fine 2s", "fine>coarse 6s", "coarse>top 12s")]
    [InlineData(0, "raw>fine 4s", "fine>coarse 6s")]
    [InlineData(0, "raw>fine 30s", "(SELECT\tv\tFROM\t/^fi/)>coarse 6s")]
    [InlineData(3000, "a././>b.:MEASUREMENT 2s", "b././>c.:MEASUREMENT 6s", "c.cpu>d.cpu 12s")]
    public void No_interval_is_computed_before_its_source_is_complete(int downSeconds, params string[] chain)
    {
        for (var seed = 0ul; seed < 8; seed++)
        {
            var computedTo = new long[chain.Length];

            Run(seed, chain, downSeconds, (query, run) =>
            {
                Assert.True(query == 0 || run.ToNs <= computedTo[query - 1], $"seed {seed}: {chain[query]} ran {run}");
                computedTo[query] = run.ToNs;
            });

            Assert.All(computedTo, to => Assert.InRange(to / Second, downSeconds + 270, downSeconds + 300));
        }
    }

    [Theory]
    [InlineData("a>a 2s")]
    [InlineData("a>b 2s", "b>c 6s", "c>a 4s")]
    [InlineData("/./>a 2s", "/./>b 6s")]
    public void Queries_that_read_each_other_in_a_circle_all_run(params string[] circle)
    {
        var computedTo = new long[circle.Length];

        Run(1, circle, 0, (query, run) => computedTo[query] = run.ToNs);

        Assert.All(computedTo, to => Assert.InRange(to / Second, 270, 300));
    }

    [Fact]
    public void A_query_with_an_unknown_time_zone_holds_back_only_those_that_read_it()
    {
        SortedSet<int> ran = [];

        Run(1, ["raw>fine 2s TZ('Nowhere')", "fine>coarse 6s", "raw>other 6s"], 0, (query, _) => ran.Add(query));

        Assert.Equal([2], ran);
    }

    /// <summary>Creates the queries last first, and runs for 300 s after a downtime.</summary>
    private static void Run(ulong seed, string[] queries, int downSeconds, Action<int, QueryRun> ran)
    {
        var registers = new SchemaRegisters();
        foreach (var (index, words) in queries.Select(query => query.Split('>', ' ')).Index())
        {
            var text = $"CREATE CONTINUOUS QUERY q ON d BEGIN SELECT sum(v) INTO {words[1]} FROM {words[0]} "
                + $"GROUP BY time({words[2]}) {words.ElementAtOrDefault(3)} END";
            registers.Merge(new SchemaRecord.KeepQuery("d", $"{index}", text, 0, new(100 - index, 0, NodeId.None)));
        }

        NodeId[] nodes = [new(seed, 1), new(seed, 2), new(seed, 3)];
        var schedulers = Array.ConvertAll(nodes, _ => new ContinuousScheduler(40 * Second, _ => long.MinValue));
        for (var now = downSeconds * Second; now <= (downSeconds + 300) * Second; now += Second)
        {
            foreach (var (node, scheduler) in nodes.Zip(schedulers))
            {
                while (scheduler.Next(registers.Queries, new(node, nodes, IsReady: true), now) is { } run)
                {
                    ran(int.Parse(run.Record.Name, null), run.Run);
                    registers.Merge(scheduler.End(run, new(now / 1_000_000, "", 0, ""), now));
                }
            }
        }
    }
}
