using Trefoil.Primitives;
using Trefoil.Sharding;

namespace Trefoil.ControlPlane;

/// <summary>Performs the effects of a <see cref="ControlNode"/>, in a node and in the simulator.</summary>
/// <param name="node">The core whose effects these are.</param>
/// <param name="store">Performs the persistent effects.</param>
/// <param name="address">Where peers reach this node.</param>
/// <param name="port">Takes all other effects.</param>
internal sealed class ControlRound(ControlNode node, ControlStore store, HostPort address, IControlPort port)
{
    private IReadOnlyList<NodeRecord>? _expected;

    /// <summary>Introduces SWIM to the members of the stored topology. Call it once, before the first effect.</summary>
    public void Start()
    {
        var others = MemberDirectory.SwimMembers(node.Topology).Where(member => member.Id != node.Identity.Node);
        Join([.. others.Select(member => member.Address)]);
        Expect(node.Topology);
    }

    /// <exception cref="IOException">The disk failed. No later effect may be performed.</exception>
    public void Perform(ControlEffect effect)
    {
        switch (effect)
        {
            case ControlEffect.Send send:
                var sender = send.Member.IsNone ? node.Identity.Node : send.Member;
                port.Send(new PeerIdentity(sender, send.Cluster, address), send.To, send.Message);
                break;
            case ControlEffect.Publish publish:
                port.Publish(publish.Topology);
                Expect(publish.Topology);
                break;
            case ControlEffect.Answer answer:
                port.Answer(answer);
                break;
            case ControlEffect.Fence { On: true }:
                port.PostLater(new ControlInput.Fenced(port.FenceWrites()));
                break;
            case ControlEffect.Fence:
                port.AcceptWrites();
                break;
            case ControlEffect.Lease lease:
                port.TakeLease(lease);
                break;
            case ControlEffect.Note note:
                port.Note(note);
                break;
            case ControlEffect.Evict evict:
                port.Gossip(swim => swim.Evict(evict.Node));
                break;
            case ControlEffect.Admit admit:
                port.Gossip(swim => swim.Admit(admit.Node));
                break;
            case ControlEffect.Join join:
                Join(join.Seeds);
                break;
            case ControlEffect.GossipVersion gossip:
                port.Gossip(swim => swim.SetVersion(gossip.Version));
                break;
            case ControlEffect.Rebase rebase:
                port.Rebase(rebase.Self);
                port.Gossip(swim => swim.Rebase(rebase.Cluster, rebase.Self));
                Join(rebase.Seeds);
                break;
            default:
                var isStored = store.Perform(effect);
                Invariant.Check(isStored, "Every effect of the control core is performed.");
                break;
        }
    }

    private void Join(IReadOnlyList<HostPort> seeds)
    {
        if (seeds.Count > 0)
        {
            port.Gossip(swim => swim.Join(seeds));
        }
    }

    private void Expect(Topology topology)
    {
        var isKnown = ReferenceEquals(_expected, topology.Nodes);
        if (!isKnown && port.Gossip(swim => swim.Expected.Set(MemberDirectory.SwimMembers(topology))))
        {
            _expected = topology.Nodes;
        }
    }
}
