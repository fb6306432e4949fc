namespace Trefoil.Consensus.Machines;

/// <summary>Keeps this node a member at its current address, until it is asked to leave.</summary>
internal sealed class OwnMembership(MachineContext node, GroupChanges changes)
{
    private readonly List<(object Token, TimeSpan Deadline)> _leaving = [];
    private TimeSpan _nextHello;

    public bool HasLeft { get; private set; }

    public void Leave(object token) => _leaving.Add((token, node.RequestDeadline));

    public void TakeLeft()
    {
        HasLeft |= _leaving.Count > 0;
        Tick();
    }

    public void Tick()
    {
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

    private void PursueLeaving()
    {
        var isLast = node.IsLeader && node.State.Members.Count == 1;
        foreach (var (token, deadline) in _leaving.ToList())
        {
            if (HasLeft || isLast || node.Now >= deadline)
            {
                _leaving.Remove((token, deadline));
                node.Answer(token, HasLeft ? Outcome.Done([])
                    : isLast ? Outcome.Refused("The last member cannot leave. Stop it, and delete its directory.")
                    : Outcome.Unknown($"Leaving timed out, and this node stays a member: {node.Obstacle}."));
            }
        }

        if (_leaving.Count > 0)
        {
            changes.Leave(node.Id);
            node.Broadcast(new MachineMessage.Leave());
        }
    }
}
