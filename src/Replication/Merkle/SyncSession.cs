using Trefoil.Primitives;

namespace Trefoil.Replication.Merkle;

/// <summary>Who is asked.</summary>
internal enum SyncSide
{
    /// <summary>This node.</summary>
    Local,

    /// <summary>The peer.</summary>
    Remote,
}

/// <summary>The next thing to do for a session.</summary>
/// <param name="Side">Who is asked.</param>
/// <param name="Request">What.</param>
internal sealed record SyncStep(SyncSide Side, SyncRequest Request)
{
    /// <summary>It should wait for <see cref="DifferingLeaves.Pause"/>, unless somebody waits for the repair.</summary>
    public bool MayPause { get; init; }
}

/// <summary>Makes the records of a range equal on two nodes, at a cost that follows the difference and not the size.</summary>
/// <remarks>
/// Both sides answer the same requests: it walks down their trees side by side, lists the leaves that differ, and lets
/// each side store what
/// only the other one has. Ask what <see cref="Next"/> says, give the answer to <see cref="Handle"/>, until there is no next.
/// It can be dropped at any moment: what was stored stays, and another session begins with what still differs. It walks the depth first, so it keeps little,
/// however much differs. One owner.
/// A side that lacks half of the records first gets them all by a scan, which costs less than to find them.
/// A side that lacks fewer first asks for them by the differences of the leaves' sums, which needs no lists.
/// </remarks>
/// <param name="set">Whose records.</param>
/// <param name="givesOnly">This side keeps records for others: it sends what the peer lacks, and takes nothing. The cost follows what it has.</param>
internal sealed class SyncSession(SetName set, bool givesOnly = false)
{
    /// <summary>Fewer missing records are found through the tree as fast.</summary>
    private const int FewRecords = 8;

    /// <summary>A peer that lacks so many takes them itself. Otherwise each of the other owners would send
    /// them.</summary>
    private const int LeftToPeer = 256;

    private readonly Stack<Nodes> _open = [];
    private readonly Transfer _incoming = new(SyncSide.Remote, SyncSide.Local);
    private readonly Transfer _outgoing = new(SyncSide.Local, SyncSide.Remote);
    private readonly DifferingLeaves _differing = new();
    private SyncStep? _asked;
    private SyncAnswer.Subtree? _mine;
    private long _movedBefore; // records, when the roots were compared last
    private long _peerSurplus; // records, when the trees were compared last
    private int _descents;
    private int? _descentBySums; // only one may ask by sums, so that the next lists what is left
    private bool _hasScanned;
    private bool _ended;

    /// <summary>What it did so far, and how it ended.</summary>
    public SyncReport Report { get; private set; } = new();

    /// <summary>The only node that may answer; none if any may.</summary>
    internal NodeId Addressee { get; init; }

    /// <summary>Both sides answer scans, as stores of claims do and the schema of points does not.</summary>
    internal bool CopiesInBulk { get; init; }

    /// <summary>Both sides find records by the sum of their digests.</summary>
    internal bool AsksBySums { get; init; }

    /// <summary>Nobody waits for it, so it gives writes in flight the time to arrive.</summary>
    internal bool Settles { get; init; }

    /// <summary>This side is taking all of the peer's records by a scan.</summary>
    internal bool TakesAll => _incoming.IsScanning;

    /// <summary>Whether a side with so many records lacks at least half of those of another.</summary>
    internal static bool LacksMost(long records, long others) => others - records >= Math.Max(FewRecords, records);

    /// <summary>What to ask next; the same until it is answered. Null: it is over.</summary>
    public SyncStep? Next()
    {
        if (_asked is null && !_ended)
        {
            var looksAgain = _open.Count == 0 && EndLook();
            _asked = Transfer() ?? Descent(looksAgain);
            Report = _asked.Side == SyncSide.Remote ? Report with { BytesSent = Report.BytesSent + _asked.Request.Bytes } : Report;
        }

        return _asked;
    }

