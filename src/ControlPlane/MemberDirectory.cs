using Trefoil.Primitives;
using Trefoil.Sharding;

namespace Trefoil.ControlPlane;

/// <summary>What this node has observed of the other members: their health and their current addresses.</summary>
/// <remarks>A hosted key member has those of its node.</remarks>
internal sealed class MemberDirectory(LocalMember local)
{
    private readonly SortedDictionary<NodeId, (PeerHealth State, TimeSpan Since)> _health = [];

    // Members that SWIM has not reported, and since when this leader has missed them. A member that died before this
    // process started is reported only after some seconds, and must get no roles meanwhile.
    private readonly SortedDictionary<NodeId, TimeSpan> _unheard = [];

    // A member records a new address through Raft, which cannot commit while it is sent to the old one. So the address
    // that it was last heard from is used until the topology has caught up.
    private readonly SortedDictionary<NodeId, (HostPort Recorded, HostPort Heard)> _moved = [];

    // When each member's last message arrived. A failed connection removes its entry.
    private readonly SortedDictionary<NodeId, TimeSpan> _heardAt = [];

    public IEnumerable<NodeRecord> Others => local.Topology.Machines.Where(node => node.Id != local.Id);

    public static HostPort ControlAddress(NodeRecord node) => new(node.Endpoints.Host, node.Endpoints.RpcPort);

    /// <summary>Where a key member's messages go, and its id if it is hosted there; null for a stranger.</summary>
    public static (HostPort Address, NodeId Hosted)? RouteTo(Topology topology, NodeId member) =>
        topology.Find(member) is { } node
            ? (ControlAddress(topology.MachineOf(node)), node.IsHosted ? member : NodeId.None)
            : null;

    public static List<(NodeId Id, HostPort Address)> SwimMembers(Topology topology) =>
        [.. topology.Machines.Select(node => (node.Id, new HostPort(node.Endpoints.Host, node.Endpoints.SwimPort)))];

    public void Heard(NodeId member, HostPort address)
    {
        member = local.Topology.MachineOf(member);
        var node = local.Topology.Find(member);
        if (node is not null)
        {
            _heardAt[member] = local.Now;
        }

        if (node is not null && ControlAddress(node) is var recorded && recorded != address)
        {
            _moved[member] = (recorded, address);
        }
        else
        {
            _moved.Remove(member);
        }
    }

    public void Refused(NodeId member) => _heardAt.Remove(member);

    /// <summary>Whether a member is silent, or a connection to it has failed since its last message.</summary>
    public bool IsMissed(NodeId member) => local.Topology.MachineOf(member) is var node && node != local.Id
        && (!_heardAt.TryGetValue(node, out var at) || local.Now - at >= FailoverTimes.Silence);

    public HostPort AddressOf(NodeRecord node)
    {
        var recorded = ControlAddress(node);
        return _moved.TryGetValue(node.Id, out var moved) && moved.Recorded == recorded ? moved.Heard : recorded;
    }

    public List<HostPort> SwimSeeds() =>
        [.. Others.Select(node => new HostPort(node.Endpoints.Host, node.Endpoints.SwimPort))];

    public void SetHealth(NodeId node, PeerHealth state) =>
        _health[node] = (state, _unheard.Remove(node, out var since) && state == PeerHealth.Dead ? since : local.Now);

    public bool IsReported(NodeId node) => node == local.Id || _health.ContainsKey(node);

    public bool IsAlive(NodeId member) => local.Topology.MachineOf(member) is var node && (node == local.Id
        || !_health.TryGetValue(node, out var health) || health.State is PeerHealth.Alive or PeerHealth.Unknown);

    public TimeSpan? DeadSince(NodeId node) =>
        _health.TryGetValue(node, out var health) && health.State == PeerHealth.Dead ? health.Since : null;

    /// <summary>Since when a member has been dead or, if it was never reported, missed.</summary>
    public TimeSpan? AwaySince(NodeId node)
    {
        node = local.Topology.MachineOf(node);
        if (IsReported(node))
        {
            return DeadSince(node);
        }

        _unheard.TryAdd(node, local.Now);
        return _unheard[node];
    }

    /// <summary>SWIM's bans do not outlive a process, and a removed member may not know of its removal yet.</summary>
    public void BanRemoved()
    {
        var topology = local.Topology;
        foreach (var removed in topology.Removed.Where(gone => gone.Id != local.Id && topology.Find(gone.Id) is null))
        {
            local.Emit(new ControlEffect.Evict(removed.Id));
        }
    }

    public void Forget(NodeId node)
    {
        _health.Remove(node);
        _heardAt.Remove(node);
        _unheard.Remove(node);
    }

    public void ForgetHealth()
    {
        _health.Clear();
        _unheard.Clear();
    }

    public void ForgetUnheard() => _unheard.Clear();

    public void ForgetAddresses() => _moved.Clear();
}
