using Trefoil.KeyValue.Engine.Backup;
using Trefoil.KeyValue.Engine.Effects;
using Trefoil.Primitives;

namespace Trefoil.Backup.Keys;

/// <summary>Decides which shard's copy of each slot a standby shows, and logs the changes of that copy.</summary>
/// <remarks>As in a restore, each shard's log is replayed on that shard's own copy, so migration records need no special
/// handling. One copy is in the standby, and the others are <see cref="FollowedShard.Unshown"/>. A slot waits while its
/// roles change or <c>MIGRATE</c> has it open. One record then brings it to its newest owner's state.</remarks>
internal sealed class MergedSlots(MergedLog log)
{
    private readonly Dictionary<int, WaitingSlot> _waiting = [];

    /// <summary>For each slot: its newest owner, and the newest topology in which that is known to own it.</summary>
    public (FollowedShard? Shard, ulong Version)[] Owners { get; } = new (FollowedShard?, ulong)[HashSlot.Count];

    /// <summary>For each slot: the shard whose copy the standby has; null if it has that of none, or of several.</summary>
    public FollowedShard?[] Shown { get; } = new FollowedShard?[HashSlot.Count];

    /// <summary>The Unix time up to which the logs are merged.</summary>
    public long MergedMs { get; set; }

    /// <summary>The Unix time up to which the merged log has the changes of all slots.</summary>
    public long ThroughMs => _waiting.Values.Select(slot => slot.SinceMs).Append(MergedMs).Min();

    public bool HasWaiting => _waiting.Count > 0;

    /// <summary>In the order of their first slots.</summary>
    public IEnumerable<FollowedShard> OwningShards => Owners.Select(owner => owner.Shard).OfType<FollowedShard>().Distinct();

    public WaitingSlot Wait(int slot) =>
        _waiting.TryGetValue(slot, out var waiting) ? waiting : _waiting[slot] = new(slot, MergedMs);

    /// <summary>Takes note of the role that a shard has for a slot now.</summary>
    public void See(FollowedShard shard, int slot)
    {
        var (role, version) = shard.Slots[slot];
        if (role == SlotRole.Owner && version > Owners[slot].Version)
        {
            Owners[slot] = (shard, version);
        }

        if (role == SlotRole.Importer || Owners[slot].Shard != Shown[slot])
        {
            Wait(slot);
        }
    }

    /// <summary>Merges the entries of a shard up to a time.</summary>
    public void Merge(FollowedShard shard, long untilMs)
    {
        while (shard.Queue.Take(untilMs) is { } change)
        {
            switch (change.Kind)
            {
                case ChangeEntry.Record:
                    Take(shard, change.Bytes.Span, change.Position);
                    break;
                case ChangeEntry.Slots:
                    ChangeRoles(shard, change.Number, ShardHistory.RolesIn(change.Bytes.Span));
                    break;
                case null when shard.Position is { } reached && reached.Lsn != change.Position.Lsn:
                    Skip(shard, change.Position);
                    break;
            }

            shard.Reach(change.Position);
        }
    }

    /// <summary>Logs a record for each waiting slot that has come to rest.</summary>
    /// <param name="shards">All that are in the cluster.</param>
    /// <param name="changing">The slots whose roles are about to change.</param>
    public void Release(IEnumerable<FollowedShard> shards, HashSet<int> changing)
    {
        foreach (var slot in _waiting.Keys.Except(changing).Order().ToList())
        {
            var isOpen = shards.Any(shard => shard.Is(SlotRole.Importer, slot));
            if (!isOpen && TryRelease(slot, _waiting[slot]))
            {
                _waiting.Remove(slot);
            }
        }
    }

    private static BackupFailure CannotFollow(string reason) =>
        new($"{reason} Promote the standby, or take a backup and start again with an empty one.");

