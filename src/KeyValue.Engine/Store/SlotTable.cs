using Trefoil.KeyValue.Engine.Effects;
using Trefoil.KeyValue.Engine.Encodings;
using Trefoil.KeyValue.Engine.Memory;
using Trefoil.KeyValue.Engine.Values;

namespace Trefoil.KeyValue.Engine.Store;

/// <summary>The keys of one slot: the unit of locking, counting, accounting and scanning.</summary>
/// <remarks>The object is its own lock, which callers must hold for every member except the counts. Every change goes
/// through a mutator, such as <see cref="SetString"/>, <see cref="Remove"/>, those of the collection types, or expiry.
/// Each change is an effect (the outcome, not the request), so each can become one log record.</remarks>
internal sealed partial class SlotTable
{
    private readonly Keyspace _owner;
    private readonly int _slot;
    private HashIndex _index;

    internal SlotTable(Keyspace owner, int slot)
    {
        _owner = owner;
        _slot = slot;
    }

    /// <summary>Number of keys, including expired ones not yet removed.</summary>
    public int Count => _index.Count;

    internal Keyspace Owner => _owner;

    /// <summary>The key being inserted replaces one just removed, so it raises no <c>new</c> event.</summary>
    internal bool IsReplacing { get; set; }

    /// <summary>Heap bytes of this object.</summary>
    internal const int ObjectSize = 184;

    /// <summary>Bytes of keys, values, the index and the expiry queue: all that removing the keys frees.</summary>
    public long Bytes
    {
        get;
        private set
        {
            if (value != field)
            {
                _owner.BytesChanged(value - field);
                field = value;
            }
        }
    }

    /// <summary>Lookups by read commands that found their key.</summary>
    public long Hits { get; private set; }

    /// <summary>Lookups by read commands that did not find their key.</summary>
    public long Misses { get; private set; }

    /// <summary>Looks up a key for a command that changes or inspects it. An expired key is removed first.</summary>
    internal KeyEntry Find(ReadOnlySpan<byte> key, long nowMs) => FindHashed(KeyHash.Of(key), key, nowMs);

    /// <summary>As <see cref="Find"/>, for a caller that has the key's hash.</summary>
    internal KeyEntry FindHashed(uint hash, ReadOnlySpan<byte> key, long nowMs)
    {
        var found = Locate(hash, key, nowMs);
        if (!found.Found)
        {
            return default;
        }

        var entry = found.Entry;
        Touch(entry);
        return new KeyEntry(entry);
    }

    /// <summary>Whether there is such a key; an expired one is removed and counts as absent.</summary>
    internal bool Contains(ReadOnlySpan<byte> key, long nowMs) => Locate(KeyHash.Of(key), key, nowMs).Found;

    /// <summary>As <see cref="Find"/>, counted as a hit or miss: for commands that read values.</summary>
    internal KeyEntry Read(ReadOnlySpan<byte> key, long nowMs) => ReadHashed(KeyHash.Of(key), key, nowMs);

    /// <summary>As <see cref="Read"/>, for a caller that has the key's hash.</summary>
    internal KeyEntry ReadHashed(uint hash, ReadOnlySpan<byte> key, long nowMs)
    {
        var entry = FindHashed(hash, key, nowMs);
        Tally(entry.Exists, key, KeyEvents.Miss);
        return entry;
    }

    /// <summary>Like <see cref="Read"/>, but does not count as an access (TTL, TYPE, EXISTS, OBJECT).</summary>
    internal KeyEntry Peek(ReadOnlySpan<byte> key, long nowMs, bool notifies = true)
    {
        var found = Locate(KeyHash.Of(key), key, nowMs);
        Tally(found.Found, key, notifies ? KeyEvents.Miss : KeyEvents.None);
        return found.Found ? new KeyEntry(found.Entry) : default;
    }

    /// <summary>Like <see cref="Find"/>, but counts no access: for DEBUG, or if one is already counted.</summary>
    internal KeyEntry Look(ReadOnlySpan<byte> key, long nowMs)
    {
        var found = Locate(KeyHash.Of(key), key, nowMs);
        return found.Found ? new KeyEntry(found.Entry) : default;
    }

    /// <summary>Sets the key to a string, replacing any value. Pass <see cref="Entry.NoExpiry"/> for no expiry.
    /// <paramref name="looked"/> means that an earlier lookup already counted the access.</summary>
    internal void SetString(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value, long expireAtMs, bool looked = false) =>
        SetHashed(KeyHash.Of(key), key, value, expireAtMs, looked);

