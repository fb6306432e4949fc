using Trefoil.Admin.Checks;
using Trefoil.Primitives;
using Trefoil.Sharding;
using Trefoil.Unit.Cli.Cluster;
using Xunit;
using static Trefoil.Unit.Sharding.Cluster;

namespace Trefoil.Unit.Sharding;

/// <summary>The topology rules and formats of hosted key members.</summary>
public sealed class KeyMemberTests
{
    private static readonly NodeId Hosted = Member(21);

    private Topology _topology = Of(3).Topology;

    public KeyMemberTests()
    {
        Assert.Contains("feature level 3", Refusal(Host(2, Hosted)), StringComparison.Ordinal);
        Apply(new TopologyCommand.SetSetting(default, FeatureLevel.Key, "3"));
        Apply(Host(2, Hosted));
    }

    [Fact]
    public void A_hosted_member_follows_its_node_and_has_only_a_resp_port()
    {
        Apply(new TopologyCommand.UpdateNode(default, Member(2), new("moved", "name", 1, 2, 3, 4, 5, 6), "z"));
        Apply(new TopologyCommand.SetSetting(default, PlacementSettings.DrainPrefix + Member(2), "true"));

        var member = _topology.Find(Hosted)!;
        Assert.Equal((new NodeEndpoints("moved", "name", 16379), "z"), (member.Endpoints, member.Zone));
        Assert.True(_topology.IsDraining(Hosted));
        Assert.Equal((4, 3), (_topology.Nodes.Count, _topology.Machines.Count));
    }

    [Fact]
    public void Announcing_an_ordinal_again_keeps_the_id_and_changes_the_port()
    {
        Apply(Host(2, Member(22)) with { RespPort = 9 });

        Assert.Null(_topology.Find(Member(22)));
        Assert.Equal(9, _topology.Find(Hosted)!.Endpoints.RespPort);
    }

    [Fact]
    public void A_shard_never_gets_two_copies_in_one_process()
    {
        Apply(new TopologyCommand.Replicate(default, Member(2), Member(1)));

        Assert.Equal(KeyMemberRules.SameMachine, Refusal(new TopologyCommand.Replicate(default, Hosted, Member(1))));
    }

    [Fact]
    public void A_hosted_member_leaves_with_its_node_and_not_by_itself()
    {
        Apply(new TopologyCommand.Replicate(default, Hosted, Member(1)));
        Assert.Contains(
            "key member of", Refusal(new TopologyCommand.RemoveNode(default, Hosted, 0)), StringComparison.Ordinal);

        Apply(new TopologyCommand.RemoveNode(default, Member(2), 0));

        Assert.Equal([Member(1), Member(3)], _topology.Nodes.Select(node => node.Id));
        Assert.Equal(2, _topology.Shards.Count);
    }

    [Fact]
    public void A_node_that_joins_again_after_a_reset_is_no_copy_in_any_of_its_shards()
    {
        Apply(new TopologyCommand.Replicate(default, Hosted, Member(1)));
        var shard = _topology.ShardOf(Hosted)!;
        Apply(new TopologyCommand.ChangeReplicaSet(
            default, shard.Id, shard.ConfigVersion, [Member(1), Hosted], shard.Mode));

        Apply(new TopologyCommand.AddNode(default, Record(2) with { MemberId = 3 }, []));

        Assert.Equal([Member(1)], _topology.ShardOf(Hosted)!.ReplicaSet);
    }

    [Fact]
    public void A_recovery_keeps_the_members_of_the_nodes_that_it_keeps()
    {
        Apply(new TopologyCommand.AssignSlots(default, Hosted, [SlotRange.All]));

        var recovered = TopologyRecovery.Of(_topology, new ClusterId(7, 7), [Member(2)]).Machine.Topology;

        Assert.Equal([Member(2), Hosted], recovered.Nodes.Select(node => node.Id));
        Assert.Equal(HashSlot.Count, recovered.SlotsOn(Member(2)));
    }

    [Fact]
    public void A_detached_replica_leads_an_empty_shard_and_is_marked()
    {
        Assert.Contains("Only a replica", Refusal(new TopologyCommand.Detach(default, Hosted)), StringComparison.Ordinal);
        Apply(new TopologyCommand.Replicate(default, Hosted, Member(1)));

        Apply(new TopologyCommand.Detach(default, Hosted));

        Assert.True(_topology.IsVacant(_topology.ShardOf(Hosted)!) && _topology.IsEmptying(Hosted));
    }

    [Fact]
    public void Only_a_topology_with_hosted_members_has_the_new_format_and_no_damaged_byte_throws()
    {
        var bytes = _topology.Encode();
        Assert.Equal((7, 4), (bytes[0], Of(3).Topology.Encode()[0]));
        Assert.True(Topology.TryDecode(bytes, out var read));
        Assert.Equal(_topology.Nodes, read.Nodes);

        foreach (var (index, value) in Enumerable.Range(0, bytes.Length).SelectMany(
            _ => (byte[])[0, 1, 7, 21, 255], (index, value) => (index, value)))
        {
            byte[] damaged = [.. bytes[..index], value, .. bytes[(index + 1)..]];
            Assert.False(Topology.TryDecode(damaged.AsSpan(0, index), out _));
            if (Topology.TryDecode(damaged, out var other))
            {
                Assert.All(other.Nodes, node => Assert.False(other.Find(node.MachineId)!.IsHosted));
            }
        }
    }

    [Theory]
    [InlineData("0")]
    [InlineData("4097")]
    [InlineData("-1")]
    [InlineData("many")]
    public void A_bad_number_of_shards_is_refused(string value) => Assert.Equal(
        "ERR shards must be auto, or a number from 1 to 4096",
        Refusal(new TopologyCommand.SetSetting(default, KeyMembers.ShardsKey, value)));

    [Theory]
    [InlineData(new[] { 1, 2, 3 }, true)]
    [InlineData(new[] { 1, 2, 3, 21 }, false)]
    [InlineData(new[] { 1, 3 }, false)]
    public void The_tools_wait_for_a_silent_member_only_if_its_node_answers(int[] answering, bool waits)
    {
        var ids = _topology.Nodes.Select(node => node.RespId).ToList();
        var view = Pictures.Of(
            [.. ids.Select((id, i) => Pictures.Line(i + 1, "master", null).Replace(Pictures.Id(i + 1), id))],
            (node, report) => answering.Contains((int)_topology.Nodes[node - 1].Id.Low) ? report : null);

        Assert.Equal(waits, Check.IsOpeningPorts(view with { Topology = _topology }));
    }

    private static TopologyCommand.HostMember Host(int machine, NodeId id) => new(default, Member(machine), 1, id, 16379);

    private string Refusal(TopologyCommand command) =>
        Assert.IsType<CommandResult.Refused>(TopologyRules.Decide(_topology, command).Result).Error;

    /// <summary>Through its bytes, as in the log.</summary>
    private void Apply(TopologyCommand command)
    {
        Assert.True(TopologyCommandCodec.TryDecode(TopologyCommandCodec.Encode(command), out var read));
        var (next, result) = TopologyRules.Decide(_topology, read);
        Assert.IsType<CommandResult.Done>(result);
        _topology = next with { Version = _topology.Version + 1 };
    }
}
