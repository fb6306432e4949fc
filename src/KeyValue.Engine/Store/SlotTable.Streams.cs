using Trefoil.KeyValue.Engine.Effects;
using Trefoil.KeyValue.Engine.Streams;
using Trefoil.KeyValue.Engine.Values;
using Trefoil.Primitives;
using Trefoil.Wire.Rdb;

namespace Trefoil.KeyValue.Engine.Store;

/// <summary>Changes inside streams. Each mutator encodes its effect and applies that, as a replay does.</summary>
internal sealed partial class SlotTable
{
    [ThreadStatic]
    private static ByteWriter? _streamArguments;

    private static ByteWriter StreamArguments => _streamArguments ??= new ByteWriter();

    /// <summary>Creates an empty stream. The key must not exist.</summary>
    internal StreamValue CreateStream(ReadOnlySpan<byte> key)
    {
        StreamArguments.StreamIds(default, 0, default);
        return CreateStream(key, EffectKind.SetStreamIds, TakeStreamArguments());
    }

    /// <summary>Appends an entry whose ID is above the last. The stream is created if there is none.</summary>
    internal StreamValue AddEntry(
        ReadOnlySpan<byte> key, StreamValue? existing, StreamId id, ReadOnlySpan<byte> packed, StreamLimits limits)
    {
        StreamArguments.EntryHead(id, existing?.NeedsBlockFor(packed, limits) ?? true);
        StreamArguments.Raw(packed);
        if (existing is not { } stream)
        {
            return CreateStream(key, EffectKind.AddEntry, TakeStreamArguments());
        }

        Change(stream, EffectKind.AddEntry);
        return stream;
    }

    internal bool DeleteEntry(StreamValue stream, StreamId id)
    {
        if (!stream.Contains(id))
        {
            return false;
        }

        StreamArguments.Id(id);
        Change(stream, EffectKind.RemoveEntry);
        return true;
    }

    /// <summary>Returns the number removed: only whole blocks if approximate. A limit of 0 is unlimited.</summary>
    internal long TrimToLength(StreamValue stream, long maxLength, bool approximate, long limit) =>
        Trim(stream, stream.CountBeyond(maxLength, approximate, limit));

    /// <inheritdoc cref="TrimToLength"/>
    internal long TrimBefore(StreamValue stream, StreamId minId, bool approximate, long limit) =>
        Trim(stream, stream.CountBefore(minId, approximate, limit));

    /// <summary>No entry is above <paramref name="lastId"/>.</summary>
    internal void SetStreamIds(StreamValue stream, StreamId lastId, long entriesAdded, StreamId maxDeletedId)
    {
        StreamArguments.StreamIds(lastId, entriesAdded, maxDeletedId);
        Change(stream, EffectKind.SetStreamIds);
    }

    /// <summary>Creates or moves a group.</summary>
    internal void SetGroup(StreamValue stream, ReadOnlySpan<byte> group, StreamId lastId, long entriesRead)
    {
        StreamArguments.Group(group, lastId, entriesRead);
        Change(stream, EffectKind.SetGroup);
    }

    internal bool RemoveGroup(StreamValue stream, ReadOnlySpan<byte> group)
    {
        if (stream.Group(group) is null)
        {
            return false;
        }

        StreamArguments.Bytes(group);
        Change(stream, EffectKind.RemoveGroup);
        return true;
    }

    /// <summary>Sets when a consumer of an existing group was last seen. True if this created it.</summary>
    /// <remarks>Only a new consumer is recorded, so that polling an idle stream does not grow the log.</remarks>
    internal bool SeeConsumer(StreamValue stream, ReadOnlySpan<byte> group, ReadOnlySpan<byte> consumer, long nowMs)
    {
        var known = stream.Group(group)!.Value.Consumer(consumer);
        if (known?.SeenMs == nowMs)
        {
            return false;
        }

        StreamArguments.Consumer(group, consumer, nowMs, known?.ActiveMs ?? StreamConsumer.Never);
        if (known is null)
        {
            Change(stream, EffectKind.SetConsumer);
        }
        else
        {
            StreamEffects.Apply(stream, EffectKind.SetConsumer, TakeStreamArguments());
        }

        return known is null;
    }

    /// <summary>Returns how many pending entries went with the consumer; -1 if there is no such consumer.</summary>
    internal long RemoveConsumer(StreamValue stream, ReadOnlySpan<byte> group, ReadOnlySpan<byte> consumer)
    {
        if (stream.Group(group)!.Value.Consumer(consumer) is not { PendingCount: var pending })
        {
            return -1;
        }

        StreamArguments.Bytes(group);
        StreamArguments.Bytes(consumer);
        Change(stream, EffectKind.RemoveConsumer);
        return pending;
    }

