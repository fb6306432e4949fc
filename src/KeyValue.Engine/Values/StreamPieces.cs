using Trefoil.KeyValue.Engine.Effects;
using Trefoil.KeyValue.Engine.Streams;
using Trefoil.Primitives;
using Trefoil.Wire.Rdb;
using Piece = (Trefoil.KeyValue.Engine.Effects.EffectKind Kind, System.ReadOnlyMemory<byte> Arguments);

namespace Trefoil.KeyValue.Engine.Values;

/// <summary>Splits a stream into the small effects that rebuild it. Equal streams give equal pieces.</summary>
/// <remarks>The stream must not change meanwhile. A piece is valid until the next is read.</remarks>
internal static class StreamPieces
{
    private const int PendingPerPiece = 256;

    public static IEnumerable<Piece> Of(StreamValue stream) => Entries(stream).Concat(WithoutEntries(stream));

    public static IEnumerable<Piece> WithoutEntries(StreamValue stream)
    {
        var writer = new ByteWriter();
        writer.StreamIds(stream.LastId, stream.EntriesAdded, stream.MaxDeletedId);
        yield return Take(EffectKind.SetStreamIds, writer);
        foreach (var group in stream.Groups)
        {
            writer.Group(group.Name, group.LastId, group.EntriesRead);
            yield return Take(EffectKind.SetGroup, writer);
            foreach (var consumer in group.Consumers)
            {
                var pending = group.Pending(consumer, StreamId.Min);
                for (var done = 0L; done == 0 || done < consumer.PendingCount; done += PendingPerPiece)
                {
                    writer.Consumer(group.Name, consumer.Name, consumer.SeenMs, consumer.ActiveMs);
                    Delivery previous = default;
                    for (var i = 0; i < PendingPerPiece && pending.MoveNext(); i++)
                    {
                        writer.NextDelivery(pending.Current.Delivery, ref previous);
                    }

                    yield return Take(EffectKind.SetConsumer, writer);
                }
            }
        }
    }

    private static IEnumerable<Piece> Entries(StreamValue stream)
    {
        var writer = new ByteWriter();
        foreach (var block in stream.Blocks)
        {
            for (var offset = block.Start; offset < block.End;)
            {
                var startsBlock = offset == block.Start;
                var entry = block.Read(ref offset);
                writer.EntryHead(entry.Id, startsBlock);
                writer.Bytes(entry.Fields.Names);
                writer.Raw(entry.Fields.Values);
                yield return Take(EffectKind.AddEntry, writer);
            }
        }
    }

    private static Piece Take(EffectKind kind, ByteWriter writer)
    {
        var arguments = writer.WrittenMemory;
        writer.Clear();
        return (kind, arguments);
    }
}
