using Trefoil.KeyValue.Engine.Backup;
using Trefoil.KeyValue.Engine.Effects;
using Trefoil.KeyValue.Engine.Store;
using Trefoil.Primitives;

namespace Trefoil.Backup.Keys;

/// <summary>What a <see cref="ShardMerge"/> knows of one shard of the source.</summary>
internal sealed class FollowedShard(NodeId id)
{
    /// <summary>The backup's copies, until the log has passed them all.</summary>
    private (ShardHistory Copies, LogPosition End)? _backup;

    public NodeId Id => id;

    public ShardQueue Queue { get; } = new();

    /// <summary>For each slot: its role, and the topology version in which it had that.</summary>
    public (SlotRole Role, ulong Version)[] Slots { get; } = new (SlotRole, ulong)[HashSlot.Count];

    /// <summary>Its catalog, and its keys in the slots that the standby does not show from this shard.</summary>
    public Keyspace Unshown { get; } = new();

    /// <summary>How far its log is merged; null before the first entry.</summary>
    public LogPosition? Position { get; private set; }

    /// <summary>The archiver reads on from it, and holds up the time while it cannot.</summary>
    public bool IsAwaited { get; set; }

    public bool NeedsBackup => _backup is not null;

    public void Start(ShardHistory copies)
    {
        _backup = (copies, copies.BackupEnd);
        for (var slot = 0; slot < HashSlot.Count; slot++)
        {
            Slots[slot] = (copies.Slots[slot].Role, copies.Slots[slot].Run?.Section!.Version ?? 0);
        }
    }

    public void Reach(LogPosition position)
    {
        Position = position;
        _backup = _backup is { } backup && position.IsBefore(backup.End) ? backup : null;
    }

    /// <summary>False if the backup's copy of the table has this record already.</summary>
    public bool Lacks(int table, LogPosition position) =>
        _backup is not { } backup || backup.Copies.Slots[table].Lacks(table, position.Epoch, position.Lsn);

    public bool Is(SlotRole role, int slot) => Slots[slot].Role == role;

    /// <summary>Adds the slots whose role one of the queued entries changes.</summary>
    public void FindChanging(HashSet<int> changing)
    {
        foreach (var change in Queue.SlotChanges)
        {
            var roles = ShardHistory.RolesIn(change.Bytes.Span);
            for (var slot = 0; slot < HashSlot.Count; slot++)
            {
                if (change.Number > Slots[slot].Version && !Is(roles[slot], slot))
                {
                    changing.Add(slot);
                }
            }
        }
    }

    /// <summary>Applies a record of one table to <see cref="Unshown"/>. False if it does not fit.</summary>
    public bool TryApply(ReadOnlySpan<byte> record)
    {
        var effect = new EffectReader(record);
        while (effect.Next())
        {
            if (!Unshown.Table(effect.Slot).Apply(ref effect))
            {
                return false;
            }
        }

        return !effect.Failed;
    }

    /// <summary>The records that build a table of <see cref="Unshown"/>, as frames.</summary>
    public void Write(int table, ByteWriter frames)
    {
        if (Unshown.ExistingTable(table) is { Count: > 0 } keys)
        {
            using var copy = new SlotCopy { IsPlain = true };
            copy.Write(keys, frames);
        }
    }

    /// <summary>The shard has left the cluster.</summary>
    public void End()
    {
        Array.Clear(Slots);
        Unshown.Discard();
    }
}
