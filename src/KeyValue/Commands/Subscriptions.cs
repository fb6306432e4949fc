using Trefoil.KeyValue.Engine.Encodings;

namespace Trefoil.KeyValue.Commands;

/// <summary>The three ways to subscribe.</summary>
internal enum SubscriptionKind
{
    /// <summary>SUBSCRIBE: messages published to a channel anywhere in the cluster.</summary>
    Channel,

    /// <summary>PSUBSCRIBE: messages to every matching channel.</summary>
    Pattern,

    /// <summary>SSUBSCRIBE: messages to a shard channel, on the owner of its slot.</summary>
    Shard,
}

/// <summary>Where a message comes from. A gateway gets the two kinds over different connections.</summary>
[Flags]
internal enum MessageSources
{
    Publishers = 1,
    KeyEvents = 2,
    All = Publishers | KeyEvents,
}

/// <summary>What one client has subscribed to.</summary>
internal sealed class Subscriptions
{
    private int _total;

    private readonly HashSet<byte[]>[] _names = [new(ByteComparer.Instance), new(ByteComparer.Instance), new(ByteComparer.Instance)];

    /// <summary>May be read without the hub's lock.</summary>
    public bool IsEmpty => Volatile.Read(ref _total) == 0;

    /// <summary>
    /// The client's own flow may call it without the hub's lock, since no other changes its channels.
    /// </summary>
    public bool IsOnly(byte[] channel) => Volatile.Read(ref _total) == 1 && _names[0].Contains(channel);

    public IReadOnlySet<byte[]> Of(SubscriptionKind kind) => _names[(int)kind];

    /// <summary>The count in a reply about <paramref name="kind"/>. Shard channels are counted separately.</summary>
    public int Shown(SubscriptionKind kind) =>
        kind == SubscriptionKind.Shard ? _names[2].Count : _names[0].Count + _names[1].Count;

    public bool Add(SubscriptionKind kind, byte[] name)
    {
        var added = _names[(int)kind].Add(name);
        _total += added ? 1 : 0;
        return added;
    }

    public bool Remove(SubscriptionKind kind, byte[] name)
    {
        var removed = _names[(int)kind].Remove(name);
        _total -= removed ? 1 : 0;
        return removed;
    }
}
