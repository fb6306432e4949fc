using Trefoil.KeyValue.Engine.Effects;
using Trefoil.Primitives;

namespace Trefoil.KeyValue.Engine.Backup;

/// <summary>The position in a shard's log at which each of a range of slots was copied.</summary>
/// <remarks>Backup format: shard (16 bytes), epoch, topology version, role (1), first slot, slot count, then runs of
/// slots with the same position, each a delta from the previous position and a length. Numbers are varints.
/// <paramref name="Epoch"/> is that of the log's end, and <paramref name="Version"/> is the topology in which the shard
/// had this role for all the slots. <paramref name="Positions"/> never decrease; each is the LSN up to which that
/// slot's copy has all records.</remarks>
internal sealed record SlotSection(
    NodeId Shard, ulong Epoch, ulong Version, SlotRole Role, int First, IReadOnlyList<ulong> Positions)
{
    public int Last => First + Positions.Count - 1;

    public static SlotSection Read(ref ByteReader reader)
    {
        var (shard, epoch, version, role) = (reader.Node(), reader.Varint(), reader.Varint(), (SlotRole)reader.Byte());
        var (first, count) = (reader.Varint(), reader.Varint());
        if (role > SlotRole.Importer || first >= Tables.Count || count == 0 || count > Tables.Count - first)
        {
            reader.Fail();
            (first, count) = (0, 0);
        }

        var positions = new ulong[count];
        for (var (at, position) = (0, 0UL); at < positions.Length && !reader.Failed;)
        {
            position += reader.Varint();
            var run = reader.Varint();
            if (run == 0 || run > (ulong)(positions.Length - at))
            {
                reader.Fail();
                break;
            }

            positions.AsSpan(at, (int)run).Fill(position);
            at += (int)run;
        }

        return new SlotSection(shard, epoch, version, role, (int)first, positions);
    }

    public void Write(ByteWriter writer)
    {
        writer.Node(Shard);
        writer.Varint(Epoch);
        writer.Varint(Version);
        writer.Byte((byte)Role);
        writer.Varint((ulong)First);
        writer.Varint((ulong)Positions.Count);
        var before = 0UL;
        foreach (var (position, run) in Positions.CountBy(position => position).OrderBy(run => run.Key))
        {
            writer.Varint(position - before);
            writer.Varint((ulong)run);
            before = position;
        }
    }
}
