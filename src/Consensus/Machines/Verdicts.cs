namespace Trefoil.Consensus.Machines;

/// <summary>The leader decides from the members' reports which outcomes are the group's, and logs that.</summary>
/// <remarks>The rules are in correctness.md, 14.</remarks>
internal sealed class Verdicts(MachineContext node, Reports reports)
{
    private (ulong Term, TimeSpan Since) _leading;
    private ulong _lastProposed;
    private (long Reports, ulong Proposed) _considered;
    private (ulong Through, TimeSpan Until) _patience;

    /// <param name="isRegular">False if it should act only for a member that waits.</param>
    public void Tick(bool isRegular)
    {
        if (!node.IsLeader)
        {
            return;
        }

        if (_leading.Term != node.Raft.Term)
        {
            (_leading, _lastProposed, _patience) = ((node.Raft.Term, node.Now), node.Raft.LastIndex, default);
        }

        var knowsLastVerdict = node.State.Index >= _lastProposed;
        var hasNews = _considered != (reports.Serial, _lastProposed);
        if (!knowsLastVerdict || !(isRegular || hasNews))
        {
            return;
        }

        _considered = (reports.Serial, _lastProposed);
        if (isRegular || reports.All.Any(each => each.Report.NeedsVerdict))
        {
            Propose(Decide() ?? Revise());
        }
    }

    private static bool IsMajority(IReadOnlyList<ulong> voters, Func<ulong, bool> counts) =>
        2 * voters.Count(counts) > voters.Count;

    /// <summary>A result that may have been served outweighs any exception. Otherwise the most votes win.</summary>
    private static Witness Choose(List<Witness> votes, ulong leader)
    {
        var isServed = votes.Exists(vote => vote.MayHaveServed);
        return votes.Where(vote => !(isServed && vote.HasThrown))
            .OrderByDescending(vote => votes.Count(other => other.Next == vote.Next))
            .ThenBy(vote => vote.Next.Rejections)
            .ThenByDescending(vote => vote.MayHaveServed)
            .ThenByDescending(vote => vote.Id == leader)
            .First();
    }

    private void Propose(MachineCommand.Verdict? verdict)
    {
        if (verdict is not null && node.Raft.Propose(verdict.Encode()) is { IsAccepted: true } result)
        {
            _lastProposed = result.Index;
        }
    }

    /// <summary>Decides entry by entry, among the members that agree with all that was decided before.</summary>
    private MachineCommand.Verdict? Decide()
    {
        var (last, voters) = (node.State.Verdict, node.Raft.Configuration.Incoming);
        var votes = reports.All.Select(each => new Witness(each.Id, each.Report, last)).ToList();
        var dissenters = votes.Where(each => each.Report.Differs).Select(each => each.Id).ToList();
        var (decided, winner) = (last, (Witness?)null);
        while (true)
        {
            votes.RemoveAll(each => !each.HasNext);
            if (votes.Count == 0 || !IsMajority(voters, HasAnswered))
            {
                break;
            }

            var isUndisputed = votes.TrueForAll(each => each.Next == votes[0].Next && !each.HasThrown);
            var isPlain = isUndisputed && IsMajority(voters, HasVoted);
            if (!isPlain && AwaitsOthers(votes, HasAnswered))
            {
                break;
            }

            winner = isUndisputed ? votes[0] : Choose(votes, node.Id);
            decided = winner.Next;
            dissenters.AddRange(votes.Where(each => each.Next != decided).Select(each => each.Id));
            votes.RemoveAll(each => each.Next != decided);
            votes.ForEach(each => each.Position++);
        }

        return winner is null
            ? null
            : new(decided, winner.Report.Rejected.FindAll(each => each > last.Commands && each <= decided.Commands));

        bool HasVoted(ulong id) => votes.Exists(each => each.Id == id);

        bool HasAnswered(ulong id) => HasVoted(id) || dissenters.Contains(id);
    }

    /// <summary>Any member that serves may have served another outcome, so each gets some time to say so.</summary>
    private bool AwaitsOthers(List<Witness> votes, Func<ulong, bool> hasAnswered)
    {
        if (votes[0].Next.Index > _patience.Through)
        {
            _patience = (votes.Max(each => each.Report.Digests[^1].Index), node.Now + Reports.Lifetime);
        }

        var isNewLeader = node.Now - _leading.Since < Reports.Lifetime;
        return node.Now < _patience.Until && node.State.Members.Keys.Any(id => !hasAnswered(id) && MayServe(id));

        bool MayServe(ulong id) => reports.Of(id) is { } report ? report.Standing == Standing.Serving : isNewLeader;
    }

    /// <summary>If no member can reproduce the logged results, the group goes on with those of its present code.</summary>
    /// <remarks>Never if that code rejects a command that was accepted. A stranded member has skipped the commands that
    /// the group rejected, so an equal count means the same commands.</remarks>
    private MachineCommand.Verdict? Revise()
    {
        var last = node.State.Verdict;
        if (!node.State.Members.Keys.All(id => reports.Of(id)?.Standing == Standing.Stranded))
        {
            return null;
        }

        var digests = reports.All.OrderBy(each => each.Report.Profile.Version).Select(each => each.Report.Digests[0]);
        var usable = digests.Where(each => each with { Hash = last.Hash } == last).ToList();
        if (usable.Count == 0 || usable.Contains(last))
        {
            return null;
        }

        node.Note(
            $"on every member, Apply now returns other results for the commands up to log entry {last.Index} than it "
            + "once did. The group goes on with the new results",
            isWarning: true);
        return new(usable[0], []);
    }

    /// <summary>A member's report, and the place in it up to which the outcomes are decided.</summary>
    private sealed class Witness(ulong id, MachineMessage.Report report, OutcomeDigest decided)
    {
        public ulong Id => id;

        public MachineMessage.Report Report { get; } = report;

        public int Position { get; set; } = report.Digests.IndexOf(decided);

        public bool HasNext => Position >= 0 && Position + 1 < Report.Digests.Count;

        public OutcomeDigest Next => Report.Digests[Position + 1];

        public bool HasThrown => Next.Rejections > Report.Digests[Position].Rejections;

        public bool MayHaveServed => !HasThrown && Next.Index <= Report.EagerThrough;
    }
}
