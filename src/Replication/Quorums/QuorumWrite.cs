using Trefoil.Primitives;

namespace Trefoil.Replication.Quorums;

/// <summary>One write on its way to owners that are equals: whom to send it to, when it is decided, for whom to keep a hint.</summary>
/// <remarks>
/// For data that unites in any order and may come twice (Dynamo's sloppy hand-off, section 4.6): n is what the map names, never those who answered. Every owner gets it at the
/// same time. It is decided as soon as there are as many copies as were asked for; or, if there cannot be, when the last owner has answered, so that the client is told how many there are;
/// or at <see cref="Deadline"/>. Owners that fail before or after that get a hint.
/// <para>
/// Begin, then every answer, each with effects to perform; <see cref="Tick"/> at the deadline. One owner, monotonic <c>now</c>.
/// </para>
/// </remarks>
internal sealed class QuorumWrite
{
    private readonly NodeId _self;
    private readonly IReadOnlyList<NodeId> _owners;
    private readonly IReadOnlyList<NodeId> _joining;
    private readonly TimeSpan _began;
    private readonly List<WriteAck> _acks;
    private QuorumCount _count;
    private int _answers;
    private int _underWay; // answers and hints that could still make a copy
    private bool _isDecided;

    /// <param name="self">The node that coordinates: for itself it keeps no hints.</param>
    /// <param name="owners">Whom the map names, 1 or more.</param>
    /// <param name="joining">Who gets it besides, and counts for nothing.</param>
    /// <param name="level">When it is written.</param>
    /// <param name="now">The beginning.</param>
    /// <param name="within">Time until <see cref="Deadline"/>.</param>
    public QuorumWrite(NodeId self, IReadOnlyList<NodeId> owners, IReadOnlyList<NodeId> joining, Consistency level, TimeSpan now, TimeSpan within)
    {
        (_self, _owners, _joining, _began, Deadline) = (self, owners, joining, now, now + within);
        _count = new QuorumCount(Consistencies.CopiesOf(level, owners.Count), hintsCount: level == Consistency.Any);
        _acks = new List<WriteAck>(owners.Count);
    }

    /// <summary>When to <see cref="Tick"/> if it is not decided before.</summary>
    public TimeSpan Deadline { get; }

    /// <summary>Above 1: this many owners or joining nodes must have the write, in addition to its level.</summary>
    internal int MinCopies { get => _count.MinCopies; init => _count.MinCopies = value; }

    /// <summary>Owners whose answers are awaited until the deadline, even if the level is met without them.</summary>
    internal IReadOnlyList<NodeId> Awaited { get; set; } = [];

    /// <summary>Sends it to everybody.</summary>
    public void Begin(List<WriteEffect> effects)
    {
        _underWay = _owners.Count;
        foreach (var owner in _owners)
        {
            effects.Add(new WriteEffect.Send(owner));
        }

        foreach (var node in _joining)
        {
            effects.Add(new WriteEffect.Send(node));
        }
    }

    /// <summary>A node has it on its disk (no error), or has not, or perhaps. Each answers once.</summary>
    public void Answered(TimeSpan now, NodeId node, ReplicationError? error, List<WriteEffect> effects)
    {
        var isHinted = error is { IsTransient: true } && node != _self;
        if (isHinted)
        {
            effects.Add(new WriteEffect.Keep(node));
        }

        _answers++;
        var isOwner = _owners.Contains(node);
        if (error is null)
        {
            _count.Add(isOwner ? CopyKind.Owner : CopyKind.Joining);
        }

        if (isOwner && !_isDecided)
        {
            _acks.Add(new WriteAck(node, error, now - _began));
            _underWay -= isHinted && _count.HintsCount ? 0 : 1; // there the hint takes the place of the answer
        }

        DecideIfClear(effects);
    }

    /// <summary>The hint for a node is on this node's disk, or there was no room for it.</summary>
    public void Kept(NodeId node, bool isKept, List<WriteEffect> effects)
    {
        if (_count.HintsCount && _owners.Contains(node))
        {
            if (isKept)
            {
                _count.Add(CopyKind.LocalHint);
            }

            _underWay--;
            DecideIfClear(effects);
        }
    }

    /// <summary>One of the <see cref="Awaited"/> owners is silent. Its answer still counts if it comes.</summary>
    internal void StopAwaiting(NodeId node, List<WriteEffect> effects)
    {
        Awaited = [.. Awaited.Where(each => each != node)];
        DecideIfClear(effects);
    }

    /// <summary>Decides what is not decided at the deadline.</summary>
    public void Tick(TimeSpan now, List<WriteEffect> effects)
    {
        if (now >= Deadline)
        {
            Decide(effects);
        }
    }

    private void DecideIfClear(List<WriteEffect> effects)
    {
        var waits = (_count.IsBelowMinimum && _answers < _owners.Count + _joining.Count)
            || Awaited.Any(node => !_acks.Exists(ack => ack.Node == node));
        if (!waits && (_count.Copies >= _count.Needed || _underWay == 0))
        {
            Decide(effects);
        }
    }

    private void Decide(List<WriteEffect> effects)
    {
        if (!_isDecided)
        {
            _isDecided = true;
            var (needed, copies) = _count.IsBelowMinimum
                ? (Math.Max(_count.Needed, MinCopies), _count.Nodes)
                : (_count.Needed, _count.Copies);
            effects.Add(new WriteEffect.Decide(new ReplicationResult(needed, _owners.Count, _acks, copies)));
        }
    }
}