    /// <summary>As <see cref="SetString"/>, for a caller that has the key's hash.</summary>
    internal void SetHashed(
        uint hash, ReadOnlySpan<byte> key, ReadOnlySpan<byte> value, long expireAtMs, bool looked = false)
    {
        if (IntegerText.TryParse(value, out var integer))
        {
            SetInteger(key, integer, expireAtMs, looked);
            return;
        }

        Record(EffectKind.SetString, key, expireAtMs, value);
        var found = _index.Find(hash, key);
        Overwriting(found, looked);
        if (found.Found)
        {
            var before = found.Entry.ExpireAtMs;
            if (Readers is null && found.Entry.TryOverwrite(value, expireAtMs))
            {
                ExpiryChanged(hash, before, expireAtMs);
                return;
            }
        }

        Put(hash, found, Entry.Create(key, value, expireAtMs));
    }

    /// <summary>Sets the key to an integer, stored as eight bytes.</summary>
    internal void SetInteger(ReadOnlySpan<byte> key, long value, long expireAtMs, bool looked = false)
    {
        Record(EffectKind.SetInteger, key, expireAtMs, value);
        var hash = KeyHash.Of(key);
        var found = _index.Find(hash, key);
        Overwriting(found, looked);
        if (found.Found && found.Entry is { IsInteger: true } entry && entry.ExpireAtMs == expireAtMs)
        {
            entry.Integer = value;
            return;
        }

        Put(hash, found, Entry.Create(key, value, expireAtMs));
    }

    /// <summary>Adds <paramref name="delta"/> to the key's integer (0 if absent) and keeps its expiry. It takes a
    /// single lookup, because counters are a main use of a cache.</summary>
    internal IncrementOutcome Increment(ReadOnlySpan<byte> key, long delta, long nowMs, out long result)
    {
        result = 0;
        var hash = KeyHash.Of(key);
        var found = Locate(hash, key, nowMs);
        if (!found.Found)
        {
            result = delta;
            Record(EffectKind.SetInteger, key, Entry.NoExpiry, result);
            Put(Entry.Create(key, delta, Entry.NoExpiry));
            return IncrementOutcome.Done;
        }

        if (found.Entry is not { Type: EntryType.String } entry)
        {
            return IncrementOutcome.WrongType;
        }

        Touch(entry);
        long before;
        var isInteger = entry.IsInteger;
        if (isInteger)
        {
            before = entry.Integer;
        }
        else if (!IntegerText.TryParse(entry.Value, out before))
        {
            return IncrementOutcome.NotInteger;
        }

        result = unchecked(before + delta);
        if (((before ^ result) & (delta ^ result)) < 0)
        {
            return IncrementOutcome.Overflow;
        }

        Record(EffectKind.SetInteger, key, entry.ExpireAtMs, result);
        if (isInteger)
        {
            entry.Integer = result;
        }
        else
        {
            Put(hash, found, Entry.Create(key, result, entry.ExpireAtMs));
        }

        return IncrementOutcome.Done;
    }

    /// <summary>Writes bytes at an offset of the string, creating or zero-padding it as needed and keeping its expiry.
    /// The key must be a string or absent. Returns the new length.</summary>
    internal int WriteRange(ReadOnlySpan<byte> key, int offset, ReadOnlySpan<byte> bytes, long nowMs)
    {
        var hash = KeyHash.Of(key);
        var found = Locate(hash, key, nowMs);
        Span<byte> digits = stackalloc byte[IntegerText.MaxLength];
        var entry = found.Found ? found.Entry : default;
        var before = new KeyEntry(entry);
        Readers?.Writing(key, before, offset, bytes.Length);
        var old = before.Exists ? before.Text(digits) : default;
        var length = Math.Max(old.Length, offset + bytes.Length);
        if (!before.Exists || before.IsInteger || !entry.TryGrow(length))
        {
            // Most strings are written once, so the first write allocates exactly. Only later growth adds slack.
            entry = Entry.CreateZeroed(key, length, before.ExpireAtMs, grows: before.Exists);
            old.CopyTo(entry.Value);
            Put(entry);
        }

        entry.MarkInParts();
        bytes.CopyTo(entry.Value[offset..]);
        Record(EffectKind.WriteRange, key, offset, bytes);
        return length;
    }

    /// <summary>Removes a key; false if there was none (an expired one counts as none).</summary>
    internal bool Remove(ReadOnlySpan<byte> key, long nowMs)
    {
        var found = Locate(KeyHash.Of(key), key, nowMs);
        if (!found.Found)
        {
            return false;
        }

        Record(EffectKind.Remove, key);
        Take(found);
        return true;
    }

