namespace Trefoil.Consensus.Machines;

/// <summary>Gives up this node's duties in order: its leader services, then its leadership and its vote.</summary>
internal sealed class HandOver(MachineContext node, Reports reports)
{
    /// <summary>A process that has just appeared in gossip gets this long to become a member.</summary>
    private static readonly TimeSpan AdmissionTime = TimeSpan.FromSeconds(1);

    private long _serial;
    private TimeSpan? _jobsDeadline;
    private TimeSpan? _stopBegan;
    private OutcomeDigest? _served; // when its leader services had ended

    /// <summary>It takes no lease.</summary>
    public bool IsResigning { get; private set; }

    /// <summary>It is resigning, and its leader services have ended or have had their time.</summary>
    public bool IsIdle => IsResigning && _jobsDeadline is null;

    /// <summary>Another member should get its vote.</summary>
    public bool IsStopping => _stopBegan is not null && IsIdle;

    /// <summary>It has handed over all that it can.</summary>
    public bool MayStop { get; private set; }

    public void Stop() => _stopBegan ??= node.Now;

    public void JobsEnded(long serial) => _jobsDeadline = serial == _serial ? null : _jobsDeadline;

    public void Tick(bool isLeaving, bool hasLeft)
    {
        var resigns = _stopBegan is not null || isLeaving || hasLeft || node.Outcomes.Difference is not null;
        if (resigns && !IsResigning)
        {
            _jobsDeadline = node.Now + node.Config.HandOverTimeout;
            node.Effects.Add(new MachineEffect.EndJobs(++_serial));
        }

        IsResigning = resigns;
        if (node.Now >= _jobsDeadline)
        {
            _jobsDeadline = null;
            node.Note("a leader service has not ended within HandOverTimeout, so the next may run beside it", true);
        }

        _served ??= IsStopping ? node.Outcomes.Latest : null;
        MayStop = IsStopping && (hasLeft || !HasDuties());
    }

    public void TransferLeadership()
    {
        if (IsIdle && node.Raft.TransferTarget == 0)
        {
            node.Raft.TransferLeadership(Successor());
        }
    }

    private bool HasDuties()
    {
        var group = node.Raft.Configuration;
        if (node.Self is null)
        {
            return false;
        }

        // Until the new voters have a leader, they may not know that they no longer need the old ones.
        if (node.Raft.LeaderId == 0)
        {
            return CanElect(group.Incoming) && (!group.IsJoint || CanElect(group.Outgoing));
        }

        if (group.IsJoint || Successor() != 0)
        {
            return true;
        }

        // The next version must find in the log which outcomes this one has served.
        var lacksVerdict = node.Trouble is null && node.State.Verdict.Index < _served?.Index;
        var hasHeir = group.IsVoter(node.Id) && node.Peers.Keys.Any(MayTakeVote);
        return lacksVerdict || hasHeir || !node.IsStopping(node.Id);
    }

    private bool CanElect(IReadOnlyList<ulong> voters) =>
        2 * voters.Count(id => id == node.Id || node.Peers.ContainsKey(id)) > voters.Count;

    private bool MayTakeVote(ulong id) => node.State.Members.ContainsKey(id)
        ? !node.Raft.Configuration.IsVoter(id) && !node.IsStopping(id)
        : node.Now - _stopBegan < AdmissionTime;

    /// <summary>The best voter to lead instead; 0 if there is none, or if this node does not lead.</summary>
    private ulong Successor() => node.Raft.Progress
        .Where(each => each.Id != node.Id && !each.IsLearner && each.RecentlyActive && IsWilling(each.Id))
        .OrderByDescending(each => each.Match).Select(each => each.Id).FirstOrDefault();

    private bool IsWilling(ulong id) => reports.Of(id) is { Standing: Standing.Serving, Profile.IsStopping: false };
}
