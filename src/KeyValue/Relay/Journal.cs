using System.Buffers.Binary;
using System.Security.Cryptography;
using System.Text;
using Trefoil.KeyValue.Acl;
using Trefoil.KeyValue.Commands;
using Trefoil.KeyValue.Engine.Effects;
using Trefoil.Primitives;

namespace Trefoil.KeyValue.Relay;

/// <summary>Writes a <see cref="Receipt"/> into each record of a relayed connection.</summary>
/// <remarks>A receipt has replies only if the caller has said that the command is complete. Any other record says that
/// a command has begun, so a path that knows nothing of receipts can cost a connection, but never runs twice. The
/// connection's flow calls it, and so does the thread that serves its blocked command.</remarks>
internal sealed class Journal(Connection client, Guard guard, KeepRequest keep, InputPosition input, int term) : IJournal
{
    /// <summary>The most replies that one receipt holds.</summary>
    public const int MaxReplyBytes = 256 << 10;

    private readonly ReceiptId _id = IdOf(keep.Token);
    private readonly UnloggedReplies _replies = new(client, keep.Progress.Delivered);
    private Stage _stage;
    private (byte[]? Receipt, long Output) _beforeBlock; // the receipt up to the blocked command, if there can be one
    private byte[] _served = [];
    private (Session? Session, long At) _told; // the relay has it once the output is sent up to there
    private long _loginToldAt;
    private Session? _noted;
    private (ulong Lsn, long Input, long Sent) _previous; // the last receipt, if the next may continue it
    private (Credentials? Of, uint Hash)? _login;
    private int _notes;
    private int _notesBeforeCommand;
    private int _notesBeforeCheckpoint;

    private enum Stage
    {
        Running,
        Complete,
        Blocked,
        Served,
    }

    public int Term => term;

    public ulong Lsn { get; private set; } = client.Context.Store.ReleasedLsn;

    public static ReceiptId IdOf(byte[] token)
    {
        var hash = SHA256.HashData(token);
        return new(BinaryPrimitives.ReadUInt64LittleEndian(hash), BinaryPrimitives.ReadUInt32LittleEndian(hash.AsSpan(8)));
    }

    public static uint LoginOf(Connection client) =>
        BinaryPrimitives.ReadUInt32LittleEndian(SHA256.HashData(Encoding.UTF8.GetBytes(client.UserName)));

    /// <summary>Call it before the first reply, behind which the link's bytes are the connection's.</summary>
    public void Start() => _replies.Start();

    public void BeginCommand() => (_stage, _notesBeforeCommand, _beforeBlock) = (Stage.Running, _notes, default);

    public void Complete()
    {
        var context = client.Context;
        if (context.Parked is not null || client.Running is { IsDone: false })
        {
            return;
        }

        if (context.Deferred is null)
        {
            _stage = Stage.Complete;
        }
        else if (client.Running is null && context.Command.Has(CommandFlags.Blocking))
        {
            // Another thread may serve the command, and must not look at the connection. A hint could come between.
            var receipt = new ByteWriter(64);
            var isCertain = !client.IsSubscribed && TryWriteAnswered(receipt, input.CommandStart, isKept: false);
            (_stage, _beforeBlock) = (Stage.Blocked, (isCertain ? receipt.ToArray() : null, _replies.End));
        }
    }

    public void Served(byte[] reply) => (_stage, _served) = (Stage.Served, reply);

    public void WriteNote(ByteWriter note, ulong lsn, bool isLast)
    {
        if (isLast && _stage == Stage.Complete && TryContinue(note, lsn))
        {
            Volatile.Write(ref _notes, _notes + 1);
            return;
        }

        var isWritten = isLast && _stage switch
        {
            Stage.Complete => TryWriteAnswered(note, input.CommandEnd, isKept: true),
            Stage.Blocked => TryWriteBlocked(note, input.CommandStart, []),
            Stage.Served => TryWriteBlocked(note, input.CommandEnd, _served),
            _ => false,
        };
        if (!isWritten)
        {
            var output = _stage >= Stage.Blocked ? _beforeBlock.Output : _replies.End;
            new Receipt { Kind = NoteKind.Begun, Id = _id, Output = output }.Write(note);
        }

        // What a command changes before it blocks, such as a new consumer, may be repeated.
        _notesBeforeCommand += isWritten && _stage == Stage.Blocked ? 1 : 0;
        _served = isLast ? [] : _served;
        _previous = isWritten && _stage == Stage.Complete ? (lsn, input.CommandEnd, client.OutputBytes) : default;
        Volatile.Write(ref _notes, _notes + 1);
    }

