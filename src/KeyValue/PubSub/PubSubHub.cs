using Trefoil.KeyValue.Cluster;
using Trefoil.KeyValue.Commands;
using Trefoil.KeyValue.Engine.Encodings;
using Trefoil.KeyValue.Output;
using Trefoil.Primitives;
using Trefoil.Wire.Resp;

namespace Trefoil.KeyValue.PubSub;

/// <summary>This node's subscriptions. Thread-safe.</summary>
/// <remarks>It has one lock, taken inside a slot's lock or with no lock held; only inbox locks nest inside it. A
/// publisher puts bytes into the receivers' inboxes, and each receiver's event loop sends them. So a publisher gets its
/// own message after its reply, or after the reply to its EXEC.</remarks>
internal sealed class PubSubHub
{
    private readonly Lock _lock = new();

    /// <summary>Receivers by name, in no defined order, for channels, patterns and shard channels.</summary>
    private readonly Dictionary<byte[], HashSet<Connection>>[] _receivers =
        [new(ByteComparer.Instance), new(ByteComparer.Instance), new(ByteComparer.Instance)];

    /// <summary>The number of names with at least one subscriber.</summary>
    public int Count(SubscriptionKind kind) => Of(kind).Count;

    public bool Any => Array.Exists(_receivers, names => names.Count > 0);

    /// <summary>Subscribes a client, on its event loop; returns the count for the reply.</summary>
    public int Subscribe(Connection client, SubscriptionKind kind, ReadOnlySpan<byte> name)
    {
        lock (_lock)
        {
            var subscriptions = client.Subscriptions ??= new Subscriptions();
            var key = name.ToArray();
            if (subscriptions.Add(kind, key))
            {
                if (!Of(kind).TryGetValue(key, out var receivers))
                {
                    Of(kind).Add(key, receivers = []);
                }

                receivers.Add(client);
            }

            return subscriptions.Shown(kind);
        }
    }

    /// <summary>Ends a subscription, if it exists; returns the count for the reply.</summary>
    public int Unsubscribe(Connection client, SubscriptionKind kind, ReadOnlySpan<byte> name)
    {
        lock (_lock)
        {
            Remove(client, kind, name.ToArray());
            return client.Subscriptions?.Shown(kind) ?? 0;
        }
    }

    public byte[][] NamesOf(Connection client, SubscriptionKind kind)
    {
        lock (_lock)
        {
            return client.Subscriptions is { } subscriptions ? [.. subscriptions.Of(kind)] : [];
        }
    }

    /// <summary>Drops a client's subscriptions on disconnect or RESET.</summary>
    public void Forget(Connection client)
    {
        if (client.Subscriptions is null)
        {
            return;
        }

        lock (_lock)
        {
            foreach (var kind in Enum.GetValues<SubscriptionKind>())
            {
                foreach (var name in client.Subscriptions.Of(kind).ToArray())
                {
                    Remove(client, kind, name);
                }
            }
        }
    }

    /// <summary>Sends to the channel's subscribers, then to matching patterns; returns the receiver count.</summary>
    public int Publish(
        ReadOnlySpan<byte> channel, ReadOnlySpan<byte> payload, MessageSources source = MessageSources.Publishers)
    {
        lock (_lock)
        {
            var sent = Send(SubscriptionKind.Channel, new PubSubMessage("message", default, channel, payload), channel, source);
            SharedMessage? tail = null;
            foreach (var (pattern, receivers) in Of(SubscriptionKind.Pattern))
            {
                if (GlobPattern.IsMatch(pattern, channel))
                {
                    tail ??= PubSubMessage.TailOf(channel, payload);
                    sent += Send(receivers, new("pmessage", pattern, channel, payload) { Tail = tail }, source);
                }
            }

            return sent;
        }
    }

    /// <summary>Sends to a shard channel's subscribers; returns the receiver count.</summary>
    public int PublishToShard(ReadOnlySpan<byte> channel, ReadOnlySpan<byte> payload)
    {
        lock (_lock)
        {
            return Send(SubscriptionKind.Shard, new PubSubMessage("smessage", default, channel, payload), channel, MessageSources.Publishers);
        }
    }