    /// <summary>Takes the answer to what <see cref="Next"/> said.</summary>
    public void Handle(SyncAnswer answer)
    {
        var asked = _asked ?? throw new InvalidOperationException("Nothing was asked.");
        _asked = null;
        Report = asked.Side == SyncSide.Remote ? Report with { BytesReceived = Report.BytesReceived + answer.Bytes } : Report;
        var fits = (asked.Request, answer) switch
        {
            (_, SyncAnswer.Refused refused) => End(refused.Reason),
            (SyncRequest.GetSubtree request, SyncAnswer.Subtree subtree) => Descend(asked.Side, request, subtree),
            (SyncRequest.FetchRecords request, SyncAnswer.Fetched fetched) => TransferFrom(asked.Side).Take(request, fetched),
            (SyncRequest.ScanRecords request, SyncAnswer.Scanned scanned) =>
                TransferFrom(asked.Side).Take(request, scanned),
            (SyncRequest.StoreRecords request, SyncAnswer.Stored stored) => Stored(asked.Side, request, stored),
            _ => false,
        };
        if (!fits)
        {
            End($"The {(asked.Side == SyncSide.Local ? "local side" : "peer")} answered {asked.Request.GetType().Name} with a {answer.GetType().Name} that does not fit it.");
        }
    }

    private SyncStep? Transfer() => _incoming.Next(set) ?? _outgoing.Next(set);

    private Transfer TransferFrom(SyncSide side) => side == SyncSide.Remote ? _incoming : _outgoing;

    /// <summary>Repairs the leaves that were held back, or returns true and looks at them once more.</summary>
    private bool EndLook()
    {
        var (leaves, areSettling) = _differing.EndLook();
        if (Settles && areSettling)
        {
            Push(DigestTree.Levels - 1, leaves.Select(each => (ushort)(each.Node / DigestTree.FanOut)).Distinct());
            return true;
        }

        Repair(Settles ? leaves : []);
        return false;
    }

    private SyncStep Descent(bool looksAgain)
    {
        if (_open.Count == 0)
        {
            // A descent by sums is no pass: it goes one way, and may leave records out.
            Report = Report with { Passes = Report.Passes + (_descentBySums == _descents ? 0 : 1) };
            _descents++;
            _open.Push(new Nodes(0, [0]));
        }

        var nodes = _open.Peek();
        var request = new SyncRequest.GetSubtree(set, nodes.Level, nodes.Numbers) { Addressee = Addressee };
        return _mine is null
            ? new SyncStep(SyncSide.Local, request) { MayPause = looksAgain }
            : new SyncStep(
                SyncSide.Remote, request with { BeginnerRecords = CopiesInBulk && nodes.Level == 0 ? _mine.Count : 0 });
    }

    private bool Descend(SyncSide side, SyncRequest.GetSubtree request, SyncAnswer.Subtree subtree)
    {
        var isLeaf = request.Level == DigestTree.Levels;
        if (subtree.Nodes.Count == 0 || subtree.Nodes.Count > request.Nodes.Count
            || (!isLeaf && subtree.Nodes.Any(node => node.Length != DigestTree.FanOut)))
        {
            return false;
        }

        if (side == SyncSide.Local)
        {
            _mine = subtree;
            return true;
        }

        var mine = _mine!;
        _mine = null;
        _open.Pop();
        _peerSurplus = subtree.Count - mine.Count;
        if (request.Level == 0 && (IsOver(mine, subtree) || IsLeftToScan(mine.Count, subtree.Count)))
        {
            return true;
        }

        // Either side may have stopped early: the rest is asked again, behind what is below these.
        var answered = Math.Min(mine.Nodes.Count, subtree.Nodes.Count);
        if (answered < request.Nodes.Count)
        {
            _open.Push(new Nodes(request.Level, [.. request.Nodes.Skip(answered)]));
        }

        if (isLeaf)
        {
            for (var i = 0; i < answered; i++)
            {
                Compare(request.Nodes[i], mine.Nodes[i], subtree.Nodes[i]);
            }
        }
        else
        {
            Open(request, mine, subtree, answered);
        }

        return true;
    }

    /// <summary>At the root: the sets are equal, or another pass would not change that.</summary>
    private bool IsOver(SyncAnswer.Subtree mine, SyncAnswer.Subtree theirs)
    {
        var moved = Report.RecordsReceived + Report.RecordsSent;
        Report = Report with { IsEqual = mine.Root == theirs.Root, Records = mine.Count, PeerRecords = theirs.Count };
        _ended = Report.IsEqual || Report.Passes > (givesOnly ? 1 : SyncLimits.Passes) || (Report.Passes > 1 && moved == _movedBefore);
        _movedBefore = moved;
        return _ended;
    }

