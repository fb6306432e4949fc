using Trefoil.KeyValue.Engine.Effects;
using Trefoil.KeyValue.Engine.Encodings;
using Trefoil.KeyValue.Engine.Memory;
using Trefoil.KeyValue.Engine.Values;

namespace Trefoil.KeyValue.Engine.Store;

/// <summary>Key expiry. A slot without expiries has no queue, and the expiry cycle never visits it.</summary>
internal sealed partial class SlotTable
{
    private ExpiryQueue? _expiries;

    /// <summary>Keys that have an expiry.</summary>
    public int ExpiringCount
    {
        get;
        private set
        {
            if (value != field)
            {
                _owner.ExpiringChanged(_slot, value - field);
                field = value;
            }
        }
    }

    /// <summary>Items in the expiry queue, including stale ones; 0 without a queue.</summary>
    internal int QueuedExpiries => _expiries?.Count ?? 0;

    /// <summary>Number of keys removed by expiry.</summary>
    public long ExpiredCount { get; private set; }

    /// <summary>Sets a key's expiry, or clears it with <see cref="Entry.NoExpiry"/>. False if it is absent.</summary>
    internal bool SetExpiry(ReadOnlySpan<byte> key, long expireAtMs, long nowMs)
    {
        var hash = KeyHash.Of(key);
        var found = Locate(hash, key, nowMs);
        if (!found.Found)
        {
            return false;
        }

        Record(EffectKind.SetExpiry, key, expireAtMs);
        var (before, clock) = (found.Entry.ExpireAtMs, found.Entry.Clock);
        if (found.Entry.TrySetExpiry(expireAtMs))
        {
            ExpiryChanged(hash, before, expireAtMs);
        }
        else
        {
            var entry = Rewrap(found.Entry, key, expireAtMs);
            Put(hash, found, entry);
            entry.Clock = clock;
        }

        return true;
    }

    /// <summary>Removes up to <paramref name="limit"/> expired keys, then hash fields, earliest first. Returns the
    /// count.</summary>
    internal int RemoveExpired(long nowMs, int limit)
    {
        if (_owner.IsPassive || IsQuiet)
        {
            return 0;
        }

        var removed = 0;
        while (removed < limit && _expiries is not null && _expiries.NextMs <= nowMs)
        {
            // Keys that share a hash each have their own queue item.
            if (_index.FindByHash(_expiries.Dequeue(), nowMs) is { Found: true } found)
            {
                Expire(found);
                removed++;
            }
        }

        removed += RemoveExpiredFields(nowMs, limit - removed);
        PublishNextExpiry();
        return removed;
    }

    internal void AddExpiriesTo(StoredExpiries stored)
    {
        if (ExpiringCount + VolatileHashCount > 0)
        {
            foreach (var entry in _index)
            {
                stored.Add(entry);
            }
        }
    }

    internal bool SeemsExpired(ReadOnlySpan<byte> key, StoredExpiries stored, long nowMs) =>
        _index.Find(key) is { Found: true } found && stored.SeemsExpired(found.Entry, nowMs);

    private void PublishNextExpiry() =>
        _owner.NextExpiryChanged(_slot, Math.Min(_expiries?.NextMs ?? Entry.NoExpiry, NextFieldExpiryMs));

    /// <summary>Expires a key that was given a time in the past. The key need not exist.</summary>
    internal void ExpireNow(ReadOnlySpan<byte> key, long nowMs)
    {
        if (Locate(KeyHash.Of(key), key, nowMs) is { Found: true } found)
        {
            Expire(found);
        }
    }

    private void Expire(HashIndex.Location found)
    {
        ExpiredCount++;
        Record(EffectKind.Remove, found.Entry.Key);
        this.Notify(KeyEvents.Expired, "expired"u8, found.Entry.Key);
        Take(found);
    }

    private void ExpiryChanged(uint hash, long before, long after)
    {
        if (before == after)
        {
            return;
        }

        ExpiringCount += (before == Entry.NoExpiry ? 1 : 0) - (after == Entry.NoExpiry ? 1 : 0);
        if (after != Entry.NoExpiry)
        {
            var bytes = _expiries?.Bytes ?? 0;
            _expiries ??= new ExpiryQueue();
            _expiries.Enqueue(after, hash);
            DropStaleExpiries();
            Bytes += _expiries.Bytes - bytes;
            PublishNextExpiry();
        }
        else if (ExpiringCount == 0)
        {
            ForgetExpiries();
        }
    }

    private void ExpiryGone(long expireAtMs)
    {
        if (expireAtMs != Entry.NoExpiry && --ExpiringCount == 0)
        {
            ForgetExpiries();
        }
    }

    private void ForgetExpiries()
    {
        ExpiringCount = 0;
        if (_expiries is not null)
        {
            Bytes -= _expiries.Bytes;
            _expiries.Free();
            _expiries = null;
            PublishNextExpiry();
        }
    }

    /// <summary>The queue keeps an item for every expiry ever set until it is due. It is rebuilt when stale items
    /// outnumber live ones, so a key whose expiry is renewed forever costs two items, not one per renewal.</summary>
    private void DropStaleExpiries()
    {
        if (_expiries!.Count <= ExpiryQueue.SmallestRebuild + (2 * ExpiringCount))
        {
            return;
        }

        var fresh = new ExpiryQueue();
        foreach (var entry in _index)
        {
            var at = entry.ExpireAtMs;
            if (at != Entry.NoExpiry)
            {
                fresh.Enqueue(at, KeyHash.Of(entry.Key));
            }
        }

        _expiries.Free();
        _expiries = fresh;
    }
}