    /// <summary>A checkpoint is about to say that all commands are answered, or all before the current one.</summary>
    public void Settle(bool isInCommand)
    {
        _notesBeforeCheckpoint = isInCommand ? _notesBeforeCommand : _notes;
        TryAdvance();
    }

    /// <summary>Raises <see cref="Lsn"/>, unless a command after the last checkpoint has a record.</summary>
    public bool TryAdvance()
    {
        // In this order: a note is counted before its record is appended.
        var released = client.Context.Store.ReleasedLsn;
        var advances = released > Lsn && Volatile.Read(ref _notes) == _notesBeforeCheckpoint;
        Lsn = advances ? released : Lsn;
        return advances;
    }

    /// <summary>The output from this length on is a checkpoint, and no reply.</summary>
    public void LeaveOut(int mark) => _replies.LeaveOut(mark);

    /// <summary>The output so far tells the relay of this session.</summary>
    public void Told(Session session)
    {
        var hasNewLogin = _told.Session is not { } before || !before.HasLoginOf(session);
        _loginToldAt = hasNewLogin ? _replies.Position : _loginToldAt;
        if (session != _told.Session)
        {
            // The next receipt may have to correct it, which the short form cannot.
            (_told, _previous) = ((session, _replies.Position), default);
        }
    }

    /// <summary>The connection's session is the one that its relay has supplied.</summary>
    public void Rebuilt() => (_told, _loginToldAt) = ((Session.Of(client, guard), 0), 0);

    /// <summary>The connection's session is the one in an earlier primary's receipt.</summary>
    public void Restored() => _noted = Session.Of(client, guard);

    /// <summary>The short form, for the writes of a pipeline whose records follow each other.</summary>
    private bool TryContinue(ByteWriter note, ulong lsn)
    {
        var follows = _previous.Lsn != 0 && _previous.Lsn + 1 == lsn && _previous.Sent == client.OutputBytes;
        if (!follows || client.Output.Length > MaxReplyBytes || Session.AfterCommand(client, guard) is not { } session
            || !session.IsSameAs(_noted!.Value))
        {
            return false;
        }

        note.Byte((byte)NoteKind.Continued);
        note.Varint((ulong)(input.CommandEnd - _previous.Input));
        _replies.CopyTo(note, isLogged: true);
        (_previous.Lsn, _previous.Input) = (lsn, input.CommandEnd);
        return true;
    }

    /// <summary><paramref name="isKept"/> says that the receipt is certain to be appended.</summary>
    private bool TryWriteAnswered(ByteWriter note, long answered, bool isKept)
    {
        // A password never goes into the log, so a receipt is useless to a relay that has not heard of the login.
        if (Session.AfterCommand(client, guard) is not { } session || _told.Session?.HasLoginOf(session) != true
            || _loginToldAt > client.OutputBytes || _replies.Length > MaxReplyBytes)
        {
            return false;
        }

        if (_login is not { } login || !ReferenceEquals(login.Of, client.Credentials))
        {
            _login = login = (client.Credentials, LoginOf(client));
        }

        var isKnown = session == _told.Session && _told.At <= client.OutputBytes && session == (_noted ?? session);
        new Receipt
        {
            Kind = NoteKind.Answered,
            Id = _id,
            Login = login.Hash,
            Input = answered,
            Output = _replies.End,
            Unsent = Math.Min(client.Output.Length, 4 * MaxReplyBytes),
            Session = isKnown ? [] : session.Encode(),
        }.Write(note);
        _replies.CopyTo(note, isKept);
        (_noted, _previous) = (session, default);
        return true;
    }

    private bool TryWriteBlocked(ByteWriter note, long answered, byte[] reply)
    {
        if (_beforeBlock.Receipt is not { } bytes || reply.Length > MaxReplyBytes)
        {
            return false;
        }

        var before = Receipt.Read(bytes);
        (before with { Input = answered, Output = before.Output + reply.Length, Unsent = before.Unsent + reply.Length })
            .Write(note);
        note.Raw(reply);
        return true;
    }
}
