using Trefoil.Primitives;

namespace Trefoil.Consensus.Machines;

/// <summary>The leader admits and removes members, and keeps Raft's configuration in step with them.</summary>
/// <remarks>A member is admitted, becomes a learner, and may then vote. Removal goes the other way. Each step follows
/// from the replicated state and from what the leader hears, so a new leader simply continues.</remarks>
internal sealed class GroupChanges(MachineContext node, Reports reports)
{
    /// <summary>A leaving member repeats its request, which lapses after this long.</summary>
    private static readonly TimeSpan LeaveLasts = TimeSpan.FromSeconds(2);

    /// <summary>Replaces <see cref="MachineConfig.ReplaceAfter"/> if a newer member has the same address.</summary>
    private static readonly TimeSpan SupersededAfter = TimeSpan.FromSeconds(1);

    private readonly SortedDictionary<ulong, TimeSpan> _heardAt = [];
    private readonly SortedDictionary<ulong, TimeSpan> _leavingUntil = [];
    private ulong _term;
    private ulong _lastProposed;
    private ulong _commitBefore; // at the last tick: a learner that has this much has caught up

    /// <summary>The state has every committed change of the members, and none is under way.</summary>
    private bool IsSettled => node.IsLeader && _term == node.Raft.Term && node.Raft.AppliedIndex >= _lastProposed;

    private SortedDictionary<ulong, Session> Members => node.State.Members;

    public void Admit(ulong member, HostPort address)
    {
        var known = Members.GetValueOrDefault(member);
        if (IsSettled && known is not null)
        {
            _heardAt[member] = node.Now;
        }

        var isInGossip = member == node.Id || node.Peers.ContainsKey(member);
        var mayJoin = Members.Count < Configuration.MaxMembers && isInGossip;
        if (IsSettled && known?.Address != address && (known is not null || mayJoin))
        {
            Propose(new MachineCommand.Admit(member, address), $"admitting {address}");
        }
    }

    /// <summary>Takes a member's request to leave. True if it has left.</summary>
    public bool Leave(ulong member)
    {
        if (IsSettled && Members.ContainsKey(member))
        {
            _leavingUntil[member] = node.Now + LeaveLasts;
        }

        return IsSettled && !Members.ContainsKey(member);
    }

    public void Tick()
    {
        var raft = node.Raft;
        if (!node.IsLeader)
        {
            return;
        }

        if (_term != raft.Term)
        {
            (_term, _lastProposed, _commitBefore) = (raft.Term, raft.LastIndex, raft.LastIndex);
            _heardAt.Clear();
            _leavingUntil.Clear();
        }

        var progress = raft.Progress;
        foreach (var id in Members.Keys)
        {
            _heardAt[id] = progress.Any(each => each.Id == id && each.RecentlyActive)
                ? node.Now
                : _heardAt.GetValueOrDefault(id, node.Now);
        }

        if (IsSettled)
        {
            Declare();
        }

        if (IsSettled && !raft.Configuration.IsJoint)
        {
            Step(raft.Configuration, progress);
        }

        _commitBefore = raft.CommitIndex;
    }

    private void Declare()
    {
        foreach (var (id, report) in reports.All.Where(each => each.Report.Profile != Members[each.Id].Profile))
        {
            var news = report.Profile.IsStopping ? "is stopping" : $"runs version {report.Profile.Version}";
            Propose(new MachineCommand.Declare(id, report.Profile), $"{node.AddressOf(id)} {news}");
        }
    }

