using Trefoil.ControlPlane.Placement;
using Trefoil.Primitives;
using Trefoil.Sharding;
using Trefoil.Simulator;
using Trefoil.Unit.Testing;
using Xunit;
using static Trefoil.Unit.Sharding.Cluster;

namespace Trefoil.Unit.ControlPlane;

/// <summary>Placement of several key members per process, with every copy and hand-over succeeding at once.</summary>
public sealed class MachinePlacementTests
{
    private Topology _topology = Of(1).Topology;
    private int _joined = 1;

    [Theory]
    [Trait(Soak.Trait, "yes")]
    [InlineData("auto", 0)]
    [InlineData("auto", 2)]
    [InlineData("auto", 3)]
    [InlineData("auto", 4)]
    [InlineData("2", 0)]
    [InlineData("7", 0)]
    [InlineData("5", 3)]
    [InlineData("auto", 3, true)]
    [InlineData("auto", 4, true)]
    public void Random_joins_failures_and_drains_always_end_in_an_even_layout(
        string shards, int zones, bool togglesZoneSurvival = false)
    {
        for (ulong seed = 1; seed <= (ulong)Soak.Times(3, 100); seed++)
        {
            var random = new Prng(seed);
            Found(shards);
            while (_topology.Machines.Count < 9)
            {
                Join(1 + random.Below(3), () => zones == 0 ? "" : $"z{random.Below(zones)}");
                Check();
                Settle(lost: _topology.Machines.Count > 2 ? [Any()] : []);
                Check();
            }

            while (_topology.Machines.Count > 1)
            {
                var leaving = Enumerable.Range(0, _topology.Machines.Count > 4 ? 1 + random.Below(3) : 1)
                    .Select(_ => Any()).Distinct().ToList();
                leaving.ForEach(node => Set(PlacementSettings.DrainPrefix + node, "true"));
                Settle();
                Assert.True(leaving.TrueForAll(_topology.IsDrained), $"seed {seed}");
                leaving.ForEach(node => Apply(new TopologyCommand.RemoveNode(default, node, 0)));
                Check();
            }

            Assert.DoesNotContain(_topology.Settings, setting =>
                setting.Key.Contains(':', StringComparison.Ordinal) || setting.Key == KeyMembers.SuccessorKey);

            NodeId Any() => _topology.Machines[random.Below(_topology.Machines.Count)].Id;

            void Check()
            {
                if (togglesZoneSurvival)
                {
                    Set(FeatureLevel.Key, FeatureLevel.Text(FeatureLevel.Newest));
                    Set(KeyMembers.ZoneSurvivalKey, random.Chance(0.5) ? "yes" : "no");
                }

                Settle();
                var problem = PlacementOracle.Problem(_topology, _topology.FixedShards() ?? _topology.Machines.Count);
                Assert.True(
                    problem is null, $"seed {seed}, {_topology.Machines.Count} machines: {problem}\n{Layout()}");
            }
        }
    }

    [Theory]
    [InlineData(3)]
    [InlineData(7)]
    [InlineData(23)]
    public void A_new_machine_costs_its_share_of_the_slots_and_two_copies(int machines)
    {
        Grow(machines);
        Join(1);

        var steps = Settle();

        var moved = steps.Select(step => step.Command).OfType<TopologyCommand.BeginMigrations>()
            .Sum(begin => begin.Parts.SelectMany(part => part.Ranges).Sum(range => range.Count));
        Assert.InRange(moved - (HashSlot.Count / (machines + 1)), 0, 1);
        Assert.Equal(4, steps.Count(step => step.Command is TopologyCommand.Replicate)); // two into the empty shard
        Assert.Null(PlacementOracle.Problem(_topology, machines + 1));
    }

    [Fact]
    public void A_failure_and_a_return_move_no_data_and_the_primary_goes_back()
    {
        Grow(5);

        var steps = Settle(Member(2)).Concat(Settle()).ToList();

        Assert.NotEmpty(steps);
        Assert.All(steps, step =>
            Assert.Equal(KeyMembers.SuccessorKey, Assert.IsType<TopologyCommand.SetSetting>(step.Command).Key));
        Assert.Null(PlacementOracle.Problem(_topology, 5));
    }

