using Trefoil.Primitives;
using Trefoil.Sharding.Ranges;

namespace Trefoil.ControlPlane;

/// <summary>Lets the leader drop a serving owner only when most of the others have all acknowledged writes.</summary>
/// <remarks>
/// An owner is synced once it has passed a read barrier in the range's generation (correctness.md, 15).
/// </remarks>
internal sealed class OwnerFence(RangeKind kind, LocalMember local, MemberDirectory members)
{
    private readonly HashSet<(RangeVersion Range, NodeId Owner)> _confirmed = [];
    private HashSet<RangeVersion> _own = [];

    /// <summary>A drop was held back since <see cref="BeginCheck"/>.</summary>
    public bool IsWaiting { get; private set; }

    public void TakeOwn(IReadOnlyList<RangeVersion> synced) => _own = [.. synced];

    public void Answer(HostPort leader, RangeVersion range)
    {
        if (_own.Contains(range))
        {
            local.Send(leader, new ControlMessage.Synced(range));
        }
    }

    public void Confirm(NodeId owner, RangeVersion range)
    {
        if (IsCurrent(range))
        {
            _confirmed.Add((range, owner));
        }
    }

    public void BeginCheck()
    {
        IsWaiting = false;
        _confirmed.RemoveWhere(each => !IsCurrent(each.Range));
    }

    /// <summary>If the answer is no, this asks the owners that have not confirmed.</summary>
    public bool MayDrop(RangeDescriptor range, NodeId leaving)
    {
        var topology = local.Topology;
        if (!local.Config.FencedKinds.Contains(kind) || !range.IsServedBy(leaving))
        {
            return true;
        }

        var version = RangeVersion.Of(range);
        var staying = range.ServingNodes.Where(node => node != leaving && topology.Find(node)!.Keeps(kind)).ToList();
        var unsynced =
            staying.FindAll(node => node == local.Id ? !_own.Contains(version) : !_confirmed.Contains((version, node)));
        if (2 * unsynced.Count < staying.Count)
        {
            return true;
        }

        IsWaiting = true;
        foreach (var node in unsynced.Where(node => node != local.Id))
        {
            local.Send(members.AddressOf(topology.Find(node)!), new ControlMessage.AskSynced(version));
        }

        return false;
    }

    private bool IsCurrent(RangeVersion range) =>
        local.Topology.MapOf(kind).Find(range.Id)?.Generation == range.Generation;
}
