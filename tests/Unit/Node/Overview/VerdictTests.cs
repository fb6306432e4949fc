using Trefoil.Admin.Snapshots;
using Trefoil.Node.Context;
using Trefoil.Node.Observability;
using Trefoil.Node.Overview;
using Trefoil.Sharding;
using Trefoil.Sharding.Routing;
using Xunit;
using static Trefoil.Unit.Sharding.Cluster;

namespace Trefoil.Unit.Node.Overview;

public sealed class VerdictTests
{
    private readonly Scene _three = new(3);

    [Fact]
    public void Three_copies_are_safe() => Assert.Equal("safe: All data has 3 copies.", _three.Judge());

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Without_a_majority_the_metrics_show_no_slot_as_served(bool managed)
    {
        var topology = new Scene(3, managed).Topology;

        Assert.Equal([16384, 0, 0, 0], ClusterMetrics.Slots(topology, _ => true, true).Select(state => state.Value));
        Assert.Equal([0, 16384, 0, 0], ClusterMetrics.Slots(topology, _ => true, false).Select(state => state.Value));
    }

    [Fact]
    public void A_hung_disk_and_a_broken_link_are_not_called_safe()
    {
        var view = _three.View();
        var (first, second, third) = (view.Members[0], view.Members[1], view.Members[2]);

        Assert.Equal(
            $"degraded: Node {first.Address} has a disk that hangs. {second.Address} cannot reach {third.Address}. "
            + "All data has 3 copies.",
            _three.Judge(view with
            {
                Members = [first with { Stall = "the disk hangs" }, second with { CutOffFrom = [third.Id] }, third],
            }));
    }

    [Fact]
    public void A_single_node_is_not_called_safe() => Assert.Equal(
        "degraded: All data is available, but it has only one copy. Losing this node's disk would lose it.",
        new Scene(1).Judge());

    [Fact]
    public void Asynchronous_replication_is_not_called_safe() => Assert.Equal(
        "degraded: All data has 3 copies. Replication of keys is asynchronous, so losing a node can lose the newest writes.",
        _three.Judge(null, "keys"));

    [Theory]
    [InlineData("readonly:0", "degraded: All data has 3 copies. Time-series shard 0 is ReadOnly: writes there are refused.")]
    [InlineData("offline:0", "unavailable: Time-series shard 0 is Offline: queries and writes there are refused.")]
    public void A_closed_shard_is_not_called_safe(string states, string verdict) =>
        Assert.Equal(verdict, _three.Judge(_three.View((ShardStates.Key, states))));

    [Theory]
    [InlineData("dead", "is down")]
    [InlineData("alive", "does not answer")]
    public void A_missing_replica_costs_one_copy(string state, string words)
    {
        _three.Absent[Member(2)] = state;

        Assert.Equal($"degraded: Node 127.0.0.1:7002 {words}. All data is available, with 2 of 3 copies.", _three.Judge());
    }

    [Fact]
    public void Keys_are_unavailable_between_a_primarys_death_and_the_failover()
    {
        _three.Absent[Member(1)] = "dead";

        Assert.Equal("unavailable: Node 127.0.0.1:7001 is down. Keys are unavailable until a failover completes.", _three.Judge());
    }

    [Fact]
    public void A_node_without_a_majority_does_not_claim_that_the_others_are_down()
    {
        (_three.Absent[Member(2)], _three.Absent[Member(3)]) = ("dead", "dead");

        Assert.Equal(
            "unavailable: Nodes 127.0.0.1:7002 and 127.0.0.1:7003 do not answer. This node reaches only 1 of 3 Raft voters: "
            + "the others are down, or it is cut off from them. Keys are unavailable. "
            + "Claims and points have too few copies to take writes.",
            _three.Judge());
    }

    [Fact]
    public void A_replica_in_a_full_sync_is_no_copy_yet_and_shows_its_progress()
    {
        _three.InSync(Member(1), Member(2));

        Assert.Equal(
            "degraded: All data is available, but some keys have only 2 of 3 copies. The missing copies are being made.",
            _three.Judge());
        Assert.Equal(
            [new("keys", "127.0.0.1:7001", "127.0.0.1:7003", "a replica", "catching up", null)],
            Transfers.Of(_three.View(), _three.Topology));
        Assert.Contains(
            new("keys", "127.0.0.1:7001", "127.0.0.1:7003", "a replica", "full sync", 0.25),
            Transfers.Of(_three.View(("master_sync_perc", "25.00")), _three.Topology));
    }

    [Fact]
    public void Moving_slots_and_ranges_are_listed_and_cost_no_safety()
    {
        var scene = new Scene(4);
        var range = scene.Topology.Ranges.Ranges.First();
        scene.Do(id => new TopologyCommand.MoveRange(id, range.Id, range.Generation, [.. scene.Voters, Member(4)]));
        var view = scene.View();
        var (from, to) = (Record(1).RespId, Record(4).RespId);
        MigrationRow row = new("m", true, [new(0, 99)], from, to, "running", "", 1, 1, SlotsCopied: 40, 0, "copying", 0, false);
        view = view with { Members = [view.Members[0] with { Report = view.Members[0].Report! with { Migrations = [row] } }, .. view.Members.Skip(1)] };

        Assert.Equal("safe: All data has 3 copies.", scene.Judge(view));
        Assert.Equal(
            [
                new("keys", "127.0.0.1:7001", "127.0.0.1:7004", "100 slots", "copying", 0.4),
                new("assertions", null, "127.0.0.1:7004", "1 range", "catching up", null),
            ],
            Transfers.Of(view, scene.Topology));
    }

    [Fact]
    public void A_range_whose_only_owner_is_down_is_unavailable()
    {
        var scene = new Scene(4);
        var range = scene.Topology.Ranges.Ranges.First();
        scene.Do(id => new TopologyCommand.MoveRange(id, range.Id, range.Generation, [Member(2)]));
        scene.Absent[Member(2)] = "dead";

        Assert.Equal("unavailable: Node 127.0.0.1:7002 is down. The claims of 1 of 2 ranges are unavailable.", scene.Judge());
    }

    [Fact]
    public void A_damaged_store_is_named()
    {
        var view = _three.View();
        view = view with { Members = [view.Members[0] with { Damage = "The store of claims is damaged." }, .. view.Members.Skip(1)] };

        Assert.Equal("degraded: Node 127.0.0.1:7001 has a damaged store. All data has 3 copies, counting damaged ones.", _three.Judge(view));
    }

    [Fact]
    public void A_static_cluster_replicates_only_points()
    {
        var file = Assert.IsType<ClusterFileResult.Loaded>(ClusterFile.Read("""
            shard_count = 1
            replication_factor = 2
            [[nodes]]
            id = "a"
            address = "10.0.0.1:8086"
            shards = [0]
            [[nodes]]
            id = "b"
            address = "10.0.0.2:8086"
            replica_shards = [0]
            """, "cluster.toml", "a")).File;

        Assert.Equal(
            [new("keys", true, 2, 0, 1, 1, 1, 0), new("assertions", false, 0, 0, 0, 0, 0, 0), new("timeseries", true, 1, 1, 0, 1, 2, 1)],
            ModelCopies.Of(file.Topology, ShardRouter.Of(file), hasClaims: false, node => node == file.Self.Record.Id));
    }

    [Fact]
    public void Slots_without_an_owner_are_unavailable()
    {
        var scene = new Scene(3, managed: false);
        scene.Do(id => new TopologyCommand.RemoveSlots(id, Member(1), [new(0, 9)]));

        Assert.Equal("unavailable: 10 slots have no owner, so their keys cannot be stored.", scene.Judge());
    }
}