    private void Step(Configuration now, IReadOnlyList<ProgressView> progress)
    {
        if (node.State.Stage == GroupStage.Level3)
        {
            Propose(new MachineCommand.Raise(), "the group moves to feature level 4");
        }
        else if (node.State.Stage == GroupStage.Forming && now.Incoming.Count >= node.Config.Voters)
        {
            Propose(new MachineCommand.Raise(), "the imported group has its voters");
        }
        else if (Members.Keys.FirstOrDefault(id => !now.IsMember(id)) is not 0 and var outside)
        {
            if (IsLeaving(outside) || IsSilent(outside))
            {
                Propose(new MachineCommand.Remove(outside), $"removing {Members[outside].Address}");
                _heardAt.Remove(outside);
                _leavingUntil.Remove(outside);
            }
            else
            {
                Change([new(MemberChangeKind.AddLearner, outside)]);
            }
        }
        else if (now.Learners.FirstOrDefault(id => IsLeaving(id) || IsSilent(id)) is not 0 and var gone)
        {
            Change([new(MemberChangeKind.Remove, gone)]);
        }
        else if (WantedVoters(now, progress) is { } wanted && !wanted.SetEquals(now.Incoming))
        {
            Change(
            [
                .. wanted.Except(now.Incoming).Select(id => new MemberChange(MemberChangeKind.AddVoter, id)),
                .. now.Incoming.Except(wanted).Select(id => new MemberChange(
                    IsLeaving(id) || IsSilent(id) ? MemberChangeKind.Remove : MemberChangeKind.AddLearner, id)),
            ]);
        }
    }

    /// <summary>A silent or stopping voter goes only for a ready learner. Null if a change would be unwise.</summary>
    private SortedSet<ulong>? WantedVoters(Configuration now, IReadOnlyList<ProgressView> progress)
    {
        var active = progress.Where(each => each.RecentlyActive).ToList();
        var learners = active.FindAll(each => each.IsLearner && !node.IsStopping(each.Id));
        var staying = now.Incoming.Where(id => !IsLeaving(id))
            .OrderBy(id => id != node.Id).ThenBy(id => !active.Exists(each => each.Id == id)).ToList();
        var replaceable = staying.FindAll(id => IsSilent(id) || node.IsStopping(id));
        var ready = learners.Where(IsReady).Select(each => each.Id).OrderBy(id => reports.Of(id)?.Standing);
        SortedSet<ulong> wanted =
            [.. staying.Except(replaceable).Concat(ready).Concat(replaceable).Take(node.Config.Voters)];
        var awaitsLearner = wanted.Count < Math.Min(node.Config.Voters, now.Incoming.Count)
            && learners.Exists(each => !wanted.Contains(each.Id));
        return !awaitsLearner && 2 * active.Count(each => wanted.Contains(each.Id)) > wanted.Count ? wanted : null;
    }

    /// <summary>A verdict needs the state machines of a majority, so a learner's must have caught up too.</summary>
    private bool IsReady(ProgressView learner) =>
        learner.Match >= _commitBefore && reports.Of(learner.Id) is { Standing: not Standing.Busy };

    private bool IsLeaving(ulong id) => _leavingUntil.TryGetValue(id, out var until) && node.Now < until;

    private bool IsSilent(ulong id) => !Members.TryGetValue(id, out var member) || node.Now - _heardAt[id] >= (
        Members.Values.Any(other => other.Address == member.Address && other.JoinedAt > member.JoinedAt)
            ? SupersededAfter
            : node.Config.ReplaceAfter);

    private void Propose(MachineCommand command, string note) => Track(node.Raft.Propose(command.Encode()), note);

    private void Change(List<MemberChange> changes) => Track(
        node.Raft.ProposeConfiguration(new(changes)),
        string.Join(", ", changes.Select(change => change.Kind switch
        {
            MemberChangeKind.AddVoter => $"{node.AddressOf(change.Id)} becomes a voter",
            MemberChangeKind.AddLearner => $"{node.AddressOf(change.Id)} becomes a learner",
            _ => $"{node.AddressOf(change.Id)} stops replicating",
        })));

    private void Track(ProposeResult result, string note)
    {
        if (result.IsAccepted)
        {
            _lastProposed = result.Index;
            node.Note(note);
        }
    }
}
