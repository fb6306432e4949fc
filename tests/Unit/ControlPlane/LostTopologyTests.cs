using Trefoil.ControlPlane;
using Trefoil.Sharding;
using Xunit;

namespace Trefoil.Unit.ControlPlane;

/// <summary>A member that keeps no log has one copy of the topology, and a disk may damage it.</summary>
public sealed class LostTopologyTests
{
    private static readonly TimeSpan AWhile = TimeSpan.FromSeconds(10);

    [Fact]
    public void A_member_that_was_removed_while_down_and_lost_its_topology_does_not_wait_for_ever()
    {
        var bench = ControlBench.Of(2);
        RemoveUnheard(bench, 1, by: 0);

        var again = bench.RestartWithoutTopology(1).Core;
        Assert.Empty(again.Topology.Nodes);
        bench.Run(AWhile);

        Assert.NotEqual(bench[0].Core.Identity.Cluster, again.Identity.Cluster);
        Assert.Equal(ControlBench.IdOf(1), Assert.Single(again.Topology.Nodes).Id);
    }

    [Fact]
    public void A_member_that_is_thought_dead_and_lost_its_topology_fetches_it()
    {
        var bench = ControlBench.Of(2);
        bench.Handle(0, new ControlInput.Health(ControlBench.IdOf(1), PeerHealth.Dead));
        bench.Run(AWhile);

        var again = bench.RestartWithoutTopology(1).Core;
        bench.Run(AWhile);

        Assert.Equal(bench[0].Core.Identity.Cluster, again.Identity.Cluster);
        Assert.Equal(2, again.Topology.Nodes.Count);
    }

    [Fact]
    public void A_member_that_lost_its_topology_does_not_leave_on_the_word_of_one_who_has_not_heard_of_its_join()
    {
        var bench = ControlBench.Of(1);
        var (cluster, version) = (bench[0].Core.Identity.Cluster, bench[0].Core.Topology.Version);
        var before = bench[0].Performed.OfType<ControlEffect.SaveTopology>().Last().Snapshot;
        bench.Start();
        bench.Await(bench.Meet(1, 0), 1);

        var again = bench.RestartWithoutTopology(1).Core;
        bench.Deliver(1, 0, cluster, new ControlMessage.Expelled(ControlBench.IdOf(1), version));
        bench.Deliver(1, 0, cluster, new ControlMessage.Full(before));
        bench.Run(AWhile);

        Assert.Equal(cluster, again.Identity.Cluster);
        Assert.Equal(2, again.Topology.Nodes.Count);
    }

    [Fact]
    public void A_member_that_lost_its_topology_asks_those_too_who_came_after_it()
    {
        var bench = ControlBench.Of(7);
        RemoveUnheard(bench, 5, by: 0);
        bench.Cut = (from, to) => (from == 5 && to < 5) || (to == 5 && from < 5);

        var again = bench.RestartWithoutTopology(5).Core;
        Assert.Empty(again.Topology.Nodes);
        bench.Run(AWhile * 3);

        Assert.Equal(ControlBench.IdOf(5), Assert.Single(again.Topology.Nodes).Id);
    }

    [Fact]
    public void MEET_brings_back_a_removed_member_without_topology_whose_contacts_do_not_answer()
    {
        var bench = ControlBench.Of(2);
        RemoveUnheard(bench, 1, by: 0);
        bench.Start();
        bench.Await(bench.Meet(2, 0), 2);
        bench.Cut = (from, to) => (from, to) is (0, 1) or (1, 0);

        var again = bench.RestartWithoutTopology(1).Core;

        Assert.Equal(CommandResult.Ok, bench.Await(bench.Meet(1, 2), 1));
        Assert.Equal(3, again.Topology.Nodes.Count);
    }

    [Fact]
    public void A_member_that_lost_its_topology_neither_joins_a_stranger_nor_has_it_fence_itself()
    {
        var bench = ControlBench.Of(2);
        bench.Start();
        bench.Cut = (from, to) => from == 0 || to == 0;

        var again = bench.RestartWithoutTopology(1).Core;

        Assert.IsType<CommandResult.Refused>(bench.Await(bench.Meet(1, 2), 1));
        Assert.Equal(bench[0].Core.Identity.Cluster, again.Identity.Cluster);
        Assert.False(bench[2].Core.IsOffered);
    }

    private static void RemoveUnheard(ControlBench bench, int node, int by)
    {
        bench.Cut = (from, to) => from == node || to == node;
        Assert.IsType<CommandResult.Done>(bench.Await(bench.Propose(by, id => new TopologyCommand.RemoveNode(id, ControlBench.IdOf(node), 0)), by));
        bench.Run(AWhile);
        bench.Cut = (_, _) => false;
    }
}
