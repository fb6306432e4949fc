using Trefoil.KeyValue.Effects;
using Trefoil.KeyValue.Encodings;
using Trefoil.KeyValue.Memory;
using Trefoil.KeyValue.Values;

namespace Trefoil.KeyValue.Store;

/// <summary>When keys of this slot expire. A slot without expiries has no queue and is never visited by the cycle.</summary>
public sealed partial class SlotTable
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

    /// <summary>Places in the queue, stale ones included; 0 without a queue.</summary>
    internal int QueuedExpiries => _expiries?.Count ?? 0;

    /// <summary>Keys removed because their time had come.</summary>
    public long ExpiredCount { get; private set; }

    /// <summary>Sets or, with <see cref="Entry.NoExpiry"/>, takes away the expiry of a key; false if there is no such key.</summary>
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

    /// <summary>
    /// Removes keys and then hash fields whose time has come, the earliest first, <paramref name="limit"/> at most;
    /// returns how many.
    /// </summary>
    internal int RemoveExpired(long nowMs, int limit)
    {
        if (_owner.IsFollowing || IsQuiet)
        {
            return 0;
        }

        var removed = 0;
        while (removed < limit && _expiries is not null && _expiries.NextMs <= nowMs)
        {
            // Keys that share a hash have a place each.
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

    private void PublishNextExpiry() =>
        _owner.NextExpiryChanged(_slot, Math.Min(_expiries?.NextMs ?? Entry.NoExpiry, NextFieldExpiryMs));

    /// <summary>Removes a key that was given a time in the past, as expired. There may be no such key.</summary>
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

    /// <summary>
    /// The queue keeps a place for every expiry ever set until its time comes. When places that no longer mean anything outnumber the
    /// others it is built anew, so that a key whose expiry is renewed for ever costs two places, not one per renewal.
    /// </summary>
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
