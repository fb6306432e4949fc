using Trefoil.KeyValue.Engine.Backup;
using Trefoil.KeyValue.Engine.Effects;
using Trefoil.Primitives;
using Trefoil.Sharding;

namespace Trefoil.Backup.Keys;

/// <summary>The state of a <see cref="ShardMerge"/> between two segments. The standby stores it for the next
/// follower.</summary>
/// <remarks>Format: version (1), the merged log's LSN, the first segment to read again, the last segment, the merged
/// time, the shards, and the owners. A shard is its id, position, number of queued entries, roles, and the frames of its
/// unshown keys. Roles and owners are runs of slots: a length, a role or a shard's place from 1, and a topology version.
/// Numbers are varints.</remarks>
internal static class MergeCheckpoint
{
    private const byte Version = 1;

    /// <summary>Enough for stray keys, which stay for ever. Those of a migration soon leave.</summary>
    private const long MaxUnshownBytes = 1 << 20;

    /// <summary>Null while the merge has more state than a checkpoint holds.</summary>
    public static byte[]? TryWrite(ShardMerge merge)
    {
        var shards = merge.Shards.ToList();
        var isBusy = merge.IsResuming || merge.Slots.HasWaiting || shards.Exists(shard => shard.NeedsBackup);
        if (isBusy || shards.Sum(UnshownBytesOf) > MaxUnshownBytes)
        {
            return null;
        }

        var writer = new ByteWriter();
        writer.Byte(Version);
        writer.Varint(merge.Log.Lsn);
        writer.Varint((ulong)merge.QueuedFrom);
        writer.Varint((ulong)merge.NextSegment - 1);
        writer.Varint((ulong)merge.Slots.MergedMs);
        writer.Varint((ulong)shards.Count);
        shards.ForEach(shard => Write(shard, writer));
        WriteRuns([.. merge.Slots.Owners.Select(owner => (shards.IndexOf(owner.Shard!) + 1, owner.Version))], writer);
        return writer.ToArray();
    }

    public static ShardMerge Read(ReadOnlySpan<byte> bytes)
    {
        var reader = new ByteReader(bytes);
        Require(reader.Byte() == Version);
        var merge = new ShardMerge(lsn: reader.Varint(), nextSegment: (long)reader.Varint());
        var (segment, mergedMs) = ((long)reader.Varint(), (long)reader.Varint());
        List<FollowedShard?> places = [null];
        Dictionary<NodeId, int> queued = [];
        for (var count = reader.Count(Topology.MaxNodes); count > 0; count--)
        {
            var shard = merge.ShardOf(reader.Node());
            places.Add(shard);
            queued[shard.Id] = Read(shard, ref reader);
        }

        foreach (var (slot, (place, version)) in ReadRuns(ref reader, places.Count).Index())
        {
            (merge.Slots.Owners[slot], merge.Slots.Shown[slot]) = ((places[place], version), places[place]);
        }

        Require(reader.Ended);
        merge.Slots.MergedMs = mergedMs;
        merge.Libraries.Assume(merge.Slots.OwningShards);
        merge.Requeue(segment, queued);
        return merge;
    }

    private static long UnshownBytesOf(FollowedShard shard) =>
        Enumerable.Range(0, HashSlot.Count).Where(slot => shard.Unshown.CountIn(slot) > 0)
            .Sum(slot => shard.Unshown.Table(slot).Bytes);

    private static void Write(FollowedShard shard, ByteWriter writer)
    {
        writer.Node(shard.Id);
        writer.Bool(shard.Position is not null);
        writer.Varint(shard.Position?.Epoch ?? 0);
        writer.Varint(shard.Position?.Lsn ?? 0);
        writer.Varint((ulong)shard.Queue.Count);
        WriteRuns([.. shard.Slots.Select(slot => ((int)slot.Role, slot.Version))], writer);
        var frames = new ByteWriter();
        for (var table = 0; table <= Tables.Catalog; table++)
        {
            shard.Write(table, frames);
        }

        writer.Bytes(frames.Written);
    }

    /// <summary>Returns the number of queued entries.</summary>
    private static int Read(FollowedShard shard, ref ByteReader reader)
    {
        var (hasPosition, position) = (reader.Bool(), new LogPosition(reader.Varint(), reader.Varint()));
        if (hasPosition)
        {
            shard.Reach(position);
        }

        var queued = (int)reader.Varint();
        foreach (var (slot, (role, version)) in ReadRuns(ref reader, (int)SlotRole.Importer + 1).Index())
        {
            shard.Slots[slot] = ((SlotRole)role, version);
        }

        for (var frames = new ByteReader(reader.Bytes(int.MaxValue)); frames.Remaining > 0;)
        {
            Require(shard.TryApply(frames.Raw((int)frames.UInt32())));
        }

        return queued;
    }

    private static void WriteRuns((int Value, ulong Version)[] slots, ByteWriter writer)
    {
        for (var rest = slots.AsSpan(); !rest.IsEmpty;)
        {
            var length = rest.IndexOfAnyExcept(rest[0]) is > 0 and var other ? other : rest.Length;
            writer.Varint((ulong)length);
            writer.Varint((ulong)rest[0].Value);
            writer.Varint(rest[0].Version);
            rest = rest[length..];
        }
    }

    private static (int Value, ulong Version)[] ReadRuns(ref ByteReader reader, int values)
    {
        var slots = new (int, ulong)[HashSlot.Count];
        for (var rest = slots.AsSpan(); !rest.IsEmpty;)
        {
            var (length, value, version) = (reader.Varint(), reader.Varint(), reader.Varint());
            Require(length > 0 && length <= (ulong)rest.Length && value < (ulong)values);
            rest[..(int)length].Fill(((int)value, version));
            rest = rest[(int)length..];
        }

        return slots;
    }

    private static void Require(bool isWellFormed)
    {
        if (!isWellFormed)
        {
            throw new BackupFailure(
                "The standby has its follower's state in a form that this program cannot read. Use a newer trefoil.");
        }
    }
}
