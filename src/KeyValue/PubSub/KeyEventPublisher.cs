using System.Buffers;
using System.Buffers.Text;
using Trefoil.KeyValue.Cluster;
using Trefoil.KeyValue.Commands;
using Trefoil.KeyValue.Engine.Store;
using Trefoil.Sharding;

namespace Trefoil.KeyValue.PubSub;

/// <summary>Publishes the store's keyspace notifications to the subscribers of this node.</summary>
internal sealed class KeyEventPublisher
{
    /// <summary>Topology setting written by CONFIG SET under automatic placement; overrides a node's own.</summary>
    public const string SharedKey = PortableSettings.EventsKey;

    /// <summary>How the topology stores the empty value, which would delete the setting.</summary>
    public const string SharedOff = "-";

    /// <summary>The length of <c>__keyspace@15__:</c>.</summary>
    private const int MaxPrefixBytes = 16;

    private readonly Lock _lock = new();
    private readonly ShardMember _member;
    private readonly PubSubHub _hub;
    private KeyEvents _own;
    private KeyEvents? _shared;

    public KeyEventPublisher(ShardMember member, PubSubHub hub)
    {
        (_member, _hub) = (member, hub);
        member.Store.EventRaised = Raise;
    }

    /// <summary>The setting in effect.</summary>
    public KeyEvents Selected { get; private set; }

    /// <summary>Sets this node's own value.</summary>
    public void Select(KeyEvents events)
    {
        lock (_lock)
        {
            _own = events;
            Apply();
        }
    }

    /// <summary>Takes the cluster's value, if it has one.</summary>
    public void Follow(Topology topology)
    {
        lock (_lock)
        {
            _shared = topology.IsManaged() && topology.SettingOf(SharedKey) is { } text
                ? KeyEventText.Parse(text)
                : null;
            Apply();
        }
    }

    private void Apply()
    {
        Selected = _shared ?? _own;
        var hasChannel = (Selected & (KeyEvents.KeyspaceChannel | KeyEvents.KeyeventChannel)) != 0;
        _member.Store.Events = hasChannel ? Selected : KeyEvents.None;
    }

    private void Raise(object? monitor, int database, ReadOnlySpan<byte> name, ReadOnlySpan<byte> key)
    {
        if (!_hub.Any)
        {
            return;
        }

        if (_member.Messages.IsNeeded)
        {
            Hold(monitor, Selected, database, name.ToArray(), key.ToArray());
        }
        else
        {
            Publish(Selected, database, name, key);
        }
    }

    private void Hold(object? monitor, KeyEvents selected, int database, byte[] name, byte[] key) =>
        _member.Messages.Add(monitor, () => Publish(selected, database, name, key), name.Length + key.Length);

    private void Publish(KeyEvents selected, int database, ReadOnlySpan<byte> name, ReadOnlySpan<byte> key)
    {
        if (selected.HasFlag(KeyEvents.KeyspaceChannel))
        {
            Publish("__keyspace@"u8, database, key, name);
        }

        if (selected.HasFlag(KeyEvents.KeyeventChannel))
        {
            Publish("__keyevent@"u8, database, name, key);
        }
    }

    private void Publish(
        ReadOnlySpan<byte> prefix, int database, ReadOnlySpan<byte> subject, ReadOnlySpan<byte> payload)
    {
        var channel = ArrayPool<byte>.Shared.Rent(MaxPrefixBytes + subject.Length);
        prefix.CopyTo(channel);
        Utf8Formatter.TryFormat(database, channel.AsSpan(prefix.Length), out var digits);
        "__:"u8.CopyTo(channel.AsSpan(prefix.Length + digits));
        var start = prefix.Length + digits + 3;
        subject.CopyTo(channel.AsSpan(start));
        _hub.Publish(channel.AsSpan(0, start + subject.Length), payload, MessageSources.KeyEvents);
        ArrayPool<byte>.Shared.Return(channel);
    }
}