    /// <summary>Advances a group to an ID. The entries passed become pending, unless <c>noAck</c> is set.</summary>
    internal void Deliver(
        StreamValue stream, ReadOnlySpan<byte> group, ReadOnlySpan<byte> consumer, StreamId lastId, long entriesRead,
        long nowMs, bool noAck)
    {
        var arguments = StreamArguments;
        arguments.Group(group, lastId, entriesRead);
        arguments.Bytes(consumer);
        arguments.Signed(nowMs);
        arguments.Bool(noAck);
        Change(stream, EffectKind.Deliver);
    }

    /// <summary>Makes entries pending for a consumer, with these times and counts.</summary>
    internal void Claim(
        StreamValue stream, ReadOnlySpan<byte> group, ReadOnlySpan<byte> consumer, ReadOnlySpan<Delivery> deliveries,
        long nowMs, bool isActive)
    {
        if (deliveries.IsEmpty)
        {
            return;
        }

        var activeMs = isActive ? nowMs : stream.Group(group)!.Value.Consumer(consumer)?.ActiveMs;
        var arguments = StreamArguments;
        arguments.Consumer(group, consumer, nowMs, activeMs ?? StreamConsumer.Never);
        Delivery previous = default;
        foreach (var delivery in deliveries)
        {
            arguments.NextDelivery(delivery, ref previous);
        }

        Change(stream, EffectKind.SetConsumer);
    }

    /// <summary>Returns how many of the entries were pending in the group.</summary>
    internal int Acknowledge(StreamValue stream, ReadOnlySpan<byte> group, ReadOnlySpan<StreamId> ids)
    {
        var known = stream.Group(group)!.Value;
        while (!ids.IsEmpty && known.FindPending(ids[0]) is null)
        {
            ids = ids[1..];
        }

        if (ids.IsEmpty)
        {
            return 0;
        }

        var arguments = StreamArguments;
        arguments.Bytes(group);
        StreamId previous = default;
        foreach (var id in ids)
        {
            arguments.NextId(id, ref previous);
        }

        return (int)Change(stream, EffectKind.Acknowledge);
    }

    /// <summary>False if the effect is unknown or malformed, or would put entries out of order.</summary>
    internal bool ApplyToStream(EffectKind kind, ReadOnlySpan<byte> key, ReadOnlySpan<byte> arguments)
    {
        var existing = Look(key, Replay).Stream;
        if (!StreamEffects.IsValid(kind, arguments)
            || (existing is not null && !StreamEffects.KeepsOrder(existing.Value, kind, arguments)))
        {
            return false;
        }

        if (existing is { } stream)
        {
            Change(stream, kind, arguments);
        }
        else if (StreamEffects.Creates(kind))
        {
            CreateStream(key, kind, arguments);
        }

        return true;
    }

    private static ReadOnlySpan<byte> TakeStreamArguments() => Scratch.Take(ref _streamArguments!);

    private long Trim(StreamValue stream, long count)
    {
        if (count > 0)
        {
            StreamArguments.Signed(count);
            Change(stream, EffectKind.TrimStream);
        }

        return count;
    }

    private StreamValue CreateStream(ReadOnlySpan<byte> key, EffectKind kind, ReadOnlySpan<byte> arguments)
    {
        _owner.RaiseSnapshotVersion(RdbVersion.Streams);
        Record(kind, key, arguments);
        var stream = StreamValue.Create(key);
        StreamEffects.Apply(stream, kind, arguments);
        Put(stream.Entry);
        return stream;
    }

    private long Change(StreamValue stream, EffectKind kind) => Change(stream, kind, TakeStreamArguments());

    private long Change(StreamValue stream, EffectKind kind, ReadOnlySpan<byte> arguments)
    {
        // As in Valkey, only a change of the entries counts as a change of the key for WATCH and tracking.
        if (kind < EffectKind.SetStreamIds)
        {
            Changed(stream.Key);
        }
        else
        {
            Readers?.Changing(stream.Key);
            if (kind is EffectKind.SetGroup or EffectKind.RemoveGroup)
            {
                _waits?.Changed(stream.Key);
            }
        }

        if (BeginEffect(kind, stream.Key) is { } effect)
        {
            effect.Bytes(arguments);
            End();
        }

        var before = stream.Bytes;
        var result = StreamEffects.Apply(stream, kind, arguments);
        Bytes += stream.Bytes - before;
        return result;
    }
}
