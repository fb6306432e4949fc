using Trefoil.Consensus;
using Trefoil.ControlPlane.Placement;
using Trefoil.Primitives;
using Trefoil.Sharding;

namespace Trefoil.ControlPlane;

/// <summary>The leader changes the voters: learners first, then one joint change (dissertation, 4.2.1, 4.3).</summary>
internal sealed class VoterChanges(LocalMember local, MemberDirectory members, RaftGroup group)
{
    // A learner this many entries behind or fewer counts as caught up: it closes the rest within one round trip.
    private const ulong CaughtUp = 64;
    private static readonly TimeSpan CheckInterval = TimeSpan.FromMilliseconds(500);

    // Raft's own evidence: which members have not answered this leader, and since when.
    private readonly SortedDictionary<ulong, TimeSpan> _silentSince = [];

    // Nodes whose removal waits until they are no longer voters; the value is when to stop waiting.
    private readonly SortedDictionary<NodeId, TimeSpan> _leaving = [];
    private TimeSpan _nextCheck;

    public void Tick()
    {
        if (group.Node is not { Role: Role.Leader } raft || local.Now < _nextCheck)
        {
            return;
        }

        _nextCheck = local.Now + CheckInterval;
        foreach (var expired in _leaving.Where(leaving => local.Now >= leaving.Value).ToArray())
        {
            _leaving.Remove(expired.Key);
        }

        NoticeSilence(raft);
        if (raft.Configuration.IsJoint)
        {
            return;
        }

        var wanted = local.Topology.IsManaged()
            ? VoterPlacement.Decide(local.Topology, Candidates(), raft.Configuration.Incoming, raft.Id)
            : VoterController.Decide(Candidates(), raft.Configuration.Incoming, raft.Id);
        if (NextChange(wanted, raft) is { } change && raft.ProposeConfiguration(change).IsAccepted)
        {
            _nextCheck = local.Now; // The next step may be due as soon as this one is committed.
            local.Note(ControlEvent.VotersChanging, string.Join(' ', change.Changes.Select(c => $"{c.Kind}({c.Id})")));
        }
    }

    /// <summary>A voter is replaced before it is removed: else its RESET could take the quorum with it.</summary>
    public bool HoldsBack(TopologyCommand command)
    {
        if (command is not TopologyCommand.RemoveNode removal
            || local.Topology.Find(removal.Node) is not { } node
            || !group.Node!.Configuration.IsMember(node.MemberId))
        {
            return false;
        }

        _leaving[removal.Node] = local.Now + local.Config.RemovalTimeout;
        _nextCheck = local.Now;
        return true;
    }

    public bool IsLeaving(NodeId node) => _leaving.ContainsKey(node);

    public void Forget(NodeId node) => _leaving.Remove(node);

    public void OnLeadershipChanged() => _leaving.Clear();

    public void ForgetCluster() => _silentSince.Clear();

    /// <summary>One step towards <paramref name="wanted"/>; null when it is reached or must wait.</summary>
    private static ConfigurationChange? NextChange(IReadOnlyList<ulong> wanted, RaftNode raft)
    {
        var (configuration, progress) = (raft.Configuration, raft.Progress);
        foreach (var learner in configuration.Learners)
        {
            if (!wanted.Contains(learner))
            {
                return ConfigurationChange.Remove(learner);
            }
        }

        foreach (var member in wanted)
        {
            if (!configuration.IsMember(member))
            {
                return ConfigurationChange.AddLearner(member);
            }
        }

        var ready = wanted.All(member => configuration.Incoming.Contains(member)
            || progress.Any(p => p.Id == member && p.RecentlyActive && p.Match + CaughtUp >= raft.LastIndex));
        return !ready || wanted.SequenceEqual(configuration.Incoming) ? null : new ConfigurationChange(
        [
            .. wanted.Except(configuration.Incoming).Select(id => new MemberChange(MemberChangeKind.AddVoter, id)),
            .. configuration.Incoming.Except(wanted).Select(id => new MemberChange(MemberChangeKind.Remove, id)),
        ]);
    }

    private List<VoterCandidate> Candidates() =>
    [
        .. local.Topology.Machines.Select(node => new VoterCandidate(
            node.MemberId,
            node.Id,
            node.Zone,
            Usable: members.IsAlive(node.Id) && members.IsReported(node.Id),
            GoneForGood: local.Now - members.DeadSince(node.Id) >= local.Config.VoterStability
                && _silentSince.TryGetValue(node.MemberId, out var since)
                && local.Now - since >= local.Config.VoterStability,
            Leaving: IsLeaving(node.Id))),
    ];

    private void NoticeSilence(RaftNode raft)
    {
        foreach (var progress in raft.Progress)
        {
            if (progress.RecentlyActive || progress.Id == raft.Id)
            {
                _silentSince.Remove(progress.Id);
            }
            else
            {
                _silentSince.TryAdd(progress.Id, local.Now);
            }
        }
    }
}
