using Trefoil.Primitives;
using Trefoil.Sharding;
using Xunit;
using static Trefoil.Unit.Sharding.Cluster;

namespace Trefoil.Unit.Sharding;

/// <summary>Node 1 is the primary of a standalone cluster, node 2 its replica, and node 3 a spare.</summary>
public sealed class StandaloneRulesTests
{
    private readonly Cluster _cluster = Of(3);

    public StandaloneRulesTests()
    {
        Set(PlacementSettings.StandaloneKey, "true");
        _cluster.Assign(1, SlotRange.All);
        _cluster.Do(id => new TopologyCommand.Replicate(id, Member(2), Member(1)));
    }

    private Topology Topology => _cluster.Topology;

    [Fact]
    public void No_slot_leaves_the_shard()
    {
        Func<RequestId, TopologyCommand>[] commands =
        [
            id => new TopologyCommand.RemoveSlots(id, Member(1), [new(0, 9)]),
            id => new TopologyCommand.SetSlotOwner(id, 5, Member(3)),
            id => new TopologyCommand.MoveSlot(id, 5, Member(1), Member(3)),
            id => new TopologyCommand.MarkSlot(id, new(5, Member(3), SlotMarkKind.Importing, Member(1))),
            id => new TopologyCommand.BeginMigrations(id, Member(1), [new(Member(3), [new(0, 9)])], 0),
        ];

        Assert.All(commands, command => Assert.Equal(Refused(StandaloneRules.OneShard), _cluster.Do(command)));
        Assert.Equal(HashSlot.Count, Topology.SlotCountOf(Member(1)));
    }

    [Fact]
    public void The_slots_of_a_lost_shard_are_assigned_together()
    {
        _cluster.Do(id => new TopologyCommand.RemoveNode(id, Member(1), 0));

        Assert.IsType<CommandResult.Done>(_cluster.Join(4, claims: new SlotRange(0, 9)));
        Assert.Equal(Refused(StandaloneRules.OneShard), _cluster.Assign(3, new SlotRange(0, 9)));
        Assert.Equal(0, Topology.AssignedSlots);
        Assert.Equal(CommandResult.Ok, _cluster.Assign(3, new SlotRange(0, 9), new SlotRange(10, 16383)));
    }

    [Fact]
    public void The_mode_ends_only_with_the_answer_of_the_primary()
    {
        Set(PlacementSettings.ShardedKey, "true");
        var answer = Answer();
        Set(PlacementSettings.ShardedKey, "true");
        Assert.Equal(StandaloneRules.Closing, Topology.SettingOf(PlacementSettings.StandaloneKey));
        Assert.Null(Topology.SettingOf(PlacementSettings.ShardedKey));

        Assert.True(TopologyCommandCodec.TryDecode(TopologyCommandCodec.Encode(answer), out var read));
        Assert.Equal(CommandResult.Ok, _cluster.Apply(read));

        Assert.Equal([new Setting(PlacementSettings.ShardedKey, "true")], Topology.Settings);
        Assert.Equal(CommandResult.Ok, _cluster.Do(id => new TopologyCommand.SetSlotOwner(id, 5, Member(3))));
        Set(PlacementSettings.ShardedKey, "");
        Assert.False(Topology.IsStandalone());
    }

    [Fact]
    public void A_refusal_opens_the_databases_again_and_is_kept_for_whoever_asked()
    {
        Set(PlacementSettings.ShardedKey, "true");

        Assert.Equal(CommandResult.Ok, _cluster.Apply(Answer() with { Refusal = "database 3 holds keys" }));

        Assert.Equal("true", Topology.SettingOf(PlacementSettings.StandaloneKey));
        Assert.Equal((0UL, "database 3 holds keys"), (Topology.ShardingRequest(), Topology.ShardingProblem()));
    }

    [Fact]
    public void An_answer_is_void_once_the_databases_were_open_again()
    {
        Set(PlacementSettings.ShardedKey, "true");
        var (early, late) = (Answer(), Answer());

        Set(PlacementSettings.ShardedKey, "");
        Assert.IsType<CommandResult.Refused>(_cluster.Apply(early));
        Set(PlacementSettings.ShardedKey, "true");
        Assert.IsType<CommandResult.Refused>(_cluster.Apply(late));

        Assert.True(Topology.IsStandalone());
    }

    [Fact]
    public void An_answer_is_void_after_a_failover_and_the_new_primary_gives_its_own()
    {
        Set(PlacementSettings.ShardedKey, "true");
        var (early, late, shard) = (Answer(), Answer(), Topology.OnlyShard()!);

        _cluster.Do(id => new TopologyCommand.BeginElection(id, shard.Id, shard.Epoch, Member(2), true));
        Assert.IsType<CommandResult.Refused>(_cluster.Apply(early));
        Assert.IsType<CommandResult.Refused>(_cluster.Apply(Answer()));
        _cluster.Do(id => new TopologyCommand.Promote(id, shard.Id, Topology.OnlyShard()!.Epoch, Member(2), [Member(2)]));
        Assert.IsType<CommandResult.Refused>(_cluster.Apply(late));

        Assert.Equal(CommandResult.Ok, _cluster.Apply(Answer()));
        Assert.False(Topology.IsStandalone());
    }

    private void Set(string key, string value) =>
        Assert.IsType<CommandResult.Done>(_cluster.Do(id => new TopologyCommand.SetSetting(id, key, value)));

    private TopologyCommand.EndStandalone Answer() => new(
        _cluster.NextRequest(), Topology.OnlyShard()!.Id, Topology.OnlyShard()!.Epoch, Topology.ShardingRequest(), "");
}