    /// <summary>What <see cref="Publish"/> or <see cref="PublishToShard"/> would return now.</summary>
    public int CountReceivers(ReadOnlySpan<byte> channel, bool isOfShard)
    {
        lock (_lock)
        {
            var names = Of(isOfShard ? SubscriptionKind.Shard : SubscriptionKind.Channel);
            names.GetAlternateLookup<ReadOnlySpan<byte>>().TryGetValue(channel, out var named);
            var count = named?.Count(Hears) ?? 0;
            foreach (var (pattern, receivers) in Of(SubscriptionKind.Pattern))
            {
                count += !isOfShard && GlobPattern.IsMatch(pattern, channel) ? receivers.Count(Hears) : 0;
            }

            return count;
        }

        static bool Hears(Connection receiver) => (receiver.Hears & MessageSources.Publishers) != 0;
    }

    /// <summary>All names, or those that match the pattern. <c>*</c> does not match the empty name.</summary>
    public List<byte[]> Names(SubscriptionKind kind, bool all, ReadOnlySpan<byte> pattern = default)
    {
        var names = new List<byte[]>();
        lock (_lock)
        {
            foreach (var (name, receivers) in Of(kind))
            {
                if ((all || GlobPattern.IsMatch(pattern, name)) && receivers.Any(IsCounted))
                {
                    names.Add(name);
                }
            }
        }

        return names;
    }

    public int Receivers(SubscriptionKind kind, ReadOnlySpan<byte> name)
    {
        lock (_lock)
        {
            return Of(kind).GetAlternateLookup<ReadOnlySpan<byte>>().TryGetValue(name, out var receivers) ? receivers.Count(IsCounted) : 0;
        }
    }

    /// <summary>Periodically ends, with notice, shard subscriptions whose slot is no longer served here.</summary>
    public void DropMoved(ClusterView view)
    {
        if (Count(SubscriptionKind.Shard) == 0)
        {
            return;
        }

        lock (_lock)
        {
            foreach (var name in Of(SubscriptionKind.Shard).Keys.Where(name => !view.Serves(HashSlot.Of(name))).ToArray())
            {
                foreach (var client in Of(SubscriptionKind.Shard)[name].ToArray())
                {
                    Remove(client, SubscriptionKind.Shard, name);
                    using var writer = new RespWriter { Protocol = client.Output.Protocol };
                    SubscriptionReply.Write(writer, "sunsubscribe", name, client.Subscriptions!.Shown(SubscriptionKind.Shard));
                    client.Deliver(writer.Written.ToArray());
                }
            }
        }
    }

    private int Send(SubscriptionKind kind, PubSubMessage message, ReadOnlySpan<byte> channel, MessageSources source) =>
        Of(kind).GetAlternateLookup<ReadOnlySpan<byte>>().TryGetValue(channel, out var receivers) ? Send(receivers, message, source) : 0;

    private static int Send(HashSet<Connection> receivers, PubSubMessage message, MessageSources source)
    {
        var sent = 0;
        foreach (var receiver in receivers)
        {
            if ((receiver.Hears & source) != 0)
            {
                receiver.Deliver(message.For(receiver.Output.Protocol));
                sent++;
            }
        }

        return sent;
    }

    /// <summary>A gateway's extra notification connections represent a client that is counted elsewhere.</summary>
    private static bool IsCounted(Connection receiver) => receiver.Hears != MessageSources.KeyEvents;

    private void Remove(Connection client, SubscriptionKind kind, byte[] name)
    {
        if (client.Subscriptions?.Remove(kind, name) == true && Of(kind)[name] is var receivers && receivers.Remove(client) && receivers.Count == 0)
        {
            Of(kind).Remove(name);
        }
    }

    private Dictionary<byte[], HashSet<Connection>> Of(SubscriptionKind kind) => _receivers[(int)kind];
}
