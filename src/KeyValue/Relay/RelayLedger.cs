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

    /// <summary>The next primary rebuilds the session. One of epoch <paramref name="After"/> or less must refuse.</summary>
    public sealed record Keep(Replay Session, ulong After) : LinkEnd;

    /// <summary>The next primary rebuilds the session, and then runs the unanswered input.</summary>
    public sealed record Resend(Replay Input) : LinkEnd;
}

/// <summary>Follows the bytes of one link, and decides at its end whether the client is kept, replayed or closed.</summary>
/// <remarks>Pure, and not thread-safe.</remarks>
/// <param name="keep">What the primary was asked for; null if it sends no checkpoints.</param>
/// <param name="epoch">The primary's epoch.</param>
internal sealed class RelayLedger(KeepRequest? keep, ulong epoch)
{
    private readonly CheckpointReader? _checkpoints = keep is null ? null : new(keep.Token, keep.Silent);
    private readonly SentInput _sent = new();

    public LinkState State => _checkpoints switch
    {
        null => LinkState.Untracked,
        { Last.Kind: CheckpointKind.Final } => LinkState.HandedBack,
        { Last.Kind: CheckpointKind.Pinned } => LinkState.Pinned,
        { Last: { } last } when last.Answered == _sent.Length => LinkState.Idle,
        _ => LinkState.InFlight,
    };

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

        var replies = bytes.IsEmpty ? _checkpoints.Finish() : _checkpoints.Take(bytes);
        _sent.DropBefore(_checkpoints.Answered);
        return replies;
    }

    /// <summary>Decides after the last bytes. <paramref name="wasStopped"/> says that this node ended the link.</summary>
    public LinkEnd Decide(bool wasStopped) => State switch
    {
        // A crash and CLIENT KILL look the same from here. Only after a crash does the next primary have a later epoch.
        LinkState.Idle => new LinkEnd.Keep(SessionAnd([]), After: wasStopped ? 0 : epoch),
        LinkState.HandedBack when _sent.From(_checkpoints!.Answered) is { } unanswered =>
            new LinkEnd.Resend(SessionAnd(unanswered)),
        _ => new LinkEnd.Close(),
    };

    private Replay SessionAnd(byte[] input) => new([.. _checkpoints!.Script, .. input], _checkpoints.Last!.Value.Silent);
}
