using Trefoil.Backup.Models;
using Trefoil.KeyValue.Engine.Backup;
using Trefoil.KeyValue.Engine.Effects;
using Trefoil.Primitives;

namespace Trefoil.Backup.Keys;

/// <summary>What a restore knows of one shard and one slot.</summary>
internal struct ShardSlot
{
    /// <summary>The backup's copy; null if it has none, and the slot starts empty.</summary>
    public PartRun? Run { get; set; }

    public SlotRole Role { get; set; }

    /// <summary>The newest topology in which the shard is known to own the slot; 0 if there is none.</summary>
    public ulong OwnedVersion { get; set; }

    /// <summary>Changes before this position were flushed.</summary>
    public long From { get; set; }

    /// <summary>The records that make the slot as it was when the shard lost it, before it deleted the keys.</summary>
    public (long From, long To) AtLoss { get; set; }

    /// <summary>Whether the backup's copy lacks this record of the shard's log.</summary>
    public readonly bool Lacks(int slot, ulong epoch, ulong lsn) => Run?.Section is not { } section
        || epoch > section.Epoch || (epoch == section.Epoch && lsn > section.Positions[slot - section.First]);
}

/// <summary>A <see cref="KeyMove"/> whose value the target's copy lacks.</summary>
/// <param name="Position">Its record.</param>
/// <param name="Order">Its place among all changes, which no other move shares.</param>
/// <param name="From">The source table.</param>
/// <param name="To">The target table.</param>
/// <param name="Since">The source's changes before this place had been flushed.</param>
internal sealed record StoredMove(LogPosition Position, long Order, int From, int To, long Since);

/// <summary>Replays one shard's history from backup to restore point, grouping the needed records by slot.</summary>
internal sealed class ShardHistory(int number)
{
    private bool _isPast;

    /// <summary>The end of the log within the backup itself. The archive repeats those records.</summary>
    private LogPosition _backupEnd;

    public int Number => number;

    /// <inheritdoc cref="IRestoreSource.EndsBeforeActs"/>
    public bool EndsBeforeActs { get; init; }

    /// <summary>The last record that the backup of a standalone cluster has.</summary>
    public LogPosition BackupEnd => Slots.Select(slot => slot.Run?.Section).OfType<SlotSection>()
        .Select(section => new LogPosition(section.Epoch, section.Positions[^1])).Aggregate(_backupEnd, LogPosition.Later);

    public ShardSlot[] Slots { get; } = new ShardSlot[Tables.Count];

    /// <summary>In the order of the log.</summary>
    public List<StoredMove> Moves { get; } = [];

    /// <summary>Whether a value had left its table when that was copied, and had not arrived in the other's copy.</summary>
    public bool HasMissedValue => Moves.Exists(move => !Lacks(move.From, move.Position) && Lacks(move.To, move.Position));

    /// <summary>An interval around the restore point for which the archive lacks the shard's state.</summary>
    public (long FromMs, long ToMs)? Unknown { get; private set; }

    public void Start(PartRun run)
    {
        var section = run.Section!;
        foreach (ref var slot in Slots.AsSpan(section.First, section.Positions.Count))
        {
            if (slot.Run is not { IsServed: true })
            {
                slot = new ShardSlot { Run = run, Role = section.Role };
                slot.OwnedVersion = section.Role == SlotRole.Owner ? section.Version : 0;
            }
        }
    }

    /// <summary>Processes a <see cref="ChangeRecord"/>, and spills its WAL records.
    /// <paramref name="untilMs"/> is the restore point, or null for the backup's own log, which is applied in full.
    /// <paramref name="order"/> counts the WAL records and moves of all shards.</summary>
    public void Follow(ChangeReader reader, long? untilMs, SlotSpill? spill, ref long order)
    {
        while (reader.Next())
        {
            _isPast |= reader.TimeMs > untilMs;
            _isPast |= EndsBeforeActs && reader.TimeMs == untilMs && reader.Kind == ChangeEntry.Record
                && KeyActs.Clears(reader.Bytes);
            switch (reader.Kind)
            {
                case ChangeEntry.Record when !_isPast:
                    Take(reader.Bytes, reader.Epoch, reader.Lsn, spill, ref order);
                    break;
                case ChangeEntry.Slots when !_isPast:
                    Change(reader.Version, RolesIn(reader.Bytes), order);
                    break;
                case ChangeEntry.Unknown when reader.Unknown.FromMs < untilMs && untilMs < reader.Unknown.ToMs:
                    Unknown = reader.Unknown;
                    break;
            }
        }

        KeyMessages.RequireStored(!reader.Failed);
        _backupEnd = untilMs is null ? new LogPosition(reader.Epoch, reader.Lsn) : _backupEnd;
    }

    /// <summary>Decodes the slots of <see cref="ChangeEntry.Slots"/>.</summary>
    public static SlotRole[] RolesIn(ReadOnlySpan<byte> slots)
    {
        var reader = new ByteReader(slots);
        var roles = new SlotRole[HashSlot.Count];
        foreach (var role in (ReadOnlySpan<SlotRole>)[SlotRole.Owner, SlotRole.Importer])
        {
            for (var ranges = reader.Count(HashSlot.Count); ranges > 0; ranges--)
            {
                var (first, last) = (reader.Varint(), reader.Varint());
                KeyMessages.RequireStored(first <= last && last < HashSlot.Count);
                roles.AsSpan((int)first, (int)(last - first + 1)).Fill(role);
            }
        }

        KeyMessages.RequireStored(reader.Ended);
        return roles;
    }

    private void Take(ReadOnlySpan<byte> record, ulong epoch, ulong lsn, SlotSpill? spill, ref long order)
    {
        order++;
        if (EpochRecord.TryRead(record, out _, out _) || !_backupEnd.IsBefore(new LogPosition(epoch, lsn)))
        {
            return;
        }

        if (new EffectReader(record).IsClearAll)
        {
            for (var slot = 0; slot < Tables.Count; slot++)
            {
                var isCleared = slot != Tables.Catalog && Slots[slot].Lacks(slot, epoch, lsn);
                Slots[slot].From = isCleared ? order : Slots[slot].From;
            }

            return;
        }

        foreach (var part in new RecordParts(record))
        {
            var effects = new EffectReader(part);
            KeyMessages.RequireStored(!effects.Failed && !effects.IsClearAll);
            var position = new LogPosition(epoch, lsn);
            if (KeyMove.TryRead(part, out var move))
            {
                order++;
                if (Lacks(move.To, position))
                {
                    Moves.Add(new StoredMove(position, order, move.From, move.To, Slots[move.From].From));
                    spill?.Add(move.To, number, order, part);
                }
            }

            if (Lacks(effects.Slot, position))
            {
                spill?.Add(effects.Slot, number, order, part);
            }
        }
    }

    private bool Lacks(int slot, LogPosition position) => Slots[slot].Lacks(slot, position.Epoch, position.Lsn);

    private void Change(ulong version, SlotRole[] roles, long order)
    {
        for (var at = 0; at < HashSlot.Count; at++)
        {
            ref var slot = ref Slots[at];
            if (version > (slot.Run?.Section!.Version ?? 0))
            {
                slot.AtLoss = slot.Role == SlotRole.Owner ? (slot.From, order) : slot.AtLoss;
                slot.Role = roles[at];
                slot.OwnedVersion = slot.Role == SlotRole.Owner ? version : slot.OwnedVersion;
            }
        }
    }
}
