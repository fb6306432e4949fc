using Trefoil.Primitives;

namespace Trefoil.KeyValue.Relay;

/// <summary>What a relay knows about the commands and the session of its client.</summary>
internal enum LinkState
{
    /// <summary>The link has no checkpoints, so nothing is known.</summary>
    Untracked,

    /// <summary>All input is answered, and another primary could rebuild the session.</summary>
    Idle,

    /// <summary>Some input has no complete reply. It may have run or not.</summary>
    InFlight,

    /// <summary>The session has state that cannot move, such as a subscription.</summary>
    Pinned,

    /// <summary>The primary has given the client back. The unanswered input has not run, and never will there.</summary>
    HandedBack,
}

/// <summary>What becomes of a client whose link has ended.</summary>
internal abstract record LinkEnd
{
    /// <summary>An outcome is unknown, or state would be lost. Closing is always safe.</summary>
    public sealed record Close : LinkEnd;

    /// <summary>The next primary gets this request, and then this input: the session and what is unanswered.</summary>
    /// <param name="From">The state in which the link ended.</param>
    /// <param name="Keep">For the preamble.</param>
    /// <param name="Input">It comes before anything that the client sends later.</param>
    public sealed record Move(LinkState From, KeepRequest Keep, byte[] Input) : LinkEnd
    {
        /// <summary>A client whose input has ended may be gone, and must not begin to wait for an element again.</summary>
        public bool IsAllowed(bool hasInputEnded) => !hasInputEnded || From == LinkState.HandedBack;
    }
}

/// <summary>Follows the bytes of one link, and decides at its end whether the client moves or is closed.</summary>
/// <remarks>Pure, and not thread-safe.</remarks>
/// <param name="keep">What the primary was asked for; null if it sends no checkpoints.</param>
/// <param name="accepted">The primary's answer.</param>
/// <param name="time">Dates the checkpoints of blocked commands.</param>
internal sealed class RelayLedger(KeepRequest? keep, Acceptance accepted, TimeProvider time)
{
    private readonly CheckpointReader? _checkpoints = keep is null ? null : new(keep.Token, keep.Silent);
    private readonly SentInput _sent = new();
    private long? _blockedAt = keep?.BlockedAt;

    public LinkState State => _checkpoints switch
    {
        null => LinkState.Untracked,
        { Last.Kind: CheckpointKind.Final } => LinkState.HandedBack,
        { Last.Kind: CheckpointKind.Pinned } => LinkState.Pinned,
        { Last: { Kind: CheckpointKind.Movable } last } when last.Answered == _sent.Length && !IsStillResuming =>
            LinkState.Idle,
        _ => LinkState.InFlight,
    };

    /// <summary>Whether the next primary may know what became of the unanswered input.</summary>
    public bool MayResume => _checkpoints is not null && Resuming() is not null;

    /// <summary>The primary has not said yet what became of the input of the link before.</summary>
    private bool IsStillResuming => keep!.Resumes && _checkpoints!.Count == 0;

    /// <summary>Records input before it is sent. The array must not change afterwards.</summary>
    public void Sending(byte[] input)
    {
        if (_checkpoints is not null)
        {
            _sent.Add(input);
        }
    }

    /// <summary>Takes the primary's next bytes, or none at their end. Returns those that are for the client.</summary>
    /// <exception cref="InvalidDataException">A checkpoint is malformed.</exception>
    public byte[] Received(ReadOnlySpan<byte> bytes)
    {
        if (_checkpoints is null)
        {
            return bytes.ToArray();
        }

        if (bytes.IsEmpty)
        {
            // If another primary may continue the reply, the client must not get what could be part of a token.
            return MayResume ? [] : _checkpoints.Finish();
        }

        var count = _checkpoints.Count;
        var replies = _checkpoints.Take(bytes);
        if (_checkpoints.Count > count)
        {
            var waitedMs = _checkpoints.Newest.WaitedMs;
            _blockedAt = waitedMs == 0 ? null : time.GetTimestamp() - (waitedMs * (time.TimestampFrequency / 1000));
            _sent.DropBefore(_checkpoints.Newest.Answered);
        }

        return replies;
    }

    /// <summary>Decides after the last bytes. <paramref name="wasStopped"/> says that this node ended the link.</summary>
    public LinkEnd Decide(bool wasStopped)
    {
        // A crash and CLIENT KILL look the same from here. Only after a crash does the next primary have a later epoch.
        var next = State switch
        {
            LinkState.Idle => Fresh(after: wasStopped ? 0 : accepted.Epoch),
            LinkState.HandedBack => Fresh(after: 0),
            LinkState.InFlight => Resuming(),
            _ => null,
        };
        return next is not null && _sent.From(_checkpoints!.Newest.Answered) is { } unanswered
            ? new LinkEnd.Move(State, next with { BlockedAt = _blockedAt }, [.. _checkpoints.Script, .. unanswered])
            : new LinkEnd.Close();
    }

    private KeepRequest Fresh(ulong after) => KeepRequest.New(_checkpoints!.Newest.Silent, after);

    /// <summary>Asks a later primary for the connection's receipts; null if they cannot tell what has run.</summary>
    private KeepRequest? Resuming()
    {
        var (checkpoints, newest, start) = (_checkpoints!, _checkpoints!.Newest, keep!.Progress);
        if (newest.Kind == CheckpointKind.Pinned)
        {
            return null;
        }

        var hasCheckpoint = checkpoints.Count > 0;
        var lsn = hasCheckpoint ? checkpoints.Lsn : keep.Resumes ? start.Lsn : Math.Max(accepted.Lsn, checkpoints.Lsn);
        var isCovered = lsn > 0 && accepted.Lsn > 0;
        var progress = new Progress(
            Origin: start.Origin + newest.Answered - checkpoints.Script.Length,
            Replied: hasCheckpoint ? start.Delivered + checkpoints.Replied : start.Replied,
            Delivered: start.Delivered + checkpoints.Delivered, lsn,
            Doubtful: Math.Max(start.Doubtful, start.Origin + _sent.Length));
        Invariant.Check(
            progress.Replied <= progress.Delivered, "the client has every reply before the checkpoint",
            progress.Replied, progress.Delivered);
        return isCovered ? new KeepRequest(keep.Token, newest.Silent, accepted.Epoch) { Progress = progress } : null;
    }
}
