using Trefoil.Consensus;
using Trefoil.Primitives;
using Trefoil.Sharding;
using Trefoil.Storage.Files;

namespace Trefoil.ControlPlane;

/// <summary>This node's Raft instance, if any, and who leads and votes, as told by Raft or by beacons.</summary>
internal sealed class RaftGroup(LocalMember local, MemberDirectory members)
{
    // A Raft id may be heard of before the topology names it (a leader added while this node was behind).
    private readonly SortedDictionary<ulong, HostPort?> _heardAt = [];

    // True once a leader's beacon has said that this node no longer votes. Its Raft then keeps its ballot but is not
    // ticked, because a demoted voter that never learnt of the change would campaign for ever.
    private bool _dormant;
    private ulong _beaconTerm;
    private TimeSpan _leaderHeardAt = local.Now;
    private IReadOnlyList<NodeId> _beaconVoters = [];
    private (Configuration? Configuration, IReadOnlyList<NodeRecord>? Nodes) _votersOf;
    private IReadOnlyList<NodeId> _voters = [];

    /// <summary>Null for a member that keeps no log.</summary>
    public RaftNode? Node { get; private set; }

    /// <summary><see cref="Node"/>, unless it is dormant.</summary>
    public RaftNode? Active => _dormant ? null : Node;

    /// <summary>The leader according to the last beacon or redirect.</summary>
    public NodeId LeaderHint { get; set; }

    public bool IsLeader => Node is { Role: Role.Leader };

    /// <summary>True for a voter or learner, whose topology comes through Raft.</summary>
    public bool KeepsLog => Active is { } raft && raft.Configuration.IsMember(local.Identity.MemberId);

    /// <summary>True for a member without a log that missed three beacons. A voter would know no leader then.</summary>
    public bool IsLeaderSilent => !KeepsLog && !IsLeader && local.Now - _leaderHeardAt > 3 * local.Config.Beacon;

    public ulong Term => Node?.Term ?? _beaconTerm;

    public string RoleName => Active?.Role switch
    {
        null => "observer",
        Role.Leader => "leader",
        Role.Candidate or Role.PreCandidate => "candidate",
        _ => Node!.Configuration.IsVoter(Node.Id) ? "follower" : "learner",
    };

    public RaftNode Start(RaftRestore restore)
    {
        _dormant = false;
        var config = local.Config.Raft with { Id = local.Identity.MemberId };
        return Node = new RaftNode(config, restore, local.Random.Fork(), local.Now);
    }

    /// <summary>Drops the log of the cluster that this node leaves by joining another.</summary>
    /// <remarks>
    /// The other topology replaces the saved copy, which alone may know what was committed last. Without the commit
    /// index, a process that ends before the identity is switched could begin an epoch that it won a second time.
    /// </remarks>
    public void Stop()
    {
        if (Node is { } raft)
        {
            local.Emit(new ControlEffect.Persist(new RaftWrite { Commit = raft.CommitIndex, MustKeepCommit = true }));
        }

        (Node, _dormant) = (null, false);
    }

    public void Step(PeerIdentity from, RaftMessage message)
    {
        if (message.To != local.Identity.MemberId)
        {
            return; // For an earlier join of this node: its Raft id is never used again.
        }

        if (Node is null)
        {
            local.Emit(new ControlEffect.StartLog(local.Cluster, local.Identity.MemberId));
        }

        _dormant = false;
        _heardAt[message.From] = from.Address;

        // A new voter gets the log first, so one that is asked for its vote without a log has lost it.
        var isAskedToVote = message is RaftMessage.PreVote or RaftMessage.Vote;
        (Node ?? Start(RaftRestore.Empty with { Abstain = isAskedToVote })).Step(local.Now, message);
    }

