namespace Trefoil.Consensus.Machines;

/// <summary>Each member tells the leader its profile and its outcomes. The leader keeps what is recent.</summary>
internal sealed class Reports(MachineContext node)
{
    public static readonly TimeSpan Lifetime = TimeSpan.FromSeconds(1);

    private readonly SortedDictionary<ulong, (MachineMessage.Report Report, TimeSpan At)> _reports = [];
    private (OutcomeDigest Latest, ulong Leader) _sent;
    private TimeSpan _sentAt;

    /// <summary>Counts the reports that have arrived.</summary>
    public long Serial { get; private set; }

    public IEnumerable<(ulong Id, MachineMessage.Report Report)> All =>
        from each in _reports where node.State.Members.ContainsKey(each.Key) select (each.Key, each.Value.Report);

    public MachineMessage.Report? Of(ulong member) => _reports.GetValueOrDefault(member).Report;

    public void Take(ulong from, MachineMessage.Report report)
    {
        if (report.Boot >= (Of(from)?.Boot ?? 0))
        {
            _reports[from] = (report, node.Now);
            Serial++;
        }
    }

    public void ForgetOld()
    {
        foreach (var (id, _) in _reports.Where(each => node.Now - each.Value.At > Lifetime).ToList())
        {
            _reports.Remove(id);
        }
    }

    /// <summary>Reports regularly, and at once if answers wait for a verdict.</summary>
    public void Send(Standing standing, bool isStopping)
    {
        var (outcomes, config, leader) = (node.Outcomes, node.Config, node.Raft.LeaderId);
        var isUrgent = outcomes.NeedsVerdict && _sent != (outcomes.Latest, leader);
        var isDue = node.Now - _sentAt >= MachineConfig.Housekeeping;
        if (node.State.Stage == GroupStage.Level3 || leader == 0 || !(isUrgent || isDue))
        {
            return;
        }

        (_sent, _sentAt) = ((outcomes.Latest, leader), node.Now);
        var (digests, rejected) = outcomes.Unconfirmed();
        var report = new MachineMessage.Report(
            node.Identity.Boot, new(config.Version, config.Build, config.Voters, isStopping), standing,
            outcomes.NeedsVerdict, outcomes.EagerThrough, digests, rejected);
        if (node.IsLeader)
        {
            Take(node.Id, report);
        }
        else
        {
            node.Send(leader, report);
        }
    }
}
