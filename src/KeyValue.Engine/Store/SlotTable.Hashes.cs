using Trefoil.KeyValue.Engine.Effects;
using Trefoil.KeyValue.Engine.Encodings;
using Trefoil.KeyValue.Engine.Memory;
using Trefoil.KeyValue.Engine.Values;
using Trefoil.Wire.Rdb;

namespace Trefoil.KeyValue.Engine.Store;

/// <summary>Changes inside hashes, and the expiry of their fields. An empty hash does not exist.</summary>
internal sealed partial class SlotTable
{
    /// <summary>A sorted set of the keys of hashes with expiring fields, scored by earliest expiry. It exists only
    /// while there are such keys.</summary>
    private Entry _fieldSchedule;

    internal int VolatileHashCount => FieldSchedule?.Count ?? 0;

    private SortedSetValue? FieldSchedule => SortedSetValue.Of(_fieldSchedule);

    private long NextFieldExpiryMs => FieldSchedule is { } schedule ? (long)schedule.At(0).Score : Entry.NoExpiry;

    /// <summary>Sets a field and its expiry, creating the hash if needed; true if the field is new.</summary>
    /// <remarks>The caller has checked that the key is a hash or absent.</remarks>
    internal bool SetField(
        ReadOnlySpan<byte> key, HashValue? existing, ReadOnlySpan<byte> field, ReadOnlySpan<byte> value,
        long expireAtMs = Entry.NoExpiry)
    {
        if (Begin(EffectWriter.KindOfField(expireAtMs), key) is { } effect)
        {
            effect.Field(field, value, expireAtMs);
            End();
        }

        if (existing is not { } hash)
        {
            hash = HashValue.Create(key);
            hash.Set(field, value, expireAtMs, _owner.Packing);
            Put(hash.Entry);
            return true;
        }

        Readers?.ChangingMember(hash.Entry, field, removes: false);
        var (bytes, nextMs) = (hash.Bytes, hash.NextExpiryMs);
        var created = hash.Set(field, value, expireAtMs, _owner.Packing);
        HashChanged(hash, bytes, nextMs);
        return created;
    }

    /// <summary>Sets an existing field's expiry, or clears it with <see cref="Entry.NoExpiry"/>.</summary>
    internal void SetFieldExpiry(HashValue hash, ReadOnlySpan<byte> field, long expireAtMs)
    {
        Record(EffectKind.SetFieldExpiry, hash.Key, expireAtMs, field);
        Readers?.ChangingMember(hash.Entry, field, removes: false);
        var (bytes, nextMs) = (hash.Bytes, hash.NextExpiryMs);
        hash.SetExpiry(field, expireAtMs);
        HashChanged(hash, bytes, nextMs);
    }

    /// <summary>Removes a field, expired or not, and the key with the last field. False if it is absent.</summary>
    internal bool RemoveField(HashValue hash, ReadOnlySpan<byte> field)
    {
        Readers?.ChangingMember(hash.Entry, field, removes: true);
        var (bytes, nextMs) = (hash.Bytes, hash.NextExpiryMs);
        if (!hash.Remove(field))
        {
            return false;
        }

        Record(EffectKind.RemoveField, hash.Key, field);
        HashChanged(hash, bytes, nextMs);
        return true;
    }

    /// <summary>Removes up to <paramref name="limit"/> expired fields as one record, and the key with the last field.
    /// Returns the count. Like expired keys, they are kept on a replica, during slot migration and in import
    /// mode.</summary>
    internal int ExpireFields(HashValue hash, long nowMs, int limit = Keyspace.ExpiredPerTurn)
    {
        var (nextMs, removed) = (hash.NextExpiryMs, 0);
        if (nextMs > nowMs || _owner.IsPassive || IsQuiet
            || (_owner.KeepsExpired && ImportMode.Expired != ExpiredKeys.Removed))
        {
            return 0;
        }

        using var scope = Garbage.Defer();
        var bytes = hash.Bytes;
        Tracking?.Changed(hash.Key, Database, isExpiry: true);
        Changed(hash.Key);
        BeginRecord();
        for (; removed < limit && hash.NextExpiryMs <= nowMs; removed++)
        {
            var field = hash.NextToExpire;
            BeginEffect(EffectKind.RemoveField, hash.Key)?.Bytes(field);
            Readers?.ChangingMember(hash.Entry, field, removes: true);
            hash.Remove(field);
        }

        HashChanged(hash, bytes, nextMs);
        EndRecord();
        _owner.FieldsExpired(removed);
        this.NotifyRemoval(KeyEvents.Hash, "hexpired"u8, hash.Key);
        return removed;
    }

    /// <summary>Removes the key if it has expired, or else a few of its expired fields, so WATCH sees it.</summary>
    internal void ExpireIfDue(ReadOnlySpan<byte> key, long nowMs)
    {
        if (Look(key, nowMs).Hash is { } hash)
        {
            ExpireFields(hash, nowMs);
        }
    }

    /// <summary>Removes up to <paramref name="limit"/> expired fields of any hashes, the earliest first.</summary>
    private int RemoveExpiredFields(long nowMs, int limit)
    {
        var removed = 0;
        for (var gone = 1; gone > 0 && removed < limit && NextFieldExpiryMs <= nowMs; removed += gone)
        {
            var first = new HashValue(_index.Find(FieldSchedule!.Value.At(0).Member).Entry);
            gone = ExpireFields(first, nowMs, limit - removed);
        }

        return removed;
    }

    /// <summary>Accounts for a change, given the size and the earliest expiry before it.</summary>
    private void HashChanged(HashValue hash, long bytes, long nextMs)
    {
        Bytes += hash.Bytes - bytes;
        if (hash.NextExpiryMs != nextMs)
        {
            ScheduleFields(hash.Key, hash.NextExpiryMs);
        }

        if (hash.Count == 0)
        {
            TakeValue(hash.Entry);
        }
    }

    /// <summary>An entry of any type has entered the table, or is leaving it.</summary>
    private void TrackFields(Entry entry, bool isPresent)
    {
        if (entry.Type == EntryType.Hash && new HashValue(entry) is { HasExpiries: true } hash)
        {
            ScheduleFields(hash.Key, isPresent ? hash.NextExpiryMs : Entry.NoExpiry);
        }
    }

    private void ScheduleFields(ReadOnlySpan<byte> key, long nextMs)
    {
        var (bytes, count) = (FieldSchedule?.Bytes ?? 0, VolatileHashCount);
        var schedule = FieldSchedule ?? SortedSetValue.Create([]);
        _fieldSchedule = schedule.Entry;
        _owner.RaiseSnapshotVersion(RdbVersion.FieldExpiry);
        _ = nextMs == Entry.NoExpiry ? schedule.Remove(key) : schedule.Set(key, nextMs);
        Bytes += schedule.Bytes - bytes;
        _owner.VolatileHashesChanged(_slot, schedule.Count - count);
        if (schedule.Count == 0)
        {
            ForgetFieldSchedule();
        }

        PublishNextExpiry();
    }

    private void ForgetFieldSchedule()
    {
        if (FieldSchedule is { } schedule)
        {
            Bytes -= schedule.Bytes;
            _owner.VolatileHashesChanged(_slot, -schedule.Count);
            _fieldSchedule = default;
            Garbage.Retire(schedule.Entry);
            PublishNextExpiry();
        }
    }
}
