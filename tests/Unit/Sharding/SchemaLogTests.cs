using Trefoil.Primitives;
using Trefoil.Sharding;
using Trefoil.Sharding.Ranges;
using Xunit;

namespace Trefoil.Unit.Sharding;

public sealed class SchemaLogTests
{
    private static readonly NodeId Member = new(1, 1);

    private readonly TopologyMachine _machine = new();

    public SchemaLogTests()
    {
        var first = new NodeRecord { Id = Member, Endpoints = new("10.0.0.1", RespPort: 6379) };
        Apply(new TopologyCommand.FoundCluster(default, ClusterId.Draw(new Prng(1)), "c", first));
        Apply(new TopologyCommand.KeepRanges(default, RangeKind.TimeSeries, Member, true));
    }

    private SchemaLog Log => _machine.Topology.Schema;

    [Theory]
    [InlineData(0, 64)]
    [InlineData(30_000, 2)]
    [InlineData(SchemaLog.MaxEntryBytes, 1)]
    public void The_tail_is_bounded_and_survives_a_snapshot(int entryBytes, int kept)
    {
        for (var i = 0; i < 70; i++)
        {
            Apply(new TopologyCommand.ChangeSchema(default, Log.Index, new byte[entryBytes]));
        }

        var restored = new TopologyMachine();
        Assert.True(restored.TryRestore(_machine.Snapshot()));
        Assert.Equal((71UL, kept), (restored.Topology.Schema.Index, restored.Topology.Schema.Tail.Count));
        Assert.Equal(6, _machine.Topology.WithoutSchema().Encode()[0]); // a format that released tools read
    }

    [Fact]
    public void The_horizon_rises_only_if_every_member_with_points_has_confirmed_it()
    {
        Apply(new TopologyCommand.ForgetDeletions(default, 5, [Member]));
        Apply(new TopologyCommand.ForgetDeletions(default, 9, [new NodeId(1, 2)]));
        Apply(new TopologyCommand.ForgetDeletions(default, 3, [Member]));

        Assert.Equal(5UL, Log.Horizon);
    }

    private void Apply(TopologyCommand command)
    {
        var index = _machine.Topology.Version + 1;
        var bytes = TopologyCommandCodec.Encode(command with { Request = new(Member, index) });
        Assert.True(TopologyCommandCodec.TryDecode(bytes, out var decoded));
        _machine.Apply(index, decoded);
    }
}
