using Trefoil.ControlPlane;
using Trefoil.ControlPlane.Placement;
using Trefoil.Primitives;
using Trefoil.Sharding;
using Trefoil.Simulator;
using Trefoil.Unit.Testing;
using Xunit;
using static Trefoil.Unit.Sharding.Cluster;

namespace Trefoil.Unit.ControlPlane;

/// <summary>The controller's decisions, with every copy and migration succeeding at once.</summary>
public sealed class PlacementTests
{
    private Topology _topology = Of(1).Topology;

    [Theory]
    [Trait(Soak.Trait, "yes")]
    [InlineData(false)]
    [InlineData(true)]
    public void Growing_and_draining_in_random_zones_always_ends_in_the_best_layout(bool sharded)
    {
        for (ulong seed = 1; seed <= (ulong)Soak.Times(50, 1500); seed++)
        {
            var random = new Prng(seed);
            var zones = 2 + random.Below(3);
            _topology = Of(1).Topology;
            Manage(sharded);
            for (var node = 2; node <= 10; node++)
            {
                Join(node, $"z{random.Below(zones)}");
                Check();
            }

            while (_topology.Nodes.Count > 1)
            {
                var node = _topology.Nodes[random.Below(_topology.Nodes.Count)].Id;
                Apply(new TopologyCommand.SetSetting(default, PlacementSettings.DrainPrefix + node, "true"));
                Settle();
                Assert.True(_topology.IsDrained(node), $"seed {seed}");
                Apply(new TopologyCommand.RemoveNode(default, node, 0));
                Check();
            }

            Assert.DoesNotContain(_topology.Settings, setting => setting.Key.Contains(':', StringComparison.Ordinal));

            void Check()
            {
                Settle();
                var problem = PlacementOracle.Problem(_topology, sharded ? Math.Max(1, _topology.Nodes.Count / 3) : 1);
                Assert.True(problem is null, $"seed {seed}, {_topology.Nodes.Count} nodes: {problem}");
            }
        }
    }

    [Fact]
    public void A_spare_replaces_a_replica_only_once_it_is_lost_and_the_returning_one_stands_by()
    {
        Grow(4);
        Assert.Equal([1, 2, 3], CopiesWith(1));
        Assert.Null(new PlacementController().Tick(
            TimeSpan.Zero, 0, _topology, node => node == Member(2) ? NodeCondition.Down : NodeCondition.Up));

        Settle(lost: 2);
        Assert.Equal([1, 3, 4], CopiesWith(1));

        Settle();
        Assert.Equal(3, CopiesWith(1).Length);
        Assert.Single(_topology.Nodes, node => _topology.IsStandby(node.Id));
    }

    [Fact]
    public void A_shard_with_one_live_node_borrows_a_replica_and_no_slot_moves()
    {
        Grow(6, sharded: true);

        var steps = Settle(5, 6);

        Assert.Equal((2, 2), (CopiesWith(1).Length, CopiesWith(4).Length));
        Assert.DoesNotContain(steps, step => step.Command is TopologyCommand.BeginMigrations);
        Settle();
        Assert.Null(PlacementOracle.Problem(_topology, 2));
    }

    [Fact]
    public void Three_manual_primaries_become_one_shard_and_need_two_copies_only_then()
    {
        _topology = Of(3).Topology;
        for (var i = 0; i < 3; i++)
        {
            Apply(new TopologyCommand.AssignSlots(default, Member(i + 1), [new SlotRange(i * 5000, (i * 5000) + 4999)]));
        }

        Assert.Empty(Settle());
        Manage();
        Assert.Equal(1, _topology.MinCopies());

        Settle();

        Assert.Null(PlacementOracle.Problem(_topology, 1));
        Assert.Equal(2, _topology.MinCopies());
    }

    [Theory]
    [InlineData(3, true)]
    [InlineData(1, false)]
    public void A_dead_node_whose_address_is_reused_is_removed_unless_it_has_the_only_copy(int nodes, bool isRemoved)
    {
        Grow(nodes);
        var address = Record(1).Endpoints with { RpcPort = 18182 };
        Apply(new TopologyCommand.UpdateNode(default, Member(1), address, ""));
        Apply(new TopologyCommand.AddNode(default, Record(9) with { Endpoints = address }, []));

        Settle(lost: 1);

        Assert.Equal(isRemoved, _topology.Find(Member(1)) is null);
    }

    [Fact]
    public void An_aborted_migration_is_not_retried_at_once()
    {
        _topology = Of(2).Topology;
        Apply(new TopologyCommand.AssignSlots(default, Member(1), [new SlotRange(1, 16383)]));
        Apply(new TopologyCommand.AssignSlots(default, Member(2), [new SlotRange(0, 0)]));
        Apply(new TopologyCommand.SetSetting(default, PlacementSettings.Key, PlacementSettings.Auto));
        var controller = new PlacementController();
        Apply(At(0)!.Command);
        var move = _topology.Migrations[0];
        Apply(new TopologyCommand.AbortMigration(default, move.Id, "out of memory", 0));
        Apply(new TopologyCommand.CleanMigration(default, move.Id, move.TargetEpoch));

        Assert.Null(At(1));
        Assert.IsType<TopologyCommand.BeginMigrations>(At(31)?.Command);

        PlacementStep? At(int second) =>
            controller.Tick(TimeSpan.FromSeconds(second), 0, _topology, _ => NodeCondition.Up);
    }

    [Fact]
    public void No_shard_of_three_holds_a_majority_of_the_voters()
    {
        Grow(9, sharded: true);
        var members = _topology.Nodes.Select(n => new VoterCandidate(n.MemberId, n.Id, "", true, false, false)).ToList();
        IReadOnlyList<ulong> voters = [1, 2, 3];
        for (var i = 0; i < 5; i++)
        {
            voters = VoterPlacement.Decide(_topology, members, voters, leader: 1);
        }

        var perShard = _topology.Nodes.Where(node => voters.Contains(node.MemberId)).CountBy(node => node.ShardId);
        Assert.Equal([1, 2, 2], perShard.Select(shard => shard.Value).Order());
        Assert.Equal(voters, VoterPlacement.Decide(_topology, members, voters, leader: 1));
    }

    private int[] CopiesWith(int node) => [.. _topology.ShardOf(Member(node))!.ReplicaSet.Select(id => (int)id.Low)];

    private void Grow(int nodes, bool sharded = false)
    {
        Manage(sharded);
        Enumerable.Range(2, nodes - 1).ToList().ForEach(node => Join(node));
        Settle();
    }

    private void Manage(bool sharded = false)
    {
        Apply(new TopologyCommand.SetSetting(default, PlacementSettings.ShardedKey, sharded ? "true" : ""));
        Apply(new TopologyCommand.SetSetting(default, PlacementSettings.Key, PlacementSettings.Converting));
    }

    private void Join(int node, string zone = "") => Apply(new TopologyCommand.AddNode(
        default, Record(node) with { Zone = zone, Endpoints = new NodeEndpoints($"host-{node}") }, []));

    private IReadOnlyList<PlacementStep> Settle(params int[] lost)
    {
        (var steps, _topology) = PlacementPreview.Of(_topology, node => !lost.Contains((int)node.Low));
        Assert.InRange(steps.Count, 0, 100);
        return steps;
    }

    private void Apply(TopologyCommand command)
    {
        var (next, result) = TopologyRules.Decide(_topology, command);
        Assert.IsType<CommandResult.Done>(result);
        _topology = next with { Version = _topology.Version + 1 };
    }
}
