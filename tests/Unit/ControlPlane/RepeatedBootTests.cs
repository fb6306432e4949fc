using Trefoil.ControlPlane;
using Trefoil.Primitives;
using Trefoil.Sharding;
using Xunit;

namespace Trefoil.Unit.ControlPlane;

/// <summary>An old copy of a data directory can give a process the boot epoch of an earlier one, or a lower one.</summary>
public sealed class RepeatedBootTests
{
    private const uint Year = 365 * 24 * 3600;

    private readonly ControlBench _bench = ControlBench.Of(3);

    [Fact]
    public void A_second_start_within_one_second_does_not_get_the_answers_of_the_first()
    {
        _bench.Restart(2, bootEpoch: 100, startedAtMs: 100_100);
        Assert.True(TrySet("first"));

        _bench.Restart(2, bootEpoch: 100, startedAtMs: 100_700);

        Assert.True(TrySet("second"));
        Assert.Equal("second", _bench[0].Core.Topology.SettingOf("color"));
    }

    [Fact]
    public void A_second_start_within_one_second_makes_higher_request_ids_before_it_has_read_the_log()
    {
        var identity = _bench[2].Core.Identity with { BootEpoch = 100 };
        var endpoints = new NodeEndpoints("host", RespPort: 7000, RpcPort: 7002, SwimPort: 7003);
        var (first, second) = (StartedAt(100_100), StartedAt(100_101));

        var highest = Enumerable.Range(0, 10_000).Max(_ => first.NextRequest().Sequence);

        Assert.True(second.NextRequest().Sequence > highest);

        LocalMember StartedAt(long ms) => new(
            new() { StartedAtMs = ms }, identity, endpoints, "", new Prng(1), TimeSpan.Zero);
    }

    [Fact]
    public void A_node_proposes_again_after_its_boot_epoch_went_back_by_a_year()
    {
        _bench.Restart(2, bootEpoch: Year, startedAtMs: 0);
        Assert.True(TrySet("first"));

        _bench.Restart(2, bootEpoch: 100, startedAtMs: 0);

        Assert.Contains(Enumerable.Range(0, 10), _ => TrySet("second"));
        Assert.Equal("second", _bench[0].Core.Topology.SettingOf("color"));
    }

    private bool TrySet(string value)
    {
        var token = _bench.Propose(2, request => new TopologyCommand.SetSetting(request, "color", value));
        return _bench.Await(token, 2) is CommandResult.Done;
    }
}
