using Trefoil.Primitives;
using Trefoil.Sharding;

namespace Trefoil.ControlPlane;

/// <summary>Keeps members without a log current: pushed deltas, beacons, and pulls as the repair path.</summary>
internal sealed class DeltaSync(
    LocalMember local, MemberDirectory members, RaftGroup group, Proposals proposals, LogApplier log)
{
    private static readonly TimeSpan PullPause = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan ForgottenAfter = TimeSpan.FromSeconds(3);
    private static readonly TimeSpan ForgottenRetry = TimeSpan.FromSeconds(1);

    private bool _owesJoin = local.HasLostTopology;
    private ulong _pushed;
    private TimeSpan _nextBeacon;
    private TimeSpan _nextPull;
    private TimeSpan _nextCall;
    private TimeSpan _heardLeader;

    /// <summary>A member that misses a push sees the gap in the next beacon and pulls.</summary>
    public void Push()
    {
        (var from, _pushed) = (_pushed, local.Topology.Version);
        if (group.IsLeader && _pushed > from && local.Window.After(from) is { Count: > 0 } entries)
        {
            SendToObservers(entries[0].Index, entries);
        }
    }

    public void Tick()
    {
        if (group.IsLeader && local.Now >= _nextBeacon)
        {
            _nextBeacon = local.Now + local.Config.Beacon;
            SendToObservers(local.Topology.Version + 1, []);
        }

        PullWhenForgotten();
        CallAbsentMembers();
        if (_owesJoin && !local.HasLostTopology)
        {
            // Without a topology SWIM has started without seeds, and no peer calls a member that has left.
            _owesJoin = false;
            local.Emit(new ControlEffect.Join(members.SwimSeeds()));
        }
    }

    public void TakeDeltas(PeerIdentity from, ControlMessage.Deltas deltas)
    {
        if (group.AcceptBeacon(deltas))
        {
            _heardLeader = local.Now;
            if (group.LeaderHint != deltas.Leader)
            {
                group.LeaderHint = deltas.Leader;
                proposals.ResendAll();
            }
        }

        if (deltas.From > local.Topology.Version + 1)
        {
            Pull(from.Address);
            return;
        }

        // An entry that removes this node changes its cluster, and the rest no longer apply.
        var cluster = local.Cluster;
        foreach (var entry in deltas.Entries.TakeWhile(_ => local.Cluster == cluster))
        {
            if (local.Topology.Find(from.Node) is null && Unsupported.InEntry(entry.Command, out _) is { } what)
            {
                NoteUnsupported(from, what);
                return;
            }

            log.Apply(entry.Index, entry.Command);
        }
    }

    public void TakeSnapshot(PeerIdentity from, byte[] snapshot)
    {
        var machine = new TopologyMachine();
        if (Unsupported.InSnapshot(snapshot) is { } what)
        {
            if (local.Topology.Find(from.Node) is not null)
            {
                throw new UnknownFormat($"The topology from member {from.Node} has {what}");
            }

            NoteUnsupported(from, what);
        }
        else if (machine.TryRestore(snapshot)
            && machine.Topology.ClusterId == local.Cluster && machine.Topology.Version > local.Topology.Version)
        {
            log.Install(machine);
        }
    }

    public void PullIfBehind(NodeId node, ulong version)
    {
        if (version > local.Topology.Version && !group.KeepsLog && local.Topology.Find(node) is { } source)
        {
            Pull(members.AddressOf(source));
        }
    }

    public void Pull(HostPort from)
    {
        if (local.Now >= _nextPull)
        {
            _nextPull = local.Now + PullPause;
            local.Send(from, new ControlMessage.Pull(local.Topology.Version));
        }
    }

    public void AnswerPull(PeerIdentity from, ulong version)
    {
        if (local.Topology.Find(from.Node) is null)
        {
            local.Send(from.Address, new ControlMessage.Expelled(from.Node, local.Topology.Version));
        }
        else if (version < local.Topology.Version)
        {
            var leader = group.IsLeader ? local.Id : NodeId.None; // Only the leader itself may claim to lead.
            local.Send(from.Address, local.Window.After(version) is { } entries
                ? new ControlMessage.Deltas(leader, group.Node?.Term ?? 0, group.Voters(), version + 1, entries)
                : new ControlMessage.Full(local.Machine.Snapshot()));
        }
    }

    /// <summary>Members without a log must learn at once whom to ask for their leases.</summary>
    public void OnBecameLeader() => _nextBeacon = local.Now;

    public void ForgetCluster() => _heardLeader = local.Now;

    private void SendToObservers(ulong from, IReadOnlyList<Delta> entries)
    {
        ControlMessage? message = null;
        foreach (var node in local.Topology.Machines)
        {
            if (node.Id != local.Id && !group.Node!.Configuration.IsMember(node.MemberId) && members.IsAlive(node.Id))
            {
                message ??= new ControlMessage.Deltas(local.Id, group.Term, group.Voters(), from, entries);
                local.Send(members.AddressOf(node), message);
            }
        }
    }

    /// <summary>A member that hears from no leader asks any peer: it may have been removed while away.</summary>
    private void PullWhenForgotten()
    {
        if (local.IsLone || group.IsLeader || (group.KeepsLog && group.Node!.LeaderId != 0))
        {
            _heardLeader = local.Now;
        }
        else if (local.Now - _heardLeader >= ForgottenAfter)
        {
            _heardLeader = local.Now - ForgottenAfter + ForgottenRetry;
            var others = local.HasLostTopology
                ? local.Identity.Contacts.Addresses
                : [.. members.Others.Select(members.AddressOf)];
            Pull(others[local.Random.Below(others.Count)]);
        }
    }

    /// <summary>An empty node at a member's address must hear of this cluster, or it founds its own.</summary>
    /// <remarks>Raft and the beacons reach the rest: voters, and members that are believed to be alive.</remarks>
    private void CallAbsentMembers()
    {
        var missesLeader = local.Now - _heardLeader > local.Config.Beacon * 1.5;
        if (local.Now < _nextCall || !(group.IsLeader || missesLeader))
        {
            return;
        }

        _nextCall = local.Now + (local.Config.Beacon / 2);
        var voters = group.Voters();
        foreach (var node in members.Others.Where(IsUncalled))
        {
            local.Send(members.AddressOf(node), new ControlMessage.Pull(local.Topology.Version));
        }

        // A member without a log that has just started knows no voters.
        bool IsUncalled(NodeRecord node) =>
            voters.Count == 0 || (voters.Contains(node.Id) ? !group.KeepsLog : !members.IsAlive(node.Id));
    }

    /// <summary>Only a member's word stops this node. If the cluster does have it, a member will send it too.</summary>
    private void NoteUnsupported(PeerIdentity from, string what) =>
        local.Note(ControlEvent.Unsupported, $"ignored {what} from {from.Node}, which is not a known member");
}
