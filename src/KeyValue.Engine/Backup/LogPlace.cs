using Trefoil.Primitives;
using Trefoil.Replication;

namespace Trefoil.KeyValue.Engine.Backup;

/// <summary>Where reading a log resumes. The numbers are stored in archives.</summary>
internal enum LogStart : byte
{
    /// <summary>At its end.</summary>
    Now = 0,

    /// <summary>At the first epoch after <see cref="LogPlace.Version"/>: the shard is new.</summary>
    Beginning = 1,

    /// <summary>After <see cref="LogPlace.Lsn"/>.</summary>
    After = 2,
}

/// <summary>The archive's position in one shard's log. Fields are stored in order, numbers as varints.</summary>
/// <param name="Shard">The shard that owns the log.</param>
/// <param name="Start">Where to resume.</param>
/// <param name="Epoch">The last record's epoch. A log with the same epoch there has the same records up to it.</param>
/// <param name="Lsn">The last record.</param>
/// <param name="Version">The topology version up to which the archive has the shard's slot changes.</param>
/// <param name="ThroughMs">The archive has every acknowledged change of the shard up to this Unix time.</param>
/// <param name="Run">The start time of the process that replied, since a static node has no epochs.</param>
/// <param name="HasSlots">The shard may have had slots, or keys of a migration.</param>
internal sealed record LogPlace(
    NodeId Shard, LogStart Start, EpochStart Epoch = default, ulong Lsn = 0, ulong Version = 0, long ThroughMs = 0,
    long Run = 0, bool HasSlots = false)
{
    public static LogPlace Read(ref ByteReader reader)
    {
        var place = new LogPlace(
            reader.Node(), (LogStart)reader.Byte(), new(reader.Cluster(), reader.Varint(), reader.Varint()),
            reader.Varint(), reader.Varint(), (long)reader.Varint(), (long)reader.Varint(), reader.Bool());
        if (place.Start > LogStart.After)
        {
            reader.Fail();
        }

        return place;
    }

    public void Write(ByteWriter writer)
    {
        writer.Node(Shard);
        writer.Byte((byte)Start);
        writer.Cluster(Epoch.Cluster);
        foreach (var number in (ReadOnlySpan<ulong>)
            [Epoch.Epoch, Epoch.FirstLsn, Lsn, Version, (ulong)ThroughMs, (ulong)Run])
        {
            writer.Varint(number);
        }

        writer.Bool(HasSlots);
    }
}