    /// <summary>At the first root: one side lacks so much that the trees are not walked yet.</summary>
    private bool IsLeftToScan(long mine, long theirs)
    {
        if (!CopiesInBulk || _hasScanned || Report.Passes > 1)
        {
            return false;
        }

        if (givesOnly ? LacksMost(theirs, mine) : LacksMost(mine, theirs))
        {
            // A scan is no pass: it goes one way, and may leave records out.
            (givesOnly ? _outgoing : _incoming).BeginScan();
            (_hasScanned, Report) = (true, Report with { Passes = 0 });
            return true;
        }

        _ended = !givesOnly && LacksMost(theirs, mine) && mine - theirs >= LeftToPeer;
        return _ended;
    }

    private void Open(SyncRequest.GetSubtree request, SyncAnswer.Subtree mine, SyncAnswer.Subtree theirs, int answered)
    {
        var differing = new List<NodeDifference>();
        for (var i = 0; i < answered; i++)
        {
            for (var child = 0; child < DigestTree.FanOut; child++)
            {
                var (own, other) = (mine.Nodes[i][child], theirs.Nodes[i][child]);
                if (own != other && !(givesOnly && own == 0))
                {
                    differing.Add(new((ushort)((request.Nodes[i] * DigestTree.FanOut) + child), other - own));
                }
            }
        }

        if (request.Level + 1 < DigestTree.Levels)
        {
            Push(request.Level + 1, differing.Select(each => each.Node));
            return;
        }

        var leaves = _differing.Add(differing);
        Repair(Settles ? [] : leaves);
    }

    /// <summary>Where one side only lacks records of a leaf, the difference of the sums names them. That reads the
    /// leaf once, and lists read it three times.</summary>
    private void Repair(List<NodeDifference> leaves)
    {
        var isFirstDescent = Report.Passes == 1 && (_descentBySums is null || _descentBySums == _descents);
        var mayUseSums = AsksBySums && !givesOnly && isFirstDescent;
        var isMostlyOneSided = leaves.Count > 0 && leaves.Count <= 2 * Math.Abs(_peerSurplus);
        if (!mayUseSums || !isMostlyOneSided)
        {
            Push(DigestTree.Levels, leaves.Select(each => each.Node));
            return;
        }

        _descentBySums = _descents;
        foreach (var (leaf, difference) in leaves)
        {
            var (transfer, sum) = _peerSurplus > 0 ? (_incoming, difference) : (_outgoing, 0 - difference);
            transfer.Add(new ListedRecord(leaf, sum));
        }
    }

    private void Push(int level, IEnumerable<ushort> numbers)
    {
        // The last chunk first, so that the leftmost is on top.
        foreach (var chunk in numbers.Chunk(SyncLimits.NodesPerRequest).Reverse())
        {
            _open.Push(new Nodes(level, chunk));
        }
    }

    private void Compare(ushort leaf, ulong[] mine, ulong[] theirs)
    {
        Array.Sort(mine);
        Array.Sort(theirs);
        var (i, j) = (0, 0);
        while (i < mine.Length || j < theirs.Length)
        {
            if (j == theirs.Length || (i < mine.Length && mine[i] < theirs[j]))
            {
                _outgoing.Add(new ListedRecord(leaf, mine[i++]));
            }
            else if (i == mine.Length || theirs[j] < mine[i])
            {
                var record = new ListedRecord(leaf, theirs[j++]);
                if (!givesOnly)
                {
                    _incoming.Add(record);
                }
            }
            else
            {
                (i, j) = (i + 1, j + 1);
            }
        }
    }

    private bool Stored(SyncSide side, SyncRequest.StoreRecords request, SyncAnswer.Stored stored)
    {
        var transfer = side == SyncSide.Local ? _incoming : _outgoing;
        var count = transfer.Delivered();
        Report = Report with { Refused = Report.Refused + stored.Errors.Count };
        Report = side == SyncSide.Local
            ? Report with
            {
                RecordsReceived = Report.RecordsReceived + count,
                RecordBytesReceived = Report.RecordBytesReceived + request.Bytes,
                RefusedHere = Report.RefusedHere + stored.Errors.Count,
            }
            : Report with { RecordsSent = Report.RecordsSent + count };
        return true;
    }

    private bool End(string failure)
    {
        (_ended, Report) = (true, Report with { Failure = failure });
        return true;
    }

    /// <summary>Nodes of one level that differ and were not looked into yet.</summary>
    private sealed record Nodes(int Level, IReadOnlyList<ushort> Numbers);
}
