using Trefoil.Primitives;

namespace Trefoil.Replication.Quorums;

/// <summary>One write to one set of equal owners: which copies count, for whom a hint is wanted, and when it is
/// decided.</summary>
/// <remarks>A pure state machine with one owner, for data that merges in any order and may come twice (Dynamo's sloppy
/// quorum, section 4.6). The number of owners is what the map names, never how many answer. A driver says whom it has
/// asked and what came of it, and after each input reads what follows.</remarks>
internal sealed class QuorumWrite
{
    private readonly NodeId _self;
    private readonly WritePolicy _policy;
    private readonly int _owners;
    private Recipient[] _nodes; // those that have answered come first, in the order of their answers
    private int _answered;
    private List<NodeId>? _holders; // made on demand, and valid until the next answer
    private bool _isExpired;
    private bool _isResultTaken;

    /// <param name="self">The coordinator.</param>
    /// <param name="owners">The owners that serve the data, dead or alive.</param>
    /// <param name="learners">The nodes that are becoming owners.</param>
    /// <param name="policy">What the write asks for.</param>
    public QuorumWrite(NodeId self, IReadOnlyList<NodeId> owners, IReadOnlyList<NodeId> learners, WritePolicy policy)
    {
        _self = self;
        _policy = policy;
        _owners = owners.Count;
        _nodes = new Recipient[owners.Count + learners.Count];
        for (var i = 0; i < owners.Count; i++)
        {
            _nodes[i] = new(owners[i], RecipientRole.Owner);
        }

        for (var i = 0; i < learners.Count; i++)
        {
            _nodes[owners.Count + i] = new(learners[i], RecipientRole.Learner);
        }
    }

    /// <summary>When to <see cref="Tick"/>. Like all times here, it counts from the beginning of the write.</summary>
    public TimeSpan Deadline { get; init; } = TimeSpan.MaxValue;

    /// <summary>Above 1: this many different nodes must have a copy, whatever the policy asks for.</summary>
    public int MinCopies { get; init; } = 1;

    /// <summary>Owners whose answers are awaited unless they stall, even if the copies are enough.</summary>
    public IReadOnlyList<NodeId> Awaited { get; init; } = [];

    /// <summary>The copies that are still needed to meet both the policy and the minimum.</summary>
    public int Missing => Math.Max(MissingForLevel, MissingForMinimum);

    public bool IsEnough => Missing == 0;

    /// <summary>The copies are enough, and no owner is awaited.</summary>
    public bool IsComplete => IsEnough && !AwaitsOwner();

    /// <summary>The policy asks for a majority of the owners themselves, and fewer have a copy.</summary>
    public bool LacksQuorum => _policy.AwaitsMajority && 2 * OwnerCopies <= _owners;

    /// <summary>Whether a copy on a node that is no owner helps, toward the level or toward the minimum.</summary>
    public bool TakesNonOwners => _policy.NonOwnersCount || _owners < MinCopies;

    /// <summary>The nodes whose copies help, in the order of their answers.</summary>
    public IReadOnlyList<NodeId> Holders => _holders ??= FindHolders();

    private int Needed => _policy.CopiesOf(_owners);

    private int OwnerCopies => Count(static node => node.IsOwner && node.HasCopy);

    /// <summary>The coordinator's hints are left out, because it may have a copy as well.</summary>
    private int NodesWithCopy => Count(static node => node.HasCopy);

    private int CountedCopies => (_policy.NonOwnersCount ? NodesWithCopy : OwnerCopies) + CountedHints;

    private int CountedHints =>
        _policy.HintsCount ? Count(static node => node.IsOwner && node.Hint == CopyState.Durable) : 0;

    private int MissingForLevel => Math.Max(0, Needed - CountedCopies);

    private int MissingForMinimum => MinCopies > 1 ? Math.Max(0, MinCopies - NodesWithCopy) : 0;

    /// <summary>The write is sent to a node. <see cref="Answered"/> must follow.</summary>
    public void Ask(NodeId node)
    {
        var index = FindOrAdd(node);
        _nodes[index].Copy = CopyState.Pending;
    }

    /// <summary>Asks all owners and then all learners, and returns them in that order.</summary>
    public NodeId[] AskAll()
    {
        var asked = Array.ConvertAll(_nodes, static node => node.Node);
        foreach (var node in asked)
        {
            Ask(node);
        }

        return asked;
    }

    /// <summary>A node has the write on its disk, or has failed with an error.</summary>
    /// <returns>Whether the coordinator is to keep a hint for it. Then <see cref="Kept"/> must follow.</returns>
    public bool Answered(NodeId node, ReplicationError? error, TimeSpan now = default)
    {
        ref var answering = ref MoveToAnswered(node);
        answering.Copy = error is null ? CopyState.Durable : CopyState.Failed;
        answering.Error = error;
        answering.Latency = now;
        _holders = null;

        var wantsHint = _policy.Hints == HintPlace.Coordinator && error is { IsTransient: true } && node != _self;
        if (wantsHint)
        {
            answering.Hint = CopyState.Pending;
        }

        return wantsHint;
    }

