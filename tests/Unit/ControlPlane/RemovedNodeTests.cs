using Trefoil.ControlPlane;
using Trefoil.Sharding;
using Xunit;

namespace Trefoil.Unit.ControlPlane;

/// <summary>A removed node knows that it is one until somebody puts it to use again.</summary>
public sealed class RemovedNodeTests
{
    private static readonly TimeSpan Settle = TimeSpan.FromSeconds(5);
    private readonly ControlBench _bench = ControlBench.Of(3);

    public RemovedNodeTests()
    {
        _bench.Await(_bench.Propose(0, id => new TopologyCommand.RemoveNode(id, ControlBench.IdOf(2), 0)), 0);
        _bench.Run(Settle);
    }

    private Topology Removed => _bench[2].Core.Topology;

    [Fact]
    public void The_mark_outlasts_a_restart_and_a_soft_reset_but_not_a_hard_one()
    {
        _bench.RestartWithoutTopology(2);
        _bench.Run(Settle);
        _bench.Handle(2, new ControlInput.Reset(100, Hard: false, 0));
        Assert.True(Removed.IsRemoved());
        Assert.False(_bench[0].Core.Topology.IsRemoved());

        _bench.Handle(2, new ControlInput.Reset(101, Hard: true, 0));
        Assert.False(Removed.IsRemoved());
    }

    [Fact]
    public void Slots_clear_the_mark_for_good()
    {
        Assert.True(Removed.IsRemoved());

        _bench.Await(_bench.Propose(2, id => new TopologyCommand.AssignSlots(id, ControlBench.IdOf(2), [SlotRange.All])), 2);
        _bench.Run(Settle);

        Assert.Null(Removed.SettingOf(Departures.RemovedKey));
    }
}
