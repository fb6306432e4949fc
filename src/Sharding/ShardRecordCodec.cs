using Trefoil.Primitives;

namespace Trefoil.Sharding;

/// <summary>The bytes of shards and replica sets, in topologies and in commands.</summary>
internal static class ShardRecordCodec
{
    /// <summary>Set in a shard's byte of the mode for <see cref="ShardRecord.IsShrunk"/>.</summary>
    private const byte ShrunkBit = 0x40;

    public static void Write(ByteWriter writer, ShardRecord shard)
    {
        writer.Node(shard.Id);
        writer.Node(shard.Primary);
        writer.Varint(shard.Epoch);
        writer.Bool(shard.IsElecting);
        if (shard.IsElecting)
        {
            writer.Node(shard.Candidate);
            writer.Bool(shard.IsForced);
        }

        writer.Varint(shard.ConfigVersion);
        WriteReplicaSet(writer, shard.ReplicaSet);
        writer.Byte((byte)((byte)shard.Mode | (shard.IsShrunk ? ShrunkBit : 0)));
    }

    public static List<ShardRecord> ReadAll(ref ByteReader reader)
    {
        var shards = new List<ShardRecord>();
        for (var left = reader.Count(Topology.MaxNodes); left > 0 && !reader.Failed; left--)
        {
            var (id, primary, epoch, isElecting) = (reader.Node(), reader.Node(), reader.Varint(), reader.Bool());
            var shard = new ShardRecord
            {
                Id = id,
                Primary = primary,
                Epoch = epoch,
                IsElecting = isElecting,
                Candidate = isElecting ? reader.Node() : NodeId.None,
                IsForced = isElecting && reader.Bool(),
                ConfigVersion = reader.Varint(),
                ReplicaSet = ReadReplicaSet(ref reader),
            };
            var mode = reader.Byte();
            shards.Add(shard with { Mode = ModeOf(mode & ~ShrunkBit, ref reader), IsShrunk = (mode & ShrunkBit) != 0 });
        }

        return shards;
    }

    public static void WriteReplicaSet(ByteWriter writer, IReadOnlyList<NodeId> set)
    {
        writer.Varint((ulong)set.Count);
        foreach (var member in set)
        {
            writer.Node(member);
        }
    }

    public static NodeId[] ReadReplicaSet(ref ByteReader reader, int limit = ShardRecord.MaxMembers)
    {
        var set = new List<NodeId>();
        for (var left = reader.Count(limit); left > 0 && !reader.Failed; left--)
        {
            set.Add(reader.Node());
        }

        return [.. set];
    }

    public static ReplicationMode ReadMode(ref ByteReader reader) => ModeOf(reader.Byte(), ref reader);

    private static ReplicationMode ModeOf(int stored, ref ByteReader reader)
    {
        var mode = (ReplicationMode)stored;
        if (mode > ReplicationMode.Synchronous)
        {
            reader.Fail();
        }

        return mode;
    }
}
