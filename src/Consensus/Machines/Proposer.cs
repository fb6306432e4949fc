namespace Trefoil.Consensus.Machines;

/// <summary>Sends this node's commands to the leader in batches, until its own state has applied them.</summary>
internal sealed class Proposer(MachineContext node)
{
    /// <summary>An entry should not be a large object, which only a full garbage collection frees.</summary>
    private const int BatchBytes = 40 << 10;

    private const int Overhead = 256;
    private const long MaxPendingBytes = 64 << 20;

    private readonly Dictionary<ulong, Pending> _pending = []; // looked up, never walked
    private ulong _floor, _unsent, _everSent, _next;
    private long _bytes;
    private (ulong Term, ulong Leader) _sentTo;
    private ulong _joinedAt;
    private TimeSpan _progressAt;

    public bool IsWaiting => _pending.Count > 0;

    public void Add(object token, byte[] command)
    {
        if (_bytes > MaxPendingBytes)
        {
            node.Answer(token, Outcome.Refused("Too many proposals are waiting. Propose fewer at a time."));
            return;
        }

        _bytes += command.Length + Overhead;
        _pending.Add(_next++, new(token, command, node.RequestDeadline));
    }

    /// <summary>These commands need not be sent again, however long the state machine takes.</summary>
    public void Committed(MachineCommand.Batch batch)
    {
        if (batch.JoinedAt == _joinedAt && batch.Boot == node.Identity.Boot)
        {
            batch.Items.ForEach(item => _pending.GetValueOrDefault(item.Sequence)?.IsCommitted = true);
        }
    }

    public void Finish(ulong joinedAt, ulong sequence, Outcome outcome)
    {
        if (joinedAt == _joinedAt)
        {
            _progressAt = sequence == _floor ? node.Now : _progressAt;
            End(sequence, outcome);
        }
    }

    public void Tick()
    {
        while (_pending.TryGetValue(_floor, out var oldest) && node.Now >= oldest.Deadline)
        {
            End(_floor, Outcome.Unknown($"The proposal timed out, and may still be applied: {node.Obstacle}."));
        }

        // While the oldest commands keep completing, the leader is only slow, and repeating would slow it further.
        if (!node.IsLeader && _floor < _unsent && node.Now - _pending[_floor].SentAt >= MachineConfig.Retry
            && node.Now - _progressAt >= MachineConfig.Retry)
        {
            (_unsent, _progressAt) = (_floor, node.Now);
        }
    }

    /// <summary>Sends what is new, and everything after a change of leader.</summary>
    public void Flush()
    {
        if (node.Self is not { } self || node.Raft.LeaderId == 0 || !node.TakesRequests)
        {
            return;
        }

        // A new session would not recognize the commands that the old one has applied.
        while (self.JoinedAt != _joinedAt && _floor < _everSent)
        {
            End(_floor, Outcome.Unknown("This node was removed and joined again. The proposal may have been applied."));
        }

        var leader = (node.Raft.Term, node.Raft.LeaderId);
        (_unsent, _sentTo, _joinedAt) = (leader == _sentTo ? Math.Max(_unsent, _floor) : _floor, leader, self.JoinedAt);
        while (_unsent < _next && TrySendBatch())
        {
        }
    }

    private bool TrySendBatch()
    {
        var (batch, end) = (new MachineCommand.Batch(node.Id, _joinedAt, node.Identity.Boot, _floor, []), _unsent);
        for (var bytes = 0; end < _next && bytes < BatchBytes; end++)
        {
            if (_pending.TryGetValue(end, out var pending) && !pending.IsCommitted)
            {
                batch.Items.Add((end, pending.Command));
                (bytes, pending.SentAt) = (bytes + pending.Command.Length + sizeof(ulong), node.Now);
            }
        }

        if (batch.Items.Count > 0 && !node.IsLeader)
        {
            node.Send(node.Raft.LeaderId, new MachineMessage.Forward(batch.Encode()));
        }
        else if (batch.Items.Count > 0 && !node.Raft.Propose(batch.Encode()).IsAccepted)
        {
            return false;
        }

        (_unsent, _everSent) = (end, Math.Max(_everSent, end));
        return true;
    }

    private void End(ulong sequence, Outcome outcome)
    {
        if (_pending.Remove(sequence, out var pending))
        {
            _bytes -= pending.Command.Length + Overhead;
            node.Answer(pending.Token, outcome);
        }

        while (_floor < _next && !_pending.ContainsKey(_floor))
        {
            _floor++;
        }
    }

    private sealed record Pending(object Token, byte[] Command, TimeSpan Deadline)
    {
        public TimeSpan SentAt { get; set; }

        public bool IsCommitted { get; set; }
    }
}
