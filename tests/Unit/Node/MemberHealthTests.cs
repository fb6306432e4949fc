using Microsoft.Extensions.Logging.Abstractions;
using Trefoil.Consensus.Membership;
using Trefoil.ControlPlane;
using Trefoil.KeyValue.Engine.Store;
using Trefoil.Node.Cluster;
using Trefoil.Primitives;
using Trefoil.Sharding;
using Xunit;

namespace Trefoil.Unit.Node;

public sealed class MemberHealthTests
{
    /// <summary>A leader takes a member that was never reported for lost.</summary>
    [Fact]
    public void A_member_that_gossip_meets_before_the_control_plane_exists_is_reported_to_it()
    {
        var source = new ConsensusClusterSource(
            new NodeId(1, 1), new TopologyMachine().Topology, new("127.0.0.1"), new Keyspace(), TimeProvider.System);
        var health = new MemberHealth(NullLogger.Instance, source, TimeProvider.System, "trefoil");
        var peer = new Member(new NodeId(2, 2), new HostPort("127.0.0.1", 1), default, MemberState.Alive, 0, default);
        var inputs = new List<ControlInput>();

        health.Notice(new SwimEvent.Joined(peer));
        health.Attach(inputs.Add);
        health.Notice(new SwimEvent.Suspected(peer));

        Assert.Equal(
            [new ControlInput.Health(peer.Id, PeerHealth.Alive), new ControlInput.Health(peer.Id, PeerHealth.Suspect)],
            inputs);
    }
}
