using Trefoil.Client;
using Trefoil.Wire;
using Trefoil.Wire.Resp;

namespace Trefoil.Gateway.Keys;

/// <summary>An entry in a client's reply order. All its state is guarded by its <see cref="ReplyQueue"/>.</summary>
internal abstract class Place
{
    public abstract bool IsReady { get; }

    /// <summary>The commands whose replies it needs.</summary>
    public virtual Request[] Requests => [];

    /// <summary>Writes this entry's reply and releases it.</summary>
    public abstract void WriteTo(RespWriter output);
}

/// <summary>A reply that was known at once.</summary>
internal sealed class KnownReply(byte[] reply) : Place
{
    public override bool IsReady => true;

    public override void WriteTo(RespWriter output) => output.Raw(reply);
}

/// <summary>The reply of a command that runs alone.</summary>
internal sealed class ReservedReply : Place
{
    public byte[]? Reply { get; set; }

    public override bool IsReady => Reply is not null;

    public override void WriteTo(RespWriter output) => output.Raw(Reply);
}

/// <summary>A push message, which must not overtake earlier replies.</summary>
internal sealed class Notice(int bytes, Action<RespWriter> write) : Place
{
    public int Bytes => bytes;

    public override bool IsReady => true;

    public override void WriteTo(RespWriter output) => write(output);
}

/// <summary>One command in flight to its slot's owner. A read changes nothing, so it may run twice.
/// <paramref name="text"/> is the RESP encoding, kept for resending. <paramref name="block"/> contains that text, or is
/// null if the text has its own array.</summary>
internal sealed class Request(ReplyQueue queue, int slot, bool isRead, ReadOnlyMemory<byte> text, Block? block) : Place, IReplyReceiver
{
    private byte[]? _reply;
    private int _length;

    public int Slot => slot;

    public bool IsRead => isRead;

    public ReadOnlyMemory<byte> Text => text;

    /// <summary>Its reply is part of a joined reply, which holds the position in the queue.</summary>
    public bool IsPart { get; init; }

    /// <summary>It runs a script, whose own errors may look like refusals.</summary>
    public bool IsScript { get; init; }

    /// <summary>The stored reply is a refusal, so the command will be resent.</summary>
    public bool IsRefused { get; set; }

    /// <summary>Its reply was dropped for lack of room. It counts as refused.</summary>
    public bool IsPostponed { get; private set; }

    /// <summary>How many of its client's commands before it may have changed something.</summary>
    public long WritesBefore { get; set; }

    public override bool IsReady => _reply is not null && !IsRefused;

    public override Request[] Requests => [this];

    public ReadOnlySpan<byte> Reply => _reply.AsSpan(0, _length);

    public Action? Receive(ReadOnlySpan<byte> reply) => queue.Answer(this, reply);

    /// <summary>Whether the command may be sent again after this reply.</summary>
    public bool MayRetryAfter(ReadOnlySpan<byte> reply) => IsScript
        ? ScriptRefusals.SaysNotRun(reply) || ScriptRefusals.IsRedirect(reply, slot)
        : ClientErrors.IsRedirect(reply) || ClientErrors.SaysNotRun(reply) || (isRead && ClientErrors.IsLost(reply));

    /// <summary>Keeps the reply until its turn.</summary>
    public void Keep(ReadOnlySpan<byte> reply)
    {
        _reply = Buffers.Rent(Math.Max(1, reply.Length));
        _length = reply.Length;
        queue.Kept(_length);
        reply.CopyTo(_reply);
    }

    /// <summary>Drops the reply that it keeps, if any, so that it is asked for again.</summary>
    public void Postpone()
    {
        if (_reply is not null)
        {
            Forget();
        }

        Keep([]);
        IsRefused = IsPostponed = true;
    }

    public override void WriteTo(RespWriter output)
    {
        output.Raw(Reply);
        Forget();
        Settle();
    }

    public void Forget()
    {
        queue.Kept(-_length);
        Buffers.Return(_reply!);
        _reply = null;
    }

    /// <summary>Releases the command text once no resend is needed.</summary>
    public void Settle()
    {
        block?.Release();
        block = null;
    }
}

/// <summary>How the replies to a command's parts are merged: the command table's response_policy.</summary>
internal enum ResponsePolicy
{
    /// <summary>Arrays of one element each become one array, in the order of the keys.</summary>
    Elements,

    /// <summary>Numbers are added.</summary>
    Sum,

    /// <summary>OK if every part is OK.</summary>
    AllSucceeded,
}

/// <summary>A command whose keys span several slots: one request per key, one merged reply.</summary>
internal sealed class JoinedReply(ResponsePolicy joining, Request[] parts) : Place
{
    private const int HeadOfOne = 4; // "*1\r\n"
    private int _ready;

    public override Request[] Requests => parts;

    public override bool IsReady
    {
        get
        {
            while (_ready < parts.Length && parts[_ready].IsReady)
            {
                _ready++;
            }

            return _ready == parts.Length;
        }
    }

    /// <summary>Call it when parts that were ready are postponed.</summary>
    public void Rewind() => _ready = 0;

    public override void WriteTo(RespWriter output)
    {
        if (Array.Find(parts, part => part.Reply[0] == (byte)'-') is { } failed)
        {
            output.Raw(failed.Reply);
        }
        else if (joining == ResponsePolicy.Elements)
        {
            output.Array(parts.Length);
            Array.ForEach(parts, part => output.Raw(part.Reply[HeadOfOne..]));
        }
        else if (joining == ResponsePolicy.Sum)
        {
            output.Integer(parts.Sum(part => RespNumber.TryParse(part.Reply[1..^2], out var number) ? number : 0));
        }
        else
        {
            output.Ok();
        }

        Array.ForEach(parts, part => part.Forget());
    }
}
