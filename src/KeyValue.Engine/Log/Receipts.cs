using Trefoil.KeyValue.Engine.Effects;

namespace Trefoil.KeyValue.Engine.Log;

/// <summary>What the log's recent receipts say about each relayed connection. Not thread-safe.</summary>
/// <remarks>It keeps two generations, and drops the older one as a whole. It is not stored, and so knows only the
/// records after <paramref name="knownAfter"/>.</remarks>
internal sealed class Receipts(ulong knownAfter)
{
    /// <summary>The age of a generation. A primary refreshes what its relays know three times as often.</summary>
    public const long GenerationMs = 30_000;

    private const int GenerationConnections = 100_000;
    private const long GenerationBytes = 32 << 20;

    private Dictionary<ReceiptId, Chain> _young = [];
    private Dictionary<ReceiptId, Chain> _old = [];
    private ulong _knownAfter = knownAfter;
    private ulong _lastOldLsn;
    private ulong _lastLsn;
    private (ReceiptId Id, Chain? Chain) _last;
    private long _youngBytes;
    private long _youngSinceMs;

    public void Add(ulong lsn, in Receipt receipt)
    {
        var chain = _young.GetValueOrDefault(receipt.Id) ?? Admit(receipt.Id);
        var before = chain.Bytes;
        chain.Add(receipt, room: GenerationBytes - _youngBytes);
        _youngBytes += chain.Bytes - before;
        (_last, _lastLsn) = ((receipt.Id, chain), lsn);
    }

    /// <summary>Adds more input and its replies to the receipt of the record before.</summary>
    public void Continue(ulong lsn, long input, ReadOnlySpan<byte> replies)
    {
        if (_lastLsn + 1 != lsn || _last.Chain is not { } chain)
        {
            // That receipt is from before this node began to read notes.
            _knownAfter = lsn;
            return;
        }

        var before = chain.Bytes;
        chain.Continue(input, replies, room: GenerationBytes - _youngBytes);
        _youngBytes += chain.Bytes - before;
        _lastLsn = lsn;
    }

    /// <summary>What became of the input that a relay has no replies for.</summary>
    /// <param name="id">The connection.</param>
    /// <param name="replied">The offset at which the replies of the relay's last checkpoint end.</param>
    /// <param name="delivered">The offset up to which the client has replies. It may be inside of one.</param>
    /// <param name="lsn">All records of the input after that checkpoint have a higher LSN.</param>
    public Outcome Find(ReceiptId id, long replied, long delivered, ulong lsn)
    {
        if (lsn < _knownAfter)
        {
            return new Outcome.Unknown();
        }

        var chain = _young.GetValueOrDefault(id) ?? _old.GetValueOrDefault(id);
        if (chain is not null && chain.Reach > replied)
        {
            return chain.From(replied, delivered);
        }

        // Running a command again may give another reply than the one that the client has a part of.
        return delivered == replied ? new Outcome.NotLogged() : new Outcome.Unknown();
    }

    /// <summary>Drops everything, because the log now continues after this LSN.</summary>
    public void Forget(ulong lsn)
    {
        (_young, _old, _last) = ([], [], default);
        (_knownAfter, _lastOldLsn, _lastLsn, _youngBytes) = (lsn, 0, 0, 0);
    }

    public void Tick(long nowMs)
    {
        if (Math.Abs(nowMs - _youngSinceMs) >= GenerationMs)
        {
            _youngSinceMs = nowMs;
            Age();
        }
    }

    private Chain Admit(ReceiptId id)
    {
        if (_young.Count >= GenerationConnections)
        {
            Age();
        }

        var chain = _young[id] = _old.Remove(id, out var known) ? known : new();
        _youngBytes += chain.Bytes;
        return chain;
    }

    private void Age()
    {
        _knownAfter = _old.Count > 0 ? Math.Max(_knownAfter, _lastOldLsn) : _knownAfter;
        (_old, _young) = (_young, []);
        (_lastOldLsn, _youngBytes) = (_lastLsn, 0);
        if (_last.Chain is not null)
        {
            Admit(_last.Id); // The next record may continue it.
        }
    }

