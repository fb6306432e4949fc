using Trefoil.Consensus;
using Trefoil.Primitives;
using Trefoil.Sharding;

namespace Trefoil.ControlPlane;

/// <summary>Writes a directory anew as a member of a recovered cluster, while its node is down. What it did before it may have voted for: that cluster is no more.</summary>
internal static class ControlRecovery
{
    /// <summary>The newest topology that a directory holds, log included.</summary>
    public static Topology TopologyOf(ControlRestore restore)
    {
        var node = new ControlNode(new ControlConfig { Bootstrap = false }, restore, new NodeEndpoints("127.0.0.1"), "", new Prng(1), TimeSpan.Zero);
        return node.ReplayLog();
    }

    /// <summary>The first survivor, the sole voter of the new cluster: its log begins with the recovered topology.</summary>
    public static IReadOnlyList<ControlEffect> Lead(Identity identity, TopologyMachine machine)
    {
        var member = Member(identity, machine);
        var snapshot = new Snapshot(machine.Topology.Version, 1, Configuration.Of(member.MemberId), machine.Snapshot());
        return
        [
            new ControlEffect.StartLog(machine.Topology.ClusterId, member.MemberId),
            new ControlEffect.Persist(RaftStorageFormat.FirstWrite(snapshot)),
            .. Follow(identity, machine),
        ];
    }

    /// <summary>Every other survivor: it keeps no log until the first one asks it to vote.</summary>
    public static IReadOnlyList<ControlEffect> Follow(Identity identity, TopologyMachine machine) =>
    [
        new ControlEffect.SaveTopology(machine.Snapshot(), Durable: true),
        new ControlEffect.SaveIdentity(identity with
        {
            Cluster = machine.Topology.ClusterId, MemberId = Member(identity, machine).MemberId, Offer = null,
            Contacts = Contacts.Of(machine.Topology, identity.Node),
            Dissolved = identity.Cluster, // Nodes that have offered themselves to it are then free to join again.
        }),
    ];

    private static NodeRecord Member(Identity identity, TopologyMachine machine) =>
        machine.Topology.Find(identity.Node) ?? throw new ArgumentException("The recovered cluster does not count this node.", nameof(machine));
}