    [Fact]
    public void A_node_that_has_handed_over_does_not_get_the_shard_back_at_once()
    {
        Grow(3);
        var controller = new PlacementController();
        Assert.Null(At(0) ?? At(60));
        var shard = _topology.Shards[0];
        var successor = shard.ReplicaSet.First(member => member != shard.Primary);
        Apply(new TopologyCommand.BeginElection(default, shard.Id, shard.Epoch, successor, IsForced: false));
        Apply(new TopologyCommand.Promote(default, shard.Id, _topology.Version, successor, shard.ReplicaSet));

        Assert.Null(At(61) ?? At(70));
        Apply(At(72)!.Command);
        Assert.Equal(shard.Primary, _topology.SuccessorIn(_topology.FindShard(shard.Id)!));

        PlacementStep? At(int second) =>
            controller.Tick(TimeSpan.FromSeconds(second), 0, _topology, _ => NodeCondition.Up);
    }

    [Fact]
    public void No_slot_gets_two_new_primaries_within_five_seconds()
    {
        Grow(4);
        Set(PlacementSettings.DrainPrefix + Member(1), "true");
        var (controller, changedAt) = (new PlacementController(), new double[HashSlot.Count]);

        for (var second = 10.0; !_topology.IsDrained(Member(1)); second += 0.1)
        {
            Assert.InRange(second, 0, 60);
            var before = _topology;
            if (controller.Tick(TimeSpan.FromSeconds(second), 0, _topology, _ => NodeCondition.Up) is { } step)
            {
                Apply(step.Command);
                _topology = PlacementPreview.Reacted(_topology, _ => true);
            }

            foreach (var slot in Enumerable.Range(0, HashSlot.Count)
                .Where(slot => before.OwnerOf(slot)!.Id != _topology.OwnerOf(slot)!.Id))
            {
                Assert.InRange(second - changedAt[slot], 5, double.MaxValue);
                changedAt[slot] = second;
            }
        }
    }

    [Fact]
    public void A_drain_never_leaves_a_shard_with_fewer_than_three_copies()
    {
        Grow(4);
        Set(PlacementSettings.DrainPrefix + Member(1), "true");

        var steps = Settle().Select(step => step.Description).ToList();

        Assert.True(
            steps.FindLastIndex(step => step.Contains("a replica of", StringComparison.Ordinal))
            < steps.FindLastIndex(step => step.StartsWith("make host-1:", StringComparison.Ordinal)));
        Assert.True(
            steps.FindIndex(step => step.Contains("a replica of", StringComparison.Ordinal))
            < steps.FindIndex(step => step.StartsWith("make host-1:", StringComparison.Ordinal)));
    }

    [Fact]
    public void A_preferred_zone_keeps_the_primaries()
    {
        Found("auto");
        Join(2, () => "far");
        Apply(new TopologyCommand.UpdateNode(default, Member(1), Record(1).Endpoints, "near"));
        Set(PrimaryPreference.ZoneKey, "near");
        Settle();
        Settle(Member(2), Member(3));

        Assert.Empty(Settle());
        Assert.Equal(HashSlot.Count, _topology.SlotsOn(Member(1)));
    }

    [Fact]
    public void With_a_shard_per_three_nodes_a_spare_replica_becomes_the_missing_empty_primary()
    {
        Found("");
        Join(5);
        Apply(new TopologyCommand.AssignSlots(default, Member(1), [SlotRange.All]));
        for (var node = 2; node <= 6; node++)
        {
            Apply(new TopologyCommand.Replicate(default, Member(node), Member(1)));
        }

        Assert.Single(Settle(), step => step.Command is TopologyCommand.Detach);
        Assert.Null(PlacementOracle.Problem(_topology, 2));
    }

    [Fact]
    public void A_settled_cluster_costs_the_leader_one_look_at_each_machine()
    {
        Grow(12);
        var (controller, looks) = (new PlacementController(), 0);
        Assert.Null(At(0) ?? At(60));

        looks = 0;
        Assert.Null(At(61));
        Assert.Equal(12, looks);

        PlacementStep? At(int second) => controller.Tick(TimeSpan.FromSeconds(second), 0, _topology, _ =>
        {
            looks++;
            return NodeCondition.Up;
        });
    }

    private string Layout() => string.Join('\n', _topology.Shards.Select(shard => string.Join(
        ' ', _topology.MembersOf(shard).Select(node => $"{node.Endpoints.Host}/{node.Zone}"))));

