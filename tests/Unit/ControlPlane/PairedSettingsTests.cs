using Trefoil.ControlPlane;
using Trefoil.Sharding;
using Xunit;

namespace Trefoil.Unit.ControlPlane;

/// <summary>Of two nodes only the first votes.</summary>
public sealed class PairedSettingsTests
{
    private readonly ControlBench _bench = ControlBench.Of(
        2, new() { Settings = [new(ShardRules.ModeSetting, "quorum")] });

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    public void Both_nodes_have_saved_a_setting_when_it_is_acknowledged(int asked)
    {
        Assert.Equal(CommandResult.Ok, Set(asked, "a", "1"));

        Assert.All((int[])[0, 1], node =>
        {
            var saved = new TopologyMachine();
            Assert.True(saved.TryRestore(_bench[node].Performed.OfType<ControlEffect.SaveTopology>().Last().Snapshot));
            Assert.Equal("1", saved.Topology.SettingOf("a"));
        });
    }

    [Fact]
    public void The_voter_alone_acknowledges_only_marks_and_the_choice_of_one_copy()
    {
        _bench.Cut = (_, _) => true;
        Assert.Equal(new CommandResult.Refused(Refusals.OutcomeUnknown), Set(0, "a", "1"));

        _bench.Handle(0, new ControlInput.Health(ControlBench.IdOf(1), PeerHealth.Dead));
        Assert.Equal(new CommandResult.Refused(PairedSettings.PartnerDown), Set(0, "b", "1"));
        Assert.Null(_bench[0].Core.Topology.SettingOf("b"));

        Assert.Equal(CommandResult.Ok, Set(0, PlacementSettings.DrainPrefix + ControlBench.IdOf(1), "true"));
        Assert.Equal(CommandResult.Ok, Set(0, ShardRules.ModeSetting, "asynchronous"));
        Assert.Equal(CommandResult.Ok, Set(0, "b", "1"));
    }

    private CommandResult Set(int node, string key, string value) =>
        _bench.Await(_bench.Propose(node, id => new TopologyCommand.SetSetting(id, key, value)), node);
}
