using Trefoil.KeyValue.Engine.Backup;
using Trefoil.KeyValue.Engine.Effects;
using Trefoil.Primitives;

namespace Trefoil.Backup.Keys;

/// <summary>The log that a <see cref="ShardMerge"/> writes. To a standby it is that of a standalone source.</summary>
/// <param name="lsn">The record before the first.</param>
internal sealed class MergedLog(ulong lsn)
{
    private const int ChangeBytes = 1 << 20;

    private readonly ByteWriter _spanning = new();
    private List<ChangeRecord> _changes = [];

    /// <summary>Stands for the shard of this log. Its epoch is always 0.</summary>
    public static NodeId Shard { get; } = new(ulong.MaxValue, ulong.MaxValue);

    public ulong Lsn { get; private set; } = lsn;

    /// <summary>The record that empties a slot.</summary>
    public static byte[] Clearing(int slot)
    {
        var record = EffectWriter.Rent();
        record.Begin(slot, EffectKind.ClearSlot, default);
        var bytes = record.Written.ToArray();
        record.Return();
        return bytes;
    }

    public void Add(ReadOnlySpan<byte> record)
    {
        if (_changes is [] || _changes[^1].Written.Length >= ChangeBytes)
        {
            _changes.Add(new(new LogPlace(Shard, LogStart.After, Lsn: Lsn)));
        }

        _changes[^1].Record(timeMs: 0, record);
        Lsn++;
    }

    /// <summary>Adds one table's part to a record that <see cref="EndParts"/> ends.</summary>
    public void AddPart(ReadOnlySpan<byte> part)
    {
        if (_spanning.Length == 0)
        {
            _spanning.UInt16(RecordParts.Spanning);
        }

        _spanning.Bytes(part);
    }

    public void EndParts()
    {
        if (_spanning.Length > 0)
        {
            Add(_spanning.Written);
            _spanning.Clear();
        }
    }

    /// <summary>The change records since the last call.</summary>
    public List<ReadOnlyMemory<byte>> Take()
    {
        (var changes, _changes) = (_changes, []);
        return changes.ConvertAll(change => change.Written);
    }
}