    public void Send(IReadOnlyList<RaftMessage> messages)
    {
        foreach (var message in messages)
        {
            var to = RecordOf(message.To) is { } at ? members.AddressOf(at) : _heardAt.GetValueOrDefault(message.To);
            if (to is { } address)
            {
                local.Send(address, new ControlMessage.Raft(message));
            }
        }
    }

    public void ReportUnreachable(HostPort address)
    {
        foreach (var node in local.Topology.Machines.Where(node => members.AddressOf(node) == address))
        {
            members.Refused(node.Id);
            if (IsLeader)
            {
                Node!.ReportUnreachable(node.MemberId);
            }
            else
            {
                Active?.ForgetLeader(local.Now, node.MemberId);
            }
        }
    }

    public void TransferLeadership()
    {
        if (Node is { Role: Role.Leader } raft)
        {
            raft.TransferLeadership(raft.Progress
                .Where(to => to.Id != raft.Id && raft.Configuration.IsVoter(to.Id) && members.IsAlive(NodeOf(to.Id)))
                .OrderByDescending(to => to.Match).Select(to => to.Id).FirstOrDefault());
        }
    }

    public void NoteLeaderHeard() => _leaderHeardAt = local.Now;

    /// <summary>Records the term and the voters; false unless the deltas come from the newest leader heard.</summary>
    public bool AcceptBeacon(ControlMessage.Deltas deltas)
    {
        if (deltas.Term < _beaconTerm || deltas.Leader.IsNone)
        {
            return false;
        }

        (_beaconTerm, _beaconVoters) = (deltas.Term, deltas.Voters);
        NoteLeaderHeard();

        // Only a beacon as new as our own configuration can know better: an older one is from before we voted, and a
        // sole voter that believed it would never wake again.
        var version = deltas.From + (ulong)deltas.Entries.Count - 1;
        _dormant |= Node is { } raft && deltas.Term >= raft.Term && version >= raft.AppliedIndex
            && !deltas.Voters.Contains(local.Id);
        return true;
    }

    public NodeId Leader() => Active is { LeaderId: not 0 } raft && NodeOf(raft.LeaderId) is { IsNone: false } known
        ? known
        : KeepsLog ? NodeId.None : LeaderHint;

    /// <summary>Sends to another node that leads. The message is dropped if there is none.</summary>
    public void SendToLeader(ControlMessage message, NodeId hosted = default)
    {
        var leader = Leader();
        if (leader.IsNone && !KeepsLog)
        {
            // A member that keeps no log asks anyone alive; the answer is the leader, or a hint.
            var others = members.Others.Where(other => members.IsAlive(other.Id)).ToList();
            leader = others.Count > 0 ? others[local.Random.Below(others.Count)].Id : NodeId.None;
        }

        if (leader != local.Id && local.Topology.Find(leader) is { } node)
        {
            local.Send(members.AddressOf(node), message, hosted);
        }
    }

    /// <summary>Called after every round, so it is cached until the configuration or the members change.</summary>
    public IReadOnlyList<NodeId> Voters()
    {
        if (!KeepsLog)
        {
            return _beaconVoters;
        }

        var (configuration, nodes) = (Node!.Configuration, local.Topology.Machines);
        if (!ReferenceEquals(configuration, _votersOf.Configuration) || !ReferenceEquals(nodes, _votersOf.Nodes))
        {
            _votersOf = (configuration, nodes);
            _voters = [.. configuration.Incoming.Select(NodeOf).Where(id => !id.IsNone)];
        }

        return _voters;
    }

    public void ForgetCluster()
    {
        (LeaderHint, _beaconTerm, _beaconVoters) = (NodeId.None, 0, []);
        _heardAt.Clear();
        NoteLeaderHeard();
    }

    private NodeId NodeOf(ulong member) => RecordOf(member)?.Id ?? NodeId.None;

    private NodeRecord? RecordOf(ulong member)
    {
        foreach (var node in local.Topology.Machines)
        {
            if (node.MemberId == member)
            {
                return node;
            }
        }

        return null;
    }
}
