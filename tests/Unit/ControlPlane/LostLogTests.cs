using Trefoil.ControlPlane;
using Trefoil.Sharding;
using Xunit;

namespace Trefoil.Unit.ControlPlane;

/// <summary>A voter whose Raft log was deleted gets the leader's snapshot, and then the entries after it.</summary>
public sealed class LostLogTests
{
    private const int Founder = 0;

    [Theory]
    [InlineData(3)]
    [InlineData(5)]
    public void A_founder_that_restarts_between_the_snapshot_and_the_entries_does_not_lead_alone(int nodes)
    {
        var bench = ControlBench.Of(nodes);
        LoseLog(bench);
        for (var steps = 0; !HasStoredSnapshot(bench[Founder]); steps++)
        {
            Assert.InRange(steps, 0, 1000);
            bench.Run(TimeSpan.FromMilliseconds(5));
        }

        RestartCutOff(bench, bootEpoch: 3);

        Assert.NotEqual("leader", bench[Founder].Core.Status().Role);
        var self = bench[Founder].Core.Topology.Find(ControlBench.IdOf(Founder))!;
        Change(bench, id => new TopologyCommand.UpdateNode(id, self.Id, self.Endpoints, "east"));
        bench.Run(TimeSpan.FromSeconds(5));
        Assert.Single(Enumerable.Range(0, nodes).Select(node => bench[node].Core.Topology.Version).Distinct());
    }

    [Fact]
    public void A_node_that_restarts_amid_the_entries_of_a_later_time_alone_does_not_lead_alone()
    {
        var bench = ControlBench.Of(3);
        Change(bench, id => new TopologyCommand.RemoveNode(id, ControlBench.IdOf(2), 0));
        Change(bench, id => new TopologyCommand.RemoveNode(id, ControlBench.IdOf(1), 0));
        bench.Run(TimeSpan.FromSeconds(5));
        for (var i = 0; i < 1500; i++) // These entries fill more than one message.
        {
            Change(bench, id => new TopologyCommand.SetSetting(id, "filler", new string('x', 1000) + i));
        }

        foreach (var joiner in new[] { bench.Start(), bench.Start() })
        {
            Assert.IsType<CommandResult.Done>(bench.Await(bench.Meet(joiner.Index, Founder), joiner.Index));
        }

        bench.Run(TimeSpan.FromSeconds(5));
        LoseLog(bench);
        bench.Run(TimeSpan.FromSeconds(5));
        var effects = bench[Founder].Performed;
        var firstBatch = effects.FindIndex(effect => effect is ControlEffect.Persist { Write.Entries.Count: > 0 });
        effects.RemoveRange(firstBatch + 1, effects.Count - firstBatch - 1);

        RestartCutOff(bench, bootEpoch: 3);

        Assert.NotEqual("leader", bench[Founder].Core.Status().Role);
        Change(bench, id => new TopologyCommand.SetSetting(id, "filler", ""));
        bench.Run(TimeSpan.FromSeconds(5));
        Assert.Equal(bench[3].Core.Topology.Version, bench[Founder].Core.Topology.Version);
    }

    private static void Change(ControlBench bench, Func<RequestId, TopologyCommand> command) =>
        Assert.IsType<CommandResult.Done>(bench.Await(bench.Propose(Founder, command), Founder));

    private static void LoseLog(ControlBench bench)
    {
        bench[Founder].Performed.RemoveAll(effect => effect is ControlEffect.StartLog or ControlEffect.Persist);
        RestartCutOff(bench, bootEpoch: 2);
    }

    private static bool HasStoredSnapshot(ControlBench.Member member) =>
        member.Performed.Exists(effect => effect is ControlEffect.Persist { Write.Snapshot: not null });

    private static void RestartCutOff(ControlBench bench, uint bootEpoch)
    {
        bench.Cut = (from, to) => from == Founder || to == Founder;
        bench.Restart(Founder, bootEpoch, startedAtMs: 0);
        bench.Cut = (_, _) => false;
    }
}
