using System.Runtime.InteropServices;
using Trefoil.KeyValue.Engine.Effects;
using Trefoil.KeyValue.Engine.Encodings;
using Trefoil.KeyValue.Engine.Memory;
using Trefoil.KeyValue.Engine.Values;
using Trefoil.Primitives;

namespace Trefoil.KeyValue.Engine.Store;

/// <summary>Eviction of keys when memory is full.</summary>
internal sealed partial class SlotTable
{
    [ThreadStatic]
    private static List<Entry>? _sampled;

    /// <summary>Number of keys evicted.</summary>
    public long EvictedCount { get; private set; }

    /// <summary>Skips access clock updates (CLIENT NO-TOUCH). The lock holder sets it before a command.</summary>
    internal bool IsUntouched { get; set; }

    /// <summary>Offers up to <paramref name="count"/> random keys to the pool; returns how many it sampled.</summary>
    internal int Sample(EvictionPolicy policy, int count, Prng random, EvictionPool pool)
    {
        if (policy.IsVolatile())
        {
            return SampleExpiring(policy, count, random, pool);
        }

        if (_index.Count == 0 || IsQuiet)
        {
            return 0;
        }

        // Neighbours in hash order are as random as any keys. They are distinct, which matters in a small slot.
        var entries = _sampled ??= [];
        var looked = Math.Min(count, Count);
        entries.Clear();
        if (looked == Count || _index.Collect((uint)random.Next(), looked, entries) == HashIndex.End)
        {
            _index.Collect(0, looked, entries);
        }

        foreach (var entry in CollectionsMarshal.AsSpan(entries)[..looked])
        {
            Offer(policy, KeyHash.Of(entry.Key), entry, pool);
        }

        return looked;
    }

    /// <summary>Evicts a candidate and logs the removal. False if the key is gone, or was accessed since and another
    /// candidate is now better.</summary>
    internal bool Evict(EvictionPolicy policy, EvictionPool.Candidate candidate, long nextBest)
    {
        var found = _index.FindByHash(candidate.Hash);
        if (!found.Found || _owner.IsPassive || IsQuiet)
        {
            return false;
        }

        if (policy.IsVolatile() && found.Entry.ExpireAtMs == Entry.NoExpiry)
        {
            return false;
        }

        var score = ScoreOf(policy, found.Entry);
        if (score < candidate.Score && score < nextBest)
        {
            return false;
        }

        Evict(found);
        return true;
    }

    /// <summary>Evicts a random key; false if none exists or may be evicted.</summary>
    internal bool EvictAny(EvictionPolicy policy, Prng random)
    {
        if (_owner.IsPassive || IsQuiet)
        {
            return false;
        }

        if (!policy.IsVolatile())
        {
            if (_index.Count == 0)
            {
                return false;
            }

            Evict(_index.Find(_index.Random(random).Key));
            return true;
        }

        var found = RandomExpiring(random);
        if (found.Found)
        {
            Evict(found);
        }

        return found.Found;
    }

    /// <summary>Overwrites the key's access clock (RESTORE with IDLETIME or FREQ).</summary>
    internal void SetClock(ReadOnlySpan<byte> key, uint clock)
    {
        var found = _index.Find(KeyHash.Of(key), key);
        if (found.Found)
        {
            var entry = found.Entry;
            entry.Clock = clock;
        }
    }

    /// <summary>Resets every key's access clock to that of a new key.</summary>
    internal void RestartClocks()
    {
        foreach (var entry in _index)
        {
            entry.Clock = _owner.Clock.Initial;
        }
    }

    /// <summary>Bytes of a key, its value, its index position and its expiry; 0 if it does not exist. Counts no access,
    /// hit or miss.</summary>
    internal long BytesOf(ReadOnlySpan<byte> key, long nowMs)
    {
        var found = Locate(KeyHash.Of(key), key, nowMs);
        return !found.Found ? 0
            : KeyedValue.BytesOf(found.Entry) + HashIndex.PositionSize
                + (found.Entry.ExpireAtMs == Entry.NoExpiry ? 0 : ExpiryQueue.PlaceSize);
    }

    private void Touch(Entry entry)
    {
        if (!IsUntouched)
        {
            _owner.Clock.Touch(entry);
        }
    }

    /// <summary>Counts an overwrite as an access, unless the lookup already counted one.</summary>
    private void Overwriting(HashIndex.Location found, bool looked)
    {
        if (found.Found && !looked)
        {
            Touch(found.Entry);
        }
    }

    private int SampleExpiring(EvictionPolicy policy, int count, Prng random, EvictionPool pool)
    {
        // A slot with one such key is one sample, however often it is drawn.
        count = IsQuiet ? 0 : Math.Min(count, ExpiringCount);
        var looked = 0;
        for (var i = 0; i < count && RandomExpiring(random) is { Found: true } found; i++)
        {
            Offer(policy, found.Hash, found.Entry, pool);
            looked++;
        }

        return looked;
    }

    /// <summary>A random key with an expiry. Stale queue items outnumber live ones by at most two to one (plus 64), so
    /// redrawing soon finds a live one.</summary>
    private HashIndex.Location RandomExpiring(Prng random)
    {
        if (_expiries is null || ExpiringCount == 0)
        {
            return default;
        }

        for (var attempt = 0; attempt < 3 * ExpiryQueue.SmallestRebuild; attempt++)
        {
            var found = _index.FindByHash(_expiries.HashAt(random.Below(_expiries.Count)));
            if (found.Found && found.Entry.ExpireAtMs != Entry.NoExpiry)
            {
                return found;
            }
        }

        return default;
    }

    private void Offer(EvictionPolicy policy, uint hash, Entry entry, EvictionPool pool) =>
        pool.Offer(new EvictionPool.Candidate(ScoreOf(policy, entry), _slot, hash));

    private long ScoreOf(EvictionPolicy policy, Entry entry) => policy switch
    {
        EvictionPolicy.VolatileTtl => Entry.NoExpiry - entry.ExpireAtMs,
        EvictionPolicy.AllKeysLfu or EvictionPolicy.VolatileLfu => byte.MaxValue - _owner.Clock.Frequency(entry.Clock),
        _ => _owner.Clock.IdleSeconds(entry.Clock),
    };

    private void Evict(HashIndex.Location found)
    {
        EvictedCount++;
        Record(EffectKind.Remove, found.Entry.Key);
        this.Notify(KeyEvents.Evicted, "evicted"u8, found.Entry.Key);
        Take(found);
    }
}
