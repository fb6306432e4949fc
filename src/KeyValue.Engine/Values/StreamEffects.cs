using Trefoil.KeyValue.Engine.Effects;
using Trefoil.KeyValue.Engine.Streams;
using Trefoil.Primitives;
using Trefoil.Wire.Rdb;

namespace Trefoil.KeyValue.Engine.Values;

/// <summary>Checks and applies the effects on streams. Commands and replay both go through it.</summary>
internal static class StreamEffects
{
    public static bool Includes(EffectKind kind) => kind is >= EffectKind.AddEntry and <= EffectKind.Acknowledge;

    /// <summary>Whether the effect creates the stream if it does not exist.</summary>
    public static bool Creates(EffectKind kind) => kind is EffectKind.AddEntry or EffectKind.SetStreamIds;

    public static bool IsValid(EffectKind kind, ReadOnlySpan<byte> arguments)
    {
        var reader = new ByteReader(arguments);
        _ = kind >= EffectKind.SetGroup ? reader.Name() : default;
        switch (kind)
        {
            case EffectKind.AddEntry:
                var (id, _) = (reader.Id(), reader.Bool());
                return !reader.Failed && id != StreamId.Min && PackedFields.IsValid(reader.Rest);
            case EffectKind.RemoveEntry:
                reader.Id();
                break;
            case EffectKind.TrimStream:
                return reader.Signed() > 0 && reader.Ended;
            case EffectKind.SetStreamIds:
                _ = (reader.Id(), reader.Signed(), reader.Id());
                break;
            case EffectKind.SetGroup:
                _ = (reader.Id(), reader.Signed());
                break;
            case EffectKind.RemoveConsumer:
                reader.Name();
                break;
            case EffectKind.Deliver:
                _ = (reader.Id(), reader.Signed(), reader.Name().Length, reader.Signed(), reader.Bool());
                break;
            case EffectKind.SetConsumer:
                _ = (reader.Name().Length, reader.Signed(), reader.Signed());
                while (reader is { Remaining: > 0, Failed: false })
                {
                    reader.NextDelivery(default);
                }

                break;
            case EffectKind.Acknowledge:
                while (reader is { Remaining: > 0, Failed: false })
                {
                    reader.NextId(default);
                }

                break;
        }

        return Includes(kind) && reader.Ended;
    }

    /// <summary>Whether a valid effect would leave the entries in order.</summary>
    public static bool KeepsOrder(StreamValue stream, EffectKind kind, ReadOnlySpan<byte> arguments)
    {
        var reader = new ByteReader(arguments);
        return kind == EffectKind.AddEntry
            ? reader.Id() > stream.LastId
            : kind != EffectKind.SetStreamIds || !stream.HasEntryAbove(reader.Id());
    }

    /// <summary>Applies a valid effect. Does nothing if its entry, group or consumer is missing.</summary>
    /// <returns>For <see cref="EffectKind.Acknowledge"/>, how many entries were pending.</returns>
    public static long Apply(StreamValue stream, EffectKind kind, ReadOnlySpan<byte> arguments)
    {
        var reader = new ByteReader(arguments);
        var group = kind >= EffectKind.SetGroup ? reader.Name() : default;
        switch (kind)
        {
            case EffectKind.AddEntry:
                var (id, startsBlock) = (reader.Id(), reader.Bool());
                stream.Append(id, reader.Rest, startsBlock);
                break;
            case EffectKind.RemoveEntry when reader.Id() is var removed && stream.Contains(removed):
                stream.Remove(removed);
                break;
            case EffectKind.TrimStream:
                stream.RemoveFirst(Math.Min(reader.Signed(), stream.Length));
                break;
            case EffectKind.SetStreamIds:
                stream.SetIds(reader.Id(), reader.Signed(), reader.Id());
                break;
            case EffectKind.SetGroup:
                stream.SetGroup(group, reader.Id(), reader.Signed());
                break;
            case EffectKind.RemoveGroup:
                stream.RemoveGroup(group);
                break;
            case > EffectKind.RemoveGroup when stream.Group(group) is not null:
                return stream.ChangeGroup<GroupEffect, long>(group, new(stream, kind, reader), ApplyToGroup);
        }

        return 0;
    }

    private static long ApplyToGroup(ref StreamGroup group, GroupEffect effect)
    {
        var reader = effect.Arguments;
        var acknowledged = 0;
        switch (effect.Kind)
        {
            case EffectKind.SetConsumer:
                ref var consumer = ref group.EditConsumer(reader.Name());
                (consumer.SeenMs, consumer.ActiveMs) = (reader.Signed(), reader.Signed());
                for (Delivery delivery = default; reader.Remaining > 0;)
                {
                    group.Assign(ref consumer, delivery = reader.NextDelivery(delivery));
                }

                break;
            case EffectKind.RemoveConsumer when reader.Name() is var name && group.Consumer(name) is not null:
                group.RemoveConsumer(name);
                break;
            case EffectKind.Deliver:
                Deliver(effect.Stream, ref group, reader);
                break;
            case EffectKind.Acknowledge:
                for (StreamId id = default; reader.Remaining > 0;)
                {
                    acknowledged += group.Acknowledge(id = reader.NextId(id)) ? 1 : 0;
                }

                break;
        }

        return acknowledged;
    }

    private static void Deliver(StreamValue stream, ref StreamGroup group, ByteReader reader)
    {
        var first = group.LastId.Next;
        (group.LastId, group.EntriesRead) = (reader.Id(), reader.Signed());
        ref var consumer = ref group.EditConsumer(reader.Name());
        var nowMs = consumer.SeenMs = reader.Signed();
        if (reader.Bool() || first is null)
        {
            return;
        }

        consumer.ActiveMs = nowMs;
        foreach (var entry in stream.Range(first.Value, group.LastId))
        {
            group.Assign(ref consumer, new Delivery(entry.Id, nowMs, 1));
        }
    }

    private readonly ref struct GroupEffect(StreamValue stream, EffectKind kind, ByteReader arguments)
    {
        public StreamValue Stream => stream;

        public EffectKind Kind => kind;

        public ByteReader Arguments { get; } = arguments;
    }
}
