using Trefoil.Primitives;

namespace Trefoil.Backup.Keys;

/// <summary>A slot that stands still in the standby, and the one record that will bring it up to date.</summary>
/// <param name="slot">The slot.</param>
/// <param name="sinceMs">The standby has its changes up to this Unix time.</param>
internal sealed class WaitingSlot(int slot, long sinceMs)
{
    private const int MaxBytes = 1 << 30;

    private readonly ByteWriter _record = new(16);

    public long SinceMs => sinceMs;

    public ReadOnlySpan<byte> Record => _record.Written;

    /// <summary>The archive lacks records of the shard that the standby shows the slot from.</summary>
    public bool HasHole { get; set; }

    /// <summary>Appends the effects of a record of this slot.</summary>
    public void Add(ReadOnlySpan<byte> record)
    {
        if ((long)_record.Length + record.Length > MaxBytes)
        {
            throw new BackupFailure(
                $"Slot {slot} has moved with more than 1 GiB of keys or of changes, which a standby cannot apply at "
                + "once. Promote the standby, or take a backup and start again with an empty one.");
        }

        _record.Raw(_record.Length == 0 ? record : record[sizeof(ushort)..]);
    }

    /// <summary>Makes the record replace the slot's keys with those of a shard.</summary>
    public void Replace(FollowedShard owner)
    {
        var frames = new ByteWriter();
        owner.Write(slot, frames);
        _record.Clear();
        Add(MergedLog.Clearing(slot));
        for (var records = new ByteReader(frames.Written); records.Remaining > 0;)
        {
            Add(records.Raw((int)records.UInt32()));
        }
    }
}
