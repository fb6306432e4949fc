using System.Diagnostics.CodeAnalysis;
using Trefoil.Primitives;

namespace Trefoil.Sharding.Ranges;

/// <summary>The bytes of ranges: in a topology, in commands, and in answers that carry a newer descriptor.</summary>
internal static class RangeCodec
{
    /// <summary>Appends one descriptor.</summary>
    public static void Write(ByteWriter writer, RangeDescriptor range)
    {
        writer.Varint((ulong)range.Shard);
        WriteStart(writer, range);
        writer.Bytes(range.End.Span);
    }

    /// <summary>Reads what <see cref="Write(ByteWriter, RangeDescriptor)"/> wrote; false, and the reader failed, for anything else.</summary>
    public static bool TryRead(ref ByteReader reader, [NotNullWhen(true)] out RangeDescriptor? range)
    {
        var shard = reader.Count(MetaRange.MaxShards - 1);
        range = ReadStart(ref reader, shard) with { End = ReadBound(ref reader) };
        if (!range.End.IsEmpty && range.Start.Span.SequenceCompareTo(range.End.Span) >= 0)
        {
            reader.Fail();
        }

        range = reader.Failed ? null : range;
        return range is not null;
    }

    /// <summary>Whether a topology says anything about assertions: one that does not has the bytes it had before there were any.</summary>
    internal static bool IsNeeded(Topology topology) => topology.NextRangeId > 1 || Array.Exists(topology.Members, node => node.KeepsAssertions);

    /// <summary>Appends what a topology says about assertions.</summary>
    internal static void WritePart(ByteWriter writer, Topology topology)
    {
        foreach (var node in topology.Members)
        {
            writer.Bool(node.KeepsAssertions);
        }

        writer.Varint(topology.NextRangeId);
        Write(writer, topology.Ranges);
    }

    internal static Topology ReadPart(ref ByteReader reader, Topology topology, bool isNeeded)
    {
        var members = new NodeRecord[topology.Members.Length];
        for (var i = 0; i < members.Length; i++)
        {
            members[i] = topology.Members[i] with { KeepsAssertions = reader.Bool() };
        }

        var read = topology with { Members = members, NextRangeId = reader.Varint(), Ranges = ReadMap(ref reader) };
        if (isNeeded && !IsNeeded(read))
        {
            reader.Fail(); // Equal topologies have equal bytes.
        }

        return read;
    }

    /// <summary>Appends a whole map; where one range ends the next begins, so ends are not written.</summary>
    internal static void Write(ByteWriter writer, MetaRange map)
    {
        writer.Varint((ulong)map.ShardCount);
        for (var shard = 0; shard < map.ShardCount; shard++)
        {
            var ranges = map.Of(shard);
            writer.Varint((ulong)ranges.Count);
            foreach (var range in ranges)
            {
                WriteStart(writer, range);
            }
        }
    }

    internal static MetaRange ReadMap(ref ByteReader reader)
    {
        var shards = new List<RangeDescriptor[]>();
        var (shardCount, left) = (reader.Count(MetaRange.MaxShards), MetaRange.MaxRanges);
        for (var shard = 0; shard < shardCount && !reader.Failed; shard++)
        {
            var ranges = new RangeDescriptor[reader.Count(left)];
            for (var i = 0; i < ranges.Length && !reader.Failed; i++)
            {
                ranges[i] = ReadStart(ref reader, shard);
                if (i > 0)
                {
                    ranges[i - 1] = ranges[i - 1] with { End = ranges[i].Start };
                }
            }

            left -= ranges.Length;
            shards.Add(ranges);
        }

        return reader.Failed ? MetaRange.None : new MetaRange([.. shards]);
    }

    internal static void WriteNodes(ByteWriter writer, IReadOnlyList<NodeId> nodes)
    {
        writer.Varint((ulong)nodes.Count);
        foreach (var node in nodes)
        {
            writer.Node(node);
        }
    }

    internal static NodeId[] ReadNodes(ref ByteReader reader)
    {
        var nodes = new NodeId[reader.Count(RangeDescriptor.MaxOwners)];
        for (var i = 0; i < nodes.Length; i++)
        {
            nodes[i] = reader.Node();
        }

        return nodes;
    }

    internal static void WriteShards(ByteWriter writer, IReadOnlyList<IReadOnlyList<NodeId>> owners)
    {
        writer.Varint((ulong)owners.Count);
        foreach (var nodes in owners)
        {
            WriteNodes(writer, nodes);
        }
    }

    internal static NodeId[][] ReadShards(ref ByteReader reader)
    {
        var owners = new NodeId[reader.Count(MetaRange.MaxShards)][];
        for (var i = 0; i < owners.Length; i++)
        {
            owners[i] = ReadNodes(ref reader);
        }

        return owners;
    }

    internal static ReadOnlyMemory<byte> ReadBound(ref ByteReader reader) => reader.Bytes(RangeDescriptor.MaxBoundBytes).ToArray();

    private static void WriteStart(ByteWriter writer, RangeDescriptor range)
    {
        writer.Varint(range.Id);
        writer.Varint(range.Generation);
        writer.Bytes(range.Start.Span);
        writer.Varint((ulong)range.Owners.Count);
        foreach (var owner in range.Owners)
        {
            writer.Node(owner.Node);
            writer.Bool(owner.IsServing);
        }
    }

    private static RangeDescriptor ReadStart(ref ByteReader reader, int shard)
    {
        var (id, generation, start) = (reader.Varint(), reader.Varint(), ReadBound(ref reader));
        var owners = new RangeOwner[reader.Count(RangeDescriptor.MaxOwners)];
        for (var i = 0; i < owners.Length; i++)
        {
            owners[i] = new RangeOwner(reader.Node(), reader.Bool());
        }

        return new RangeDescriptor(id, shard, start, default, generation, owners);
    }
}
