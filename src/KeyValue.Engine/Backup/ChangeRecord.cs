using Trefoil.Primitives;

namespace Trefoil.KeyValue.Engine.Backup;

/// <summary>The entries of a <see cref="ChangeRecord"/>. The numbers are stored in archives.</summary>
internal enum ChangeEntry : byte
{
    /// <summary>The next record of the log, with its length.</summary>
    Record = 0,

    /// <summary>The Unix time of the following entries, as a delta from the previous time (initially 0).</summary>
    Time = 1,

    /// <summary>The shard's slots from here on: topology version, then, length-prefixed, the owned and the imported
    /// slots. Each set is a count of ranges followed by their first and last slots.</summary>
    Slots = 2,

    /// <summary>The shard's contents between two Unix times are unknown: from, to.</summary>
    Unknown = 3,
}

/// <summary>Writes a section of one shard's log in the archive format.</summary>
/// <remarks>Format: version (1), shard (16 bytes), the epoch and LSN of the preceding record, and entries, each a
/// <see cref="ChangeEntry"/> and its arguments. Numbers are varints.</remarks>
internal sealed class ChangeRecord
{
    public const byte Version = 1;

    private readonly ByteWriter _bytes = new();
    private long _timeMs;

    public ChangeRecord(LogPlace after)
    {
        _bytes.Byte(Version);
        _bytes.Node(after.Shard);
        _bytes.Varint(after.Epoch.Epoch);
        _bytes.Varint(after.Lsn);
    }

    public bool IsEmpty { get; private set; } = true;

    public ReadOnlyMemory<byte> Written => _bytes.WrittenMemory;

    public void Record(long timeMs, ReadOnlySpan<byte> record)
    {
        Begin(ChangeEntry.Record, timeMs);
        _bytes.Bytes(record);
    }

    public void Slots(long timeMs, ulong version, ReadOnlySpan<byte> slots)
    {
        Begin(ChangeEntry.Slots, timeMs);
        _bytes.Varint(version);
        _bytes.Bytes(slots);
    }

    public void Unknown(long fromMs, long toMs)
    {
        Begin(ChangeEntry.Unknown, 0);
        _bytes.Varint((ulong)fromMs);
        _bytes.Varint((ulong)toMs);
    }

    private void Begin(ChangeEntry entry, long timeMs)
    {
        if (timeMs > _timeMs)
        {
            _bytes.Byte((byte)ChangeEntry.Time);
            _bytes.Varint((ulong)(timeMs - _timeMs));
            _timeMs = timeMs;
        }

        _bytes.Byte((byte)entry);
        IsEmpty = false;
    }
}
