using Trefoil.ControlPlane;
using Trefoil.Sharding;
using Xunit;

namespace Trefoil.Unit.ControlPlane;

/// <summary>A node takes its users and role from the stored topology until it shows one of a higher version.</summary>
public sealed class StoredTopologyTests
{
    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public void The_first_change_after_a_restart_is_newer_than_the_stored_topology(int nodes)
    {
        var bench = ControlBench.Of(nodes);
        SetColor(bench, "red");
        var stored = ControlRecovery.TopologyOf(bench.LogOf(0));

        bench.RestartWithoutTopology(0);
        SetColor(bench, "blue");

        var changed = bench[0].Performed.OfType<ControlEffect.Publish>()
            .First(published => published.Topology.SettingOf("color") == "blue").Topology;
        Assert.True(changed.Version > stored.Version, $"stored {stored.Version}, changed {changed.Version}");
    }

    [Fact]
    public void The_stored_topology_of_a_sole_voter_has_its_last_change_and_nothing_else()
    {
        var bench = ControlBench.Of(1);
        SetColor(bench, "red");

        var stored = ControlRecovery.TopologyOf(bench.LogOf(0));

        Assert.Equal("red", stored.SettingOf("color"));
        Assert.Equal(bench[0].Core.Topology.Nodes[0].Endpoints, stored.Nodes[0].Endpoints);
    }

    [Fact]
    public void A_node_that_has_shown_its_cluster_open_never_restarts_as_forming()
    {
        var bench = ControlBench.Of(3);
        var (key, forming) = (PlacementSettings.Key, PlacementSettings.Forming);
        bench.Await(bench.Propose(0, id => new TopologyCommand.SetSetting(id, key, forming)), 0);
        Assert.True(bench[0].Core.Topology.IsUnopened());

        bench.Propose(0, id => new TopologyCommand.AssignSlots(id, ControlBench.IdOf(0), [new SlotRange(0, 16383)]));
        bench.Run(TimeSpan.FromSeconds(2));

        Assert.All([bench[0], bench[1], bench[2]], node =>
        {
            var shown = node.Performed.FindIndex(each => each is ControlEffect.Publish { Topology.AssignedSlots: > 0 });
            var saved = new TopologyMachine();
            Assert.True(saved.TryRestore(node.Performed[..shown].OfType<ControlEffect.SaveTopology>().Last().Snapshot));
            Assert.NotEqual(0, saved.Topology.AssignedSlots);
        });
    }

    private static void SetColor(ControlBench bench, string value)
    {
        var token = bench.Propose(0, request => new TopologyCommand.SetSetting(request, "color", value));
        Assert.IsType<CommandResult.Done>(bench.Await(token, 0));
    }
}
