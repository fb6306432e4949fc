using Trefoil.Primitives;
using Trefoil.Replication.Hints;

namespace Trefoil.Simulator.Nodes;

/// <summary>Runs one data model's <see cref="HintRound"/> on virtual time, for the life of one process.</summary>
internal sealed class SimulatedHintKeeper
{
    private readonly SimulatedNode _node;
    private readonly HintRound _round;
    private readonly Action<HintSend> _deliver;
    private readonly List<(HintPost Post, Action<bool> Done)> _posts = [];
    private long _alarm;

    public SimulatedHintKeeper(
        SimulatedNode node, HintStore store, IHintRoutes routes, Func<long> nowMs, Action<HintSend> deliver)
    {
        (_node, _deliver) = (node, deliver);
        _round = new(store, routes, nowMs, lost: static _ => { });
        TickAfter(TimeSpan.Zero);
    }

    public bool IsEmpty => _posts.Count == 0 && _round.IsIdle;

    /// <summary>Stores hints with the next sync, then reports whether there was space.</summary>
    public void Add(NodeId target, IReadOnlyList<ReadOnlyMemory<byte>> hints, Action<bool> done)
    {
        _posts.Add((new(target, hints, Expires: true), done));
        if (_posts.Count == 1)
        {
            _node.Claims.After(_node.SyncTime(), Commit);
        }
    }

    /// <summary>Takes the outcome of a parcel, and calls <paramref name="deleted"/> if its batch may be gone.</summary>
    public void Answered(HintSend send, bool isStored, Action deleted)
    {
        var isDeleted = true; // Only deleting a delivered batch writes to the disk, which may fail.
        try
        {
            isDeleted = _round.Answered(send, isStored);
            TickAfter(TimeSpan.Zero);
        }
        finally
        {
            if (isDeleted)
            {
                deleted();
            }
        }
    }

    private void Commit()
    {
        if (_round.IsIdle)
        {
            TickAfter(TimeSpan.Zero);
        }

        var posts = _posts.ToList();
        _posts.Clear();
        foreach (var (each, isKept) in posts.Zip(_round.Commit(posts.Select(each => each.Post), static _ => null)))
        {
            each.Done(isKept);
        }
    }

    /// <summary>Replaces the tick that was planned before.</summary>
    private void TickAfter(TimeSpan pause)
    {
        var alarm = ++_alarm;
        _node.Claims.After(pause, () =>
        {
            if (alarm == _alarm)
            {
                var due = _round.Tick();
                TickAfter(_round.Pause);
                due.ForEach(_deliver);
            }
        });
    }
}