    [Theory]
    [InlineData("abcab")]
    [InlineData("aaabc")]
    [InlineData("abcaaab")]
    [InlineData("abcda")]
    public void With_zone_survival_no_zone_has_two_copies_of_a_shard(string zones)
    {
        GrowWithZoneSurvival(zones);

        var shards = _topology.Shards.Where(shard => _topology.RangesOf(shard.Primary).Any()).ToList();
        Assert.Equal(zones.Length, shards.Count);
        Assert.All(shards, shard => Assert.Equal(3, shard.ReplicaSet.Select(ZoneOf).Distinct().Count()));

        string ZoneOf(NodeId member) => _topology.MachineOf(_topology.Find(member)!).Zone;
    }

    [Theory]
    [InlineData("abcab")]
    [InlineData("aaabc")]
    [InlineData("abcaaab")]
    public void Turning_zone_survival_off_gives_every_machine_three_copies_again(string zones)
    {
        GrowWithZoneSurvival(zones);
        Assert.Contains(_topology.Machines, machine => CopiesOn(machine) > 3);

        Set(KeyMembers.ZoneSurvivalKey, "no");
        Settle();

        Assert.All(_topology.Machines, machine => Assert.Equal(3, CopiesOn(machine)));
        Assert.Null(PlacementOracle.Problem(_topology, zones.Length));
    }

    [Fact]
    public void Members_left_over_from_zone_survival_replace_the_copies_of_a_lost_machine()
    {
        GrowWithZoneSurvival("aaabc");
        Set(KeyMembers.ZoneSurvivalKey, "no");
        Settle();

        Settle(lost: Member(1));
        Assert.Contains(_topology.Machines, machine => CopiesOn(machine) > 3);

        Settle();
        Assert.All(_topology.Machines, machine => Assert.Equal(3, CopiesOn(machine)));
    }

    private int CopiesOn(NodeRecord machine) =>
        _topology.MembersOn(machine.Id).Count(member => _topology.HoldsKeys(_topology.ShardOf(member.Id)!));

    private void GrowWithZoneSurvival(string zones)
    {
        Found("auto");
        Apply(new TopologyCommand.UpdateNode(default, Member(1), _topology.Nodes[0].Endpoints, zones[..1]));
        Set(FeatureLevel.Key, FeatureLevel.Text(FeatureLevel.Newest));
        Join(zones.Length - 1, () => zones[_joined - 1].ToString());
        Settle();

        Set(KeyMembers.ZoneSurvivalKey, "yes");
        Settle();
    }

    private void Found(string shards)
    {
        (_topology, _joined) = (Of(1).Topology, 1);
        Apply(new TopologyCommand.UpdateNode(default, Member(1), new NodeEndpoints("host-1", RespPort: 6379), ""));
        Set(FeatureLevel.Key, FeatureLevel.Text(FeatureLevel.KeyMembers));
        Set(PlacementSettings.ShardedKey, "true");
        Set(KeyMembers.ShardsKey, shards);
        Set(PlacementSettings.Key, PlacementSettings.Converting);
    }

    private void Grow(int machines)
    {
        Found("auto");
        Join(machines - 1);
        Settle();
    }

    private void Join(int count, Func<string>? zone = null)
    {
        for (var end = _joined + count; _joined < end;)
        {
            var endpoints = new NodeEndpoints($"host-{++_joined}", RespPort: 6379);
            var record = Record(_joined) with { Zone = zone?.Invoke() ?? "", Endpoints = endpoints };
            Apply(new TopologyCommand.AddNode(default, record with { MemberId = FeatureLevel.Newest }, []));
        }
    }

    private IReadOnlyList<PlacementStep> Settle(params NodeId[] lost)
    {
        (var steps, _topology) = PlacementPreview.Of(_topology, node => !lost.Contains(node));
        Assert.InRange(steps.Count, 0, 400);
        Assert.True(Topology.TryDecode(_topology.Encode(), out var copy));
        Assert.Equal(_topology.Nodes, copy.Nodes);
        return steps;
    }

    private void Set(string key, string value) => Apply(new TopologyCommand.SetSetting(default, key, value));

    private void Apply(TopologyCommand command)
    {
        var request = new RequestId(NodeId.None, _topology.Version + 1);
        var (next, result) = TopologyRules.Decide(_topology, command with { Request = request });
        Assert.IsType<CommandResult.Done>(result);
        _topology = next with { Version = _topology.Version + 1 };
    }
}
