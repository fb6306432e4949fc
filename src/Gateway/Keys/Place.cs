using Trefoil.Client;
using Trefoil.Wire;
using Trefoil.Wire.Resp;

namespace Trefoil.Gateway.Keys;

/// <summary>A place in the order in which a client gets its replies. Everything in it is guarded by its <see cref="ReplyQueue"/>.</summary>
internal abstract class Place
{
    public abstract bool IsReady { get; }

    /// <summary>Writes the one reply that stands here, and lets go of it.</summary>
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

/// <summary>A message that answers nothing, and must not overtake the replies before it.</summary>
internal sealed class Notice(int bytes, Action<RespWriter> write) : Place
{
    public int Bytes => bytes;

    public override bool IsReady => true;

    public override void WriteTo(RespWriter output) => write(output);
}

/// <summary>One command on its way to the owner of its slot.</summary>
/// <param name="queue">Where its reply goes.</param>
/// <param name="slot">Of its keys.</param>
/// <param name="isRead">It changes nothing, so it may run twice.</param>
/// <param name="text">The command in RESP, kept in case it has to be sent again.</param>
/// <param name="block">What <paramref name="text"/> lies in; null if it has its own array.</param>
internal sealed class Request(ReplyQueue queue, int slot, bool isRead, ReadOnlyMemory<byte> text, Block? block) : Place, IReplyReceiver
{
    private byte[]? _reply;
    private int _length;

    public int Slot => slot;

    public bool IsRead => isRead;

    public ReadOnlyMemory<byte> Text => text;

    /// <summary>Its reply is a piece of another one, which has the place in the order.</summary>
    public bool IsPart { get; init; }

    /// <summary>It runs a script, whose own errors may look like refusals.</summary>
    public bool IsScript { get; init; }

    /// <summary>What it holds is a refusal, after which it is sent again.</summary>
    public bool IsRefused { get; set; }

    public override bool IsReady => _reply is not null && !IsRefused;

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
        reply.CopyTo(_reply);
    }

    public override void WriteTo(RespWriter output)
    {
        output.Raw(Reply);
        Forget();
    }

    public void Forget()
    {
        Buffers.Return(_reply!);
        _reply = null;
    }

    /// <summary>The command need not be sent again.</summary>
    public void Settle() => block?.Release();
}

/// <summary>How the replies of a command's parts become one: what the command table says of it (response_policy).</summary>
internal enum ResponsePolicy
{
    /// <summary>Arrays of one element each become one array, in the order of the keys.</summary>
    Elements,

    /// <summary>Numbers are added.</summary>
    Sum,

    /// <summary>OK once all are.</summary>
    AllSucceeded,
}

/// <summary>A command whose keys lie in several slots: a request for each key, one reply.</summary>
internal sealed class JoinedReply(ResponsePolicy joining, Request[] parts) : Place
{
    private const int HeadOfOne = 4; // "*1\r\n"
    private int _ready;

    public Request[] Parts => parts;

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
