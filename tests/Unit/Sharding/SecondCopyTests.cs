using Trefoil.Primitives;
using Trefoil.Sharding;
using Trefoil.Sharding.Ranges;
using Xunit;
using static Trefoil.Unit.Sharding.Cluster;

namespace Trefoil.Unit.Sharding;

/// <summary>Data that has got a second copy goes on needing one, until the operator removes that node.</summary>
public sealed class SecondCopyTests
{
    private readonly Cluster _cluster = Of(3);

    public SecondCopyTests()
    {
        _cluster.Assign(1, SlotRange.All);
        Set(ShardRules.ModeSetting, "quorum");
        _cluster.Do(id => new TopologyCommand.Replicate(id, Member(2), Member(1)));
    }

    private Topology Topology => _cluster.Topology;

    private ShardRecord Shard => Topology.ShardOf(Topology.OwnerOf(0)!.Id)!;

    private int MinCopies => Topology.MinCopies(Shard);

    [Fact]
    public void A_replica_is_needed_from_when_it_has_caught_up_until_it_is_removed()
    {
        Set(FeatureLevel.Key, "6");
        Assert.Equal(1, MinCopies);

        ChangeSet(1, 2);
        Assert.Equal(2, MinCopies);

        _cluster.Do(id => new TopologyCommand.BeginElection(id, Shard.Id, Shard.Epoch, NodeId.None, IsForced: false));
        _cluster.Do(id => new TopologyCommand.Promote(id, Shard.Id, Shard.Epoch, Member(2), [Member(2)]));
        Assert.Equal((Member(2), 2), (Assert.Single(Shard.ReplicaSet), MinCopies));

        var restored = new TopologyMachine();
        Assert.True(restored.TryRestore(_cluster.Machine.Snapshot()));
        Assert.Equal(Shard, restored.Topology.FindShard(Shard.Id));

        _cluster.Remove(1);
        _cluster.Do(id => new TopologyCommand.Replicate(id, Member(3), Member(2)));
        Assert.Equal(1, MinCopies);
    }

    [Theory]
    [InlineData("replication_mode", "asynchronous")]
    [InlineData("key_min_copies", "1")]
    public void The_operator_can_opt_out(string key, string value)
    {
        Set(FeatureLevel.Key, "6");
        ChangeSet(1, 2);

        Set(key, value);

        Assert.Equal(1, MinCopies);
    }

    [Fact]
    public void A_log_of_level_5_replays_to_shards_without_the_mark()
    {
        Set(FeatureLevel.Key, "5");
        ChangeSet(1, 2);
        ChangeSet(1);

        Assert.Equal((false, 1), (Shard.IsShrunk, MinCopies));
    }

    [Fact]
    public void The_survivor_of_a_recovery_acknowledges_alone()
    {
        Set(FeatureLevel.Key, "6");
        ChangeSet(1, 2);

        var recovered = TopologyRecovery.Of(Topology, new ClusterId(8, 8), [Member(2)]).Machine.Topology;

        Assert.Equal(1, recovered.MinCopies(recovered.ShardOf(Member(2))!));
    }

    [Fact]
    public void Two_managed_nodes_need_both_copies_of_claims_once_they_exist_but_replace_no_store()
    {
        Set(FeatureLevel.Key, "6");
        Set(PlacementSettings.Key, PlacementSettings.Auto);
        _cluster.Remove(3);
        _cluster.Do(id => new TopologyCommand.KeepRanges(id, RangeKind.Assertions, Member(1), true));
        _cluster.Do(id => new TopologyCommand.KeepRanges(id, RangeKind.Assertions, Member(2), true));
        _cluster.Do(id => new TopologyCommand.DefineRanges(id, [[Member(1)]]));
        _cluster.Do(id => new TopologyCommand.MoveRange(id, Range().Id, Range().Generation, [Member(1), Member(2)]));
        Assert.Equal(1, Topology.MinCopies(RangeKind.Assertions));

        _cluster.Do(id => new TopologyCommand.RangeCaughtUp(id, Range().Id, Range().Generation, Member(2)));

        Assert.Equal(2, Topology.MinCopies(RangeKind.Assertions));
        Assert.False(Topology.HadSecondCopies(RangeKind.Assertions));

        RangeDescriptor Range() => Topology.Ranges.Ranges.Single();
    }

    private void Set(string key, string value) =>
        Assert.Equal(CommandResult.Ok, _cluster.Do(id => new TopologyCommand.SetSetting(id, key, value)));

    private void ChangeSet(params int[] set) => _cluster.Do(id => new TopologyCommand.ChangeReplicaSet(
        id, Shard.Id, Shard.ConfigVersion, [.. set.Select(Member)], ReplicationMode.Quorum));
}