    /// <summary>Removes all keys without walking them. They are freed in the background.</summary>
    internal void Clear()
    {
        if (_watches is not null)
        {
            BreakWatches();
        }

        Recheck();
        if (_index.Count > 0)
        {
            Tracking?.Flush();
        }

        _owner.CountChanged(_slot, -_index.Count);
        RetireAll();
        _index = default;
        ForgetExpiries();
        ForgetFieldSchedule();
        Bytes = 0;
    }

    private HashIndex.Location Locate(uint hash, ReadOnlySpan<byte> key, long nowMs)
    {
        var found = _index.Find(hash, key);
        if (found.Found && found.Entry.ExpireAtMs <= nowMs)
        {
            if (_owner.KeepsExpired && ImportMode.Expired != ExpiredKeys.Removed)
            {
                return ImportMode.Expired == ExpiredKeys.Visible ? found : default;
            }

            // A replica only hides the key until the primary removes it. It is also hidden during slot migration.
            if (!_owner.IsPassive && !IsQuiet)
            {
                Tracking?.Changed(key, Database, isExpiry: true);
                Expire(found);
            }

            return default;
        }

        return found;
    }

    /// <summary>Takes ownership of the entry, replacing the key's current value.</summary>
    private void Put(Entry entry)
    {
        var hash = KeyHash.Of(entry.Key);
        Put(hash, _index.Find(hash, entry.Key), entry);
    }

    /// <summary>Takes ownership of the entry and inserts it, or replaces the one that was found.</summary>
    private void Put(uint hash, HashIndex.Location found, Entry entry)
    {
        var before = Entry.NoExpiry;
        var clock = _owner.Clock;
        if (found.Found)
        {
            var old = found.Entry;
            before = old.ExpireAtMs;
            Bytes += KeyedValue.BytesOf(entry) - KeyedValue.BytesOf(old);
            entry.Clock = clock.CountsAccesses ? old.Clock : clock.Initial;
            found.Entry = entry;
            TrackFields(old, isPresent: false);
            Retire(old);
        }
        else
        {
            var index = _index.Bytes;
            _index.Insert(hash, entry);
            Bytes += KeyedValue.BytesOf(entry) + _index.Bytes - index;
            entry.Clock = clock.Initial;
            _owner.CountChanged(_slot, 1);
            if ((_owner.Events & KeyEvents.New) != 0 && !IsReplacing && !_owner.IsFollowing && !_isImporting && !IsQuiet)
            {
                this.Notify(KeyEvents.New, "new"u8, entry.Key);
            }
        }

        ExpiryChanged(hash, before, entry.ExpireAtMs);
        TrackFields(entry, isPresent: true);
    }

    private void Take(HashIndex.Location found) => Retire(Detach(found));

    private void Retire(Entry entry)
    {
        if (Readers?.Retain(entry) != true)
        {
            Garbage.Retire(entry);
        }
    }

    /// <summary>Hands the index to the readers or to background freeing. The caller replaces it.</summary>
    private void RetireAll()
    {
        if (Readers is null)
        {
            Garbage.Retire(_index);
        }

        Readers?.Retain(_index);
        Readers = null;
    }

    /// <summary>Takes an entry out of the table; the caller owns it.</summary>
    private Entry Detach(HashIndex.Location found)
    {
        var entry = found.Entry;
        var index = _index.Bytes;
        _index.Remove(found);
        Readers?.Removed(entry.Key);
        Bytes -= KeyedValue.BytesOf(entry) + index - _index.Bytes;
        _owner.CountChanged(_slot, -1);
        ExpiryGone(entry.ExpireAtMs);
        TrackFields(entry, isPresent: false);
        return entry;
    }

    /// <summary>Moves the value to a new entry. The old entry stays in the index until replaced or removed.</summary>
    private Entry Rewrap(Entry entry, ReadOnlySpan<byte> key, long expireAtMs)
    {
        var moved = entry.With(key, expireAtMs);
        Bytes -= KeyedValue.BytesOf(entry) - entry.Bytes;
        TrackFields(entry, isPresent: false);
        entry.Disown();
        return moved;
    }

    private void Tally(bool found, ReadOnlySpan<byte> key, KeyEvents miss)
    {
        if (found)
        {
            Hits++;
        }
        else
        {
            Misses++;
            this.Notify(miss, "keymiss"u8, key);
        }
    }
}