    private bool TryRelease(int slot, WaitingSlot waiting)
    {
        var (owner, shown) = (Owners[slot].Shard, Shown[slot]);
        if (owner == shown && waiting is { Record.IsEmpty: true, HasHole: false })
        {
            return true;
        }

        // What the former owner logs before it reports the loss must still count as changes of the shown copy.
        var isLossAwaited = owner != shown && shown is { IsAwaited: true } && shown.Is(SlotRole.Owner, slot);
        if (isLossAwaited || owner?.Is(SlotRole.Owner, slot) != true)
        {
            return false;
        }

        if (owner != shown)
        {
            waiting.Replace(owner);
            owner.Unshown.ExistingTable(slot)?.Clear();
            Shown[slot] = owner;
        }
        else if (waiting.HasHole)
        {
            throw CannotFollow($"The archive lacks changes of slot {slot} in shard {owner.Id}.");
        }

        log.Add(waiting.Record);
        return true;
    }

    private void ChangeRoles(FollowedShard shard, ulong version, SlotRole[] roles)
    {
        for (var slot = 0; slot < HashSlot.Count; slot++)
        {
            if (version > shard.Slots[slot].Version)
            {
                shard.Slots[slot] = (roles[slot], version);
                See(shard, slot);
            }

            if (Shown[slot] == shard && shard.Is(SlotRole.Owner, slot))
            {
                shard.Unshown.ExistingTable(slot)?.Clear();
            }
        }
    }

    /// <summary>The archiver leaves records out without a gap only while their shard has neither slots nor keys of
    /// a migration.</summary>
    private void Skip(FollowedShard shard, LogPosition last)
    {
        foreach (var slot in Enumerable.Range(0, HashSlot.Count).Where(slot => shard.Lacks(slot, last)))
        {
            shard.Unshown.ExistingTable(slot)?.Clear();
            if (Shown[slot] == shard)
            {
                Wait(slot).HasHole = true;
            }
        }
    }

    private void Take(FollowedShard shard, ReadOnlySpan<byte> record, LogPosition position)
    {
        if (new EffectReader(record).IsClearAll)
        {
            for (var slot = 0; slot < HashSlot.Count; slot++)
            {
                TakePart(shard, MergedLog.Clearing(slot), position, isAlone: false);
            }
        }
        else if (!EpochRecord.TryRead(record, out _, out _))
        {
            foreach (var part in new RecordParts(record))
            {
                TakePart(shard, part, position, isAlone: !RecordParts.Spans(record));
            }
        }

        log.EndParts();
    }

    private void TakePart(FollowedShard shard, ReadOnlySpan<byte> part, LogPosition position, bool isAlone)
    {
        var table = RecordParts.TableOf(part);
        KeyMessages.RequireStored(table < Tables.Count);
        bool Lacks(int of) => of <= Tables.Catalog && shard.Lacks(of, position); // Further databases were left empty.
        if (KeyMove.TryRead(part, out var move) && (Lacks(move.From) || Lacks(move.To)))
        {
            throw CannotFollow("The source was still becoming sharded during the standby's backup.");
        }

        if (!Lacks(table))
        {
            return;
        }

        if (table == Tables.Catalog || Shown[table] != shard)
        {
            // The last records of a former owner may come late, and lack the keys that they change. It deletes all next.
            var isLate = table != Tables.Catalog && shard.Is(SlotRole.Owner, table) && Owners[table].Shard != shard;
            KeyMessages.RequireStored(shard.TryApply(part) || isLate);
        }
        else if (!shard.Is(SlotRole.Owner, table))
        {
            // It may be importing the slot again, and needs its own copy if the standby changes to another one first.
            // Late records of its time as the owner need not fit that copy, since it deletes all before it imports.
            _ = shard.TryApply(part);
            Wait(table).Add(part);
        }
        else if (_waiting.TryGetValue(table, out var waiting))
        {
            waiting.Add(part);
        }
        else if (isAlone)
        {
            log.Add(part);
        }
        else
        {
            log.AddPart(part);
        }
    }
}
