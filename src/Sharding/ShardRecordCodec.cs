using Trefoil.Primitives;

namespace Trefoil.Sharding;

/// <summary>The bytes of shards and replica sets, in topologies and in commands.</summary>
internal static class ShardRecordCodec
{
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
        writer.Byte((byte)shard.Mode);
    }

    public static List<ShardRecord> ReadAll(ref ByteReader reader)
    {
        var shards = new List<ShardRecord>();
        for (var left = reader.Count(Topology.MaxNodes); left > 0 && !reader.Failed; left--)
        {
            var (id, primary, epoch, isElecting) = (reader.Node(), reader.Node(), reader.Varint(), reader.Bool());
            shards.Add(new ShardRecord
            {
                Id = id,
                Primary = primary,
                Epoch = epoch,
                IsElecting = isElecting,
                Candidate = isElecting ? reader.Node() : NodeId.None,
                IsForced = isElecting && reader.Bool(),
                ConfigVersion = reader.Varint(),
                ReplicaSet = ReadReplicaSet(ref reader),
                Mode = ReadMode(ref reader),
            });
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

    public static ReplicationMode ReadMode(ref ByteReader reader)
    {
        var mode = (ReplicationMode)reader.Byte();
        if (mode > ReplicationMode.Synchronous)
        {
            reader.Fail();
        }

        return mode;
    }
}
