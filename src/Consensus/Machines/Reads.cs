namespace Trefoil.Consensus.Machines;

/// <summary>Linearizable reads on any node: it gets a read index from the leader, and waits to apply it.</summary>
/// <remarks>One round serves all reads that began before it.</remarks>
/// <param name="node">The node.</param>
/// <param name="indexes">The leader's side.</param>
/// <param name="queue">Runs the reads.</param>
/// <param name="round">Random, so that a reply to an earlier process at this address matches no round.</param>
internal sealed class Reads(MachineContext node, ReadIndexes indexes, ApplyQueue queue, ulong round)
{
    private readonly List<Read> _reads = []; // oldest first
    private int _running; // how many were handed to the state machine
    private int _confirmed; // how many have an index
    private int _asked; // how many more are in the current round
    private (ulong Term, ulong Leader) _askedOf;
    private TimeSpan _askedAt;

    public bool IsWaiting => _reads.Count > 0;

    public void Add(object token) => _reads.Add(new(token, node.RequestDeadline, 0));

    public void Confirm(ulong confirmed, ulong index)
    {
        for (; confirmed == round && _asked > 0; _asked--, _confirmed++)
        {
            _reads[_confirmed] = _reads[_confirmed] with { Index = index };
        }
    }

    /// <summary>Begins a round if reads wait for one, or if the last one has had no answer.</summary>
    public void Flush()
    {
        var leader = (node.Raft.Term, Id: node.Raft.LeaderId);
        if (_reads.Count == _confirmed || leader.Id == 0
            || (_asked > 0 && leader == _askedOf && node.Now - _askedAt < MachineConfig.Retry))
        {
            return;
        }

        var number = ++round;
        (_asked, _askedOf, _askedAt) = (_reads.Count - _confirmed, leader, node.Now);
        if (node.IsLeader)
        {
            indexes.Ask(index => Confirm(number, index));
        }
        else
        {
            node.Send(leader.Id, new MachineMessage.ReadRequest(number));
        }
    }

    /// <summary>Runs the reads whose entries the state machine has got, and ends those that have timed out.</summary>
    public void Release()
    {
        var expired = 0;
        for (; expired < _reads.Count && node.Now >= _reads[expired].Deadline; expired++)
        {
            node.Answer(_reads[expired].Token, Outcome.Unknown($"The read timed out: {node.Obstacle}."));
        }

        RemoveOldest(expired);
        if (!queue.MayRead || !node.TakesRequests)
        {
            return;
        }

        var first = _running;
        while (_running < _confirmed && _reads[_running].Index <= queue.Handed)
        {
            _running++;
        }

        if (_running > first)
        {
            queue.Read(_reads[first.._running].ConvertAll(read => read.Token));
        }
    }

    /// <summary>Answers reads that have run, except those that have timed out meanwhile.</summary>
    public void Finish(List<object> tokens)
    {
        var count = 0;
        foreach (var token in tokens)
        {
            if (count < _running && ReferenceEquals(token, _reads[count].Token))
            {
                node.Answer(token, Outcome.Done([]));
                count++;
            }
        }

        RemoveOldest(count);
    }

    /// <summary>The state was replaced, so the reads that are not answered run again.</summary>
    public void Repeat() => _running = 0;

    private void RemoveOldest(int count)
    {
        _reads.RemoveRange(0, count);
        _running = Math.Max(0, _running - count);
        (_confirmed, _asked) = (Math.Max(0, _confirmed - count), Math.Clamp(_confirmed + _asked - count, 0, _asked));
    }

    private readonly record struct Read(object Token, TimeSpan Deadline, ulong Index);
}
