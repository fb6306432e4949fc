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
        bench[Founder].Performed.RemoveAll(effect => effect is ControlEffect.StartLog or ControlEffect.Persist);
        RestartCutOff(bench, bootEpoch: 2);
        for (var steps = 0; !HasStoredSnapshot(bench[Founder]); steps++)
        {
            Assert.InRange(steps, 0, 1000);
            bench.Run(TimeSpan.FromMilliseconds(5));
        }

        RestartCutOff(bench, bootEpoch: 3);

        Assert.NotEqual("leader", bench[Founder].Core.Status().Role);
        var self = bench[Founder].Core.Topology.Find(ControlBench.IdOf(Founder))!;
        var change = bench.Propose(Founder, id => new TopologyCommand.UpdateNode(id, self.Id, self.Endpoints, "east"));
        Assert.IsType<CommandResult.Done>(bench.Await(change, Founder));
        bench.Run(TimeSpan.FromSeconds(5));
        Assert.Single(Enumerable.Range(0, nodes).Select(node => bench[node].Core.Topology.Version).Distinct());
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