    /// <summary>One connection's last receipt, with the replies that lead up to it without a gap.</summary>
    private sealed class Chain
    {
        /// <summary>Replies that were sent are kept up to this size, since they may not have arrived.</summary>
        private const int SentBytes = 512;

        private byte[] _replies = [];
        private int _length;
        private long _input;
        private long _output;
        private int _unsent;
        private uint _login;
        private bool _isAnswered;
        private (byte[] Bytes, long Output) _session = ([], 0);

        /// <summary>A relay whose replies end before this offset has sent a command that is in the log.</summary>
        public long Reach { get; private set; }

        public int Bytes => _replies.Length + _session.Bytes.Length;

        public void Add(in Receipt receipt, long room)
        {
            _isAnswered = receipt.Kind == NoteKind.Answered;
            Reach = Math.Max(Reach, _isAnswered ? receipt.Output : receipt.Output + 1);
            if (!_isAnswered)
            {
                return;
            }

            var overlap = _output - (receipt.Output - receipt.Replies.Length);
            _length = overlap >= 0 && overlap <= _length ? _length - (int)overlap : 0;
            _unsent = Math.Max(receipt.Unsent, receipt.Replies.Length);
            Append(receipt.Replies, kept: _unsent + SentBytes, room);
            (_input, _output, _login) = (receipt.Input, receipt.Output, receipt.Login);
            if (!receipt.Session.IsEmpty)
            {
                _session = (receipt.Session.ToArray(), Reach);
            }
        }

        public void Continue(long input, ReadOnlySpan<byte> replies, long room)
        {
            (_input, _output, _unsent) = (_input + input, _output + replies.Length, _unsent + replies.Length);
            Reach = Math.Max(Reach, _output);
            Append(replies, kept: _unsent + SentBytes, room);
        }

        public Outcome From(long replied, long delivered)
        {
            var missing = _output - delivered;
            if (!_isAnswered || missing < 0 || missing > _length)
            {
                return new Outcome.Unknown();
            }

            var session = _session.Output > replied ? _session.Bytes : [];
            return new Outcome.Logged(_input, _replies[(_length - (int)missing).._length], session, _login);
        }

        /// <summary>Keeps at least the last <paramref name="kept"/> bytes, or none if there is no room.</summary>
        private void Append(ReadOnlySpan<byte> replies, int kept, long room)
        {
            var isOversized = _replies.Length > 4L * kept;
            if (_length + replies.Length > _replies.Length || isOversized)
            {
                var earlier = _replies.AsSpan(0, _length)[^Math.Min(_length, kept - replies.Length)..];
                var wanted = 2 * (earlier.Length + replies.Length);
                if (wanted - _replies.Length > Math.Max(room, SentBytes))
                {
                    (_replies, _length) = ([], 0);
                    return;
                }

                _replies = wanted > _replies.Length || isOversized ? new byte[wanted] : _replies;
                earlier.CopyTo(_replies);
                _length = earlier.Length;
            }

            replies.CopyTo(_replies.AsSpan(_length));
            _length += replies.Length;
        }
    }
}

/// <summary>What the log says about a connection's unanswered input.</summary>
internal abstract record Outcome
{
    /// <summary>Nothing is certain, so the connection must be closed.</summary>
    public sealed record Unknown : Outcome;

    /// <summary>None of it has changed a key, so all of it may run.</summary>
    public sealed record NotLogged : Outcome;

    /// <summary>It has run up to <paramref name="Input"/>, and the rest has changed no key.</summary>
    /// <param name="Input">An offset in the connection's input.</param>
    /// <param name="Replies">What the client has not got yet.</param>
    /// <param name="Session">The connection's settings at that offset; empty if the relay has them.</param>
    /// <param name="Login">A hash of the name of the user whose replies these are.</param>
    public sealed record Logged(long Input, byte[] Replies, byte[] Session, uint Login) : Outcome;
}
