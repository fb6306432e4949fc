using Trefoil.Sharding;

namespace Trefoil.ControlPlane;

/// <summary>The <see cref="ShardMember"/>s of this process: its own, and those that the topology lists.</summary>
internal sealed class ShardMembers(LocalMember local, RaftGroup group, ShardElections elections)
{
    private List<ShardMember> _all = [new(local, group, elections)];
    private IReadOnlyList<NodeRecord>? _seen;

    /// <summary>The node's own comes first.</summary>
    public List<ShardMember> All
    {
        get
        {
            if (!ReferenceEquals(_seen, local.Topology.Nodes))
            {
                _seen = local.Topology.Nodes;
                _all =
                [
                    _all[0],
                    .. from record in local.Topology.MembersOn(local.Id)
                       where record.IsHosted
                       select _all.Find(member => member.Hosted == record.Id)
                           ?? new ShardMember(local, @group, elections, record.Id, record.Ordinal),
                ];
            }

            return _all;
        }
    }

    /// <summary>The member that an input is from; null if it has been removed.</summary>
    public ShardMember? Of(ControlInput input) => All.Find(member => member.Hosted == input.Member);

    public void TakeLease(ControlMessage.LeaseGrant grant)
    {
        foreach (var member in All)
        {
            member.TakeLease(grant);
        }
    }

    public void ForgetCluster() => _all.ForEach(member => member.ForgetCluster());
}
