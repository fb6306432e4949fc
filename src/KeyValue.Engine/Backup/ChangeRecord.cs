using Trefoil.Primitives;

namespace Trefoil.KeyValue.Backup;

/// <summary>The entries of a <see cref="ChangeRecord"/>. The numbers are stored in archives.</summary>
internal enum ChangeEntry : byte
{
    /// <summary>The next record of the log, with its length.</summary>
    Record = 0,

    /// <summary>The Unix time of the entries that follow, as its distance from the time before (at first 0).</summary>
    Time = 1,

    /// <summary>
    /// The shard's slots from here on: topology version, then with their length the owned and the imported slots,
    /// each as a count of ranges and their first and last slots.
    /// </summary>
    Slots = 2,

    /// <summary>What the shard held between two Unix times is not known: from, to.</summary>
    Unknown = 3,
}

/// <summary>Writes a stretch of one shard's log as it is archived.</summary>
/// <remarks>
/// Stored as: version (1), shard (16 bytes), the epoch and LSN of the record before, and entries, each a
/// <see cref="ChangeEntry"/> and its arguments. Numbers are varints.
/// </remarks>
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
