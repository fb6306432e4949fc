using Trefoil.Sharding.Ranges;
using Trefoil.Simulator;
using Trefoil.Unit.Sharding.Ranges;
using Xunit;

namespace Trefoil.Unit.Simulator.Ranges;

/// <summary>Ranges change by commands while nodes crash, part and come back; the control plane alone, without keys.</summary>
public sealed class RangeSimulationTests
{
    [Fact]
    public void Ranges_that_split_merge_and_move_under_faults_cover_every_subject_once()
    {
        var counts = new SimulationCounts();
        for (ulong seed = 1; seed <= 12; seed++)
        {
            var result = Simulation.Run(new SimulationOptions { Seed = seed, FaultPhase = TimeSpan.FromSeconds(20), Ranges = true });
            Assert.True(result.Failure is null, $"{result.Failure}\n{string.Join('\n', result.TraceTail.TakeLast(60))}");
            counts.Add(result.Counts);
        }

        Assert.All(["ranges: defined", "ranges: split", "ranges: merged", "ranges: given other owners", "ranges: maps judged"], name => Assert.NotEqual(0, counts[name]));
    }

    [Fact]
    public void The_oracle_sees_a_border_that_is_one_key_off()
    {
        var cluster = new RangeCluster(1, [1]);
        cluster.Split(1, "m");
        var (left, right) = (cluster.Map.Of(0)[0], cluster.Map.Of(0)[1]);
        RangeOracle.CheckCover(cluster.Map);

        Assert.Contains("does not begin where", Objection(left, right with { Start = RangeCluster.Bytes("m\0") }), StringComparison.Ordinal);
        Assert.Contains("does not begin where", Objection(left, right with { Start = RangeCluster.Bytes("l") }), StringComparison.Ordinal);
        Assert.Contains("ends before its last subject", Objection(left), StringComparison.Ordinal);
        Assert.Contains("begins after", Objection(left with { End = default }, right), StringComparison.Ordinal);
        Assert.Contains("is there twice", Objection(left, right with { Id = left.Id }), StringComparison.Ordinal);
    }

    private static string Objection(params RangeDescriptor[] ranges) =>
        Assert.Throws<OracleViolation>(() => RangeOracle.CheckCover(new MetaRange([ranges]))).Message;
}