    /// <summary>The hint for a node is on the coordinator's disk, or there was no room for it.</summary>
    public void Kept(NodeId node, bool isKept) =>
        _nodes[IndexOf(node)].Hint = isKept ? CopyState.Durable : CopyState.Failed;

    /// <summary>Stops relying on a node's pending answer, which still counts if it comes.</summary>
    public void Stall(NodeId node)
    {
        ref var stalled = ref _nodes[IndexOf(node)];
        if (stalled.IsPending)
        {
            stalled.Copy = CopyState.Stalled;
        }
    }

    public void StallAll()
    {
        foreach (var node in _nodes)
        {
            Stall(node.Node);
        }
    }

    public void Tick(TimeSpan now) => _isExpired |= now >= Deadline;

    /// <summary>Whether another member should be asked to keep a hint, for <see cref="HintTarget"/>.</summary>
    public bool WantsHintOn(NodeId member)
    {
        var hintHelps = _policy.Hints == HintPlace.Member && TakesNonOwners;
        var isUnasked = CopyOn(member) == CopyState.Unasked;
        return hintHelps && isUnasked && Missing > Count(static node => node.IsPending);
    }

    /// <summary>The lowest owner or learner with neither a copy nor a pending answer, or else none.</summary>
    public NodeId HintTarget()
    {
        var target = NodeId.None;
        foreach (var node in _nodes)
        {
            var lacksCopy = node.Role != RecipientRole.Other && !node.HasCopy && !node.IsPending;
            if (lacksCopy && (target.IsNone || node.Node < target))
            {
                target = node.Node;
            }
        }

        return target;
    }

    /// <summary>Returns the result once, as soon as the write is complete, exhausted or expired.</summary>
    public ReplicationResult? TakeResult()
    {
        var isDecided = IsComplete || IsExhausted() || _isExpired;
        if (!isDecided || _isResultTaken)
        {
            return null;
        }

        _isResultTaken = true;
        return MissingForMinimum > 0
            ? new(Math.Max(Needed, MinCopies), _owners, AcksOfOwners(), NodesWithCopy)
            : new(Needed, _owners, AcksOfOwners(), CountedCopies);
    }

    private bool AwaitsOwner()
    {
        var awaitsAll = LacksQuorum;
        foreach (var node in _nodes)
        {
            if (node.IsOwner && node.IsPending && (awaitsAll || Awaited.Contains(node.Node)))
            {
                return true;
            }
        }

        return false;
    }

    /// <summary>Nothing that is under way could count. A write that must fail waits for this, so that its client
    /// learns how many copies there are.</summary>
    private bool IsExhausted()
    {
        var anyCopyHelps = MissingForMinimum > 0 || _policy.NonOwnersCount;
        var hintHelps = MissingForLevel > 0 && _policy.HintsCount;
        foreach (var node in _nodes)
        {
            var mayBringCopy = node.OwesAnswer && (node.IsOwner || anyCopyHelps);
            var mayBringHint = node.Hint == CopyState.Pending && node.IsOwner && hintHelps;
            if (mayBringCopy || mayBringHint)
            {
                return false;
            }
        }

        return true;
    }

    private List<NodeId> FindHolders()
    {
        var holders = new List<NodeId>(_answered);
        foreach (var node in _nodes.AsSpan(0, _answered))
        {
            if (node.HasCopy && (node.IsOwner || TakesNonOwners))
            {
                holders.Add(node.Node);
            }
        }

        return holders;
    }

    private List<WriteAck> AcksOfOwners()
    {
        var acks = new List<WriteAck>(_answered);
        foreach (var node in _nodes.AsSpan(0, _answered))
        {
            if (node.IsOwner)
            {
                acks.Add(new(node.Node, node.Error, node.Latency));
            }
        }

        return acks;
    }

    private ref Recipient MoveToAnswered(NodeId node)
    {
        var index = FindOrAdd(node);
        if (index >= _answered)
        {
            (_nodes[index], _nodes[_answered]) = (_nodes[_answered], _nodes[index]);
            index = _answered++;
        }

        return ref _nodes[index];
    }

    private CopyState CopyOn(NodeId node) =>
        IndexOf(node) is >= 0 and var index ? _nodes[index].Copy : CopyState.Unasked;

    private int FindOrAdd(NodeId node)
    {
        if (IndexOf(node) is >= 0 and var index)
        {
            return index;
        }

        _nodes = [.. _nodes, new(node, RecipientRole.Other)];
        return _nodes.Length - 1;
    }

    private int IndexOf(NodeId node)
    {
        for (var i = 0; i < _nodes.Length; i++)
        {
            if (_nodes[i].Node == node)
            {
                return i;
            }
        }

        return -1;
    }

    private int Count(Func<Recipient, bool> isCounted)
    {
        var count = 0;
        foreach (var node in _nodes)
        {
            count += isCounted(node) ? 1 : 0;
        }

        return count;
    }
}
