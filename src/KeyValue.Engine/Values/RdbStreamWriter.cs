using Trefoil.KeyValue.Engine.Streams;
using Trefoil.Primitives;
using Trefoil.Wire.Rdb;

namespace Trefoil.KeyValue.Engine.Values;

/// <summary>Writes the body of a stream in the form <see cref="RdbStream.Type"/>. Each block becomes a node.</summary>
internal static class RdbStreamWriter
{
    public static void Write(RdbWriter writer, StreamValue stream)
    {
        using var steps = Steps(writer, stream);
        while (steps.MoveNext())
        {
        }
    }

    /// <summary>Each step writes a node, consumer or pending entry. The stream must not change meanwhile.</summary>
    public static IEnumerator<RdbWriter> Steps(RdbWriter writer, StreamValue stream)
    {
        using var listpack = new ListpackWriter();
        writer.Count((ulong)stream.BlockCount);
        foreach (var block in stream.Blocks)
        {
            writer.Count(16);
            RdbStream.WriteRawId(writer, WriteNode(listpack, block));
            listpack.MoveTo(writer);
            yield return writer;
        }

        writer.Count((ulong)stream.Length);
        WriteId(writer, stream.LastId);
        WriteId(writer, stream.FirstId);
        WriteId(writer, stream.MaxDeletedId);
        writer.Count((ulong)stream.EntriesAdded);
        writer.Count((ulong)stream.GroupCount);
        yield return writer;
        foreach (var group in stream.Groups)
        {
            foreach (var step in GroupSteps(writer, group))
            {
                yield return step;
            }
        }
    }

    private static IEnumerable<RdbWriter> GroupSteps(RdbWriter writer, StreamGroup group)
    {
        writer.String(group.Name);
        WriteId(writer, group.LastId);
        writer.Count((ulong)group.EntriesRead);
        writer.Count((ulong)group.PendingCount);
        foreach (var pending in group.Pending(StreamId.Min))
        {
            RdbStream.WriteRawId(writer, pending.Id);
            writer.UInt64((ulong)pending.DeliveredMs);
            writer.Count((ulong)pending.Deliveries);
            yield return writer;
        }

        writer.Count((ulong)group.ConsumerCount);
        yield return writer;
        foreach (var consumer in group.Consumers)
        {
            writer.String(consumer.Name);
            writer.UInt64((ulong)consumer.SeenMs);
            writer.UInt64((ulong)consumer.ActiveMs);
            writer.Count((ulong)consumer.PendingCount);
            yield return writer;
            foreach (var id in consumer.PendingIds)
            {
                RdbStream.WriteRawId(writer, id.Key);
                yield return writer;
            }
        }
    }

    /// <summary>Returns the node's ID, which is the ID of its first remaining entry.</summary>
    private static StreamId WriteNode(ListpackWriter listpack, StreamBlock block)
    {
        var offset = block.Start;
        var first = block.Read(ref offset);
        var nameCount = PackedFields.CountOf(block.Names);
        listpack.Number(block.Count);
        listpack.Number(0);
        listpack.Number(nameCount);
        for (var names = new ByteReader(block.Names); names.Remaining > 0;)
        {
            WriteElement(listpack, ref names);
        }

        listpack.Number(0);
        for (offset = block.Start; offset < block.End;)
        {
            var entry = block.Read(ref offset);
            var hasNames = !entry.Fields.Names.SequenceEqual(block.Names);
            var count = hasNames ? entry.FieldCount : nameCount;
            listpack.Number(hasNames ? 0 : RdbStreamNode.SameNamesFlag);
            listpack.Number((long)(entry.Id.Ms - first.Id.Ms));
            listpack.Number((long)(entry.Id.Seq - first.Id.Seq));
            WriteFields(listpack, entry.Fields, count, hasNames);
        }

        return first.Id;
    }

    private static void WriteFields(ListpackWriter listpack, PackedFields fields, int count, bool hasNames)
    {
        if (hasNames)
        {
            listpack.Number(count);
        }

        var names = new ByteReader(fields.Names);
        for (var values = new ByteReader(fields.Values); values.Remaining > 0;)
        {
            if (hasNames)
            {
                WriteElement(listpack, ref names);
            }

            WriteElement(listpack, ref values);
        }

        listpack.Number(hasNames ? (2L * count) + 4 : count + 3);
    }

    private static void WriteElement(ListpackWriter listpack, ref ByteReader elements)
    {
        var element = Element.Read(ref elements);
        if (element.IsInteger)
        {
            listpack.Number(element.Integer);
        }
        else
        {
            listpack.Text(element.Text);
        }
    }

    private static void WriteId(RdbWriter writer, StreamId id)
    {
        writer.Count(id.Ms);
        writer.Count(id.Seq);
    }
}
