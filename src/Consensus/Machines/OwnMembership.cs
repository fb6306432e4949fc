namespace Trefoil.Consensus.Machines;

/// <summary>Keeps this node a member at its current address, until it is asked to leave.</summary>
internal sealed class OwnMembership(MachineContext node, GroupChanges changes, HandOver handOver)
{
    private readonly List<(object Token, TimeSpan Deadline)> _leaving = [];
    private TimeSpan _nextHello;
    private TimeSpan _patientUntil;
    private int? _warnedOfVoters;

    public bool HasLeft { get; private set; }

    public bool IsLeaving => _leaving.Count > 0;

    private bool IsLast => node.IsLeader && node.State.Members.Count == 1;

    public void Leave(object token)
    {
        _leaving.Add((token, node.RequestDeadline));
        PursueLeaving();
    }

    public void TakeLeft()
    {
        HasLeft |= _leaving.Count > 0;
        Tick();
    }

    public void Tick()
    {
        WarnOfOtherVoters();
        if (_leaving.Count > 0)
        {
            PursueLeaving();
        }
        else if (!HasLeft && !node.Identity.Group.IsNone && node.Now >= _nextHello
            && (node.Self?.Address != node.Address || node.Raft.LeaderId == 0))
        {
            // A member that was removed while it was away hears from no leader.
            _nextHello = node.Now + MachineConfig.Retry;
            node.Broadcast(new MachineMessage.Hello(0, default));
            changes.Admit(node.Id, node.Address);
        }
    }

    private void WarnOfOtherVoters()
    {
        var other = node.State.Members.Values.FirstOrDefault(
            member => member != node.Self && member.Profile is { } profile && profile.Voters != node.Config.Voters);
        if (other is not null && other.Profile!.Voters != _warnedOfVoters)
        {
            node.Note(
                $"Voters is {node.Config.Voters} here, and {other.Profile.Voters} at {other.Address}. The leader's "
                + "value applies. Give all processes the same",
                isWarning: true);
        }

        _warnedOfVoters = other?.Profile!.Voters;
    }

    private void PursueLeaving()
    {
        // The timeout begins once the leader services have ended.
        _patientUntil = handOver.IsIdle ? _patientUntil : node.RequestDeadline;
        foreach (var (token, deadline) in _leaving.ToList())
        {
            var hasTimedOut = node.Now >= deadline && node.Now >= _patientUntil;
            if (HasLeft || IsLast || hasTimedOut)
            {
                _leaving.Remove((token, deadline));
                node.Answer(token, HasLeft ? Outcome.Done([])
                    : IsLast ? Outcome.Refused("The last member cannot leave. Stop it, and delete its directory.")
                    : Outcome.Unknown($"Leaving timed out, and this node stays a member: {node.Obstacle}."));
            }
        }

        if (IsLeaving && handOver.IsIdle)
        {
            changes.Leave(node.Id);
            node.Broadcast(new MachineMessage.Leave());
        }
    }
}
