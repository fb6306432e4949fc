using Trefoil.Primitives;
using Trefoil.Sharding;

namespace Trefoil.ControlPlane;

/// <summary>Where members receive control messages: where they were last heard, until the topology has caught up.</summary>
/// <remarks>A member records a new address through Raft, which cannot commit while it is sent to the old one.</remarks>
internal sealed class MemberAddresses
{
    private readonly SortedDictionary<NodeId, (HostPort Recorded, HostPort Heard)> _moved = [];

    public void Heard(Topology topology, NodeId member, HostPort address)
    {
        if (topology.Find(member) is { } node && ControlNode.ControlAddress(node) is var recorded && recorded != address)
        {
            _moved[member] = (recorded, address);
        }
        else
        {
            _moved.Remove(member);
        }
    }

    public HostPort Of(NodeRecord node)
    {
        var recorded = ControlNode.ControlAddress(node);
        return _moved.TryGetValue(node.Id, out var moved) && moved.Recorded == recorded ? moved.Heard : recorded;
    }

    public void Clear() => _moved.Clear();
}
