using Trefoil.KeyValue.Output;
using Trefoil.Wire.Resp;

namespace Trefoil.KeyValue.PubSub;

/// <summary>One published message as its receivers get it: encoded once per protocol and form, when the first one needs it.</summary>
internal ref struct PubSubMessage(string kind, ReadOnlySpan<byte> pattern, ReadOnlySpan<byte> channel, ReadOnlySpan<byte> payload)
{
    private readonly ReadOnlySpan<byte> _pattern = pattern;
    private readonly ReadOnlySpan<byte> _channel = channel;
    private readonly ReadOnlySpan<byte> _payload = payload;
    private SharedMessage? _resp2;
    private SharedMessage? _resp3;

    /// <summary>What <see cref="TailOf"/> gave for its channel and payload.</summary>
    public SharedMessage? Tail { get; init; }

    /// <summary>A long channel and payload, which the messages of all patterns share; null if short.</summary>
    public static SharedMessage? TailOf(ReadOnlySpan<byte> channel, ReadOnlySpan<byte> payload)
    {
        if ((long)channel.Length + payload.Length <= Inbox.WindowBytes)
        {
            return null;
        }

        using var writer = new RespWriter();
        writer.Bulk(channel);
        writer.Bulk(payload);
        return new(writer.Written.ToArray());
    }

    /// <summary>The bytes for a client of this protocol, shared by all of them.</summary>
    public SharedMessage For(int protocol) => protocol == 3 ? _resp3 ??= Encode(3) : _resp2 ??= Encode(2);

    private readonly SharedMessage Encode(int protocol)
    {
        using var writer = new RespWriter { Protocol = protocol };
        writer.Push(kind == "pmessage" ? 4 : 3);
        writer.Bulk(kind);
        if (kind == "pmessage")
        {
            writer.Bulk(_pattern);
        }

        if (Tail is null)
        {
            writer.Bulk(_channel);
            writer.Bulk(_payload);
        }

        return new(writer.Written.ToArray(), Tail);
    }
}
