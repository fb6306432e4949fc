using Trefoil.KeyValue.Engine.Effects;
using Trefoil.KeyValue.Engine.Encodings;
using Trefoil.KeyValue.Engine.Memory;
using Trefoil.KeyValue.Engine.Values;

namespace Trefoil.KeyValue.Engine.Store;

/// <summary>The expiries that a node has loaded from its disk. An unconfirmed clock cannot tell whether they have
/// passed, but it can for those that it has set itself.</summary>
internal sealed class StoredExpiries
{
    private readonly List<long> _fingerprints = [];

    /// <summary>Nothing else may use the keys yet.</summary>
    public StoredExpiries(Keyspace keys)
    {
        for (var slot = 0; slot < Tables.Count; slot++)
        {
            keys.ExistingTable(slot)?.AddExpiriesTo(this);
        }

        _fingerprints.Sort();
    }

    public long EarliestMs { get; private set; } = Entry.NoExpiry;

    public void Add(Entry entry)
    {
        Add(entry.Key, entry.ExpireAtMs);
        if (HashValue.Of(entry) is { HasExpiries: true } hash)
        {
            foreach (var field in hash)
            {
                Add(entry.Key, field.ExpireAtMs);
            }
        }
    }

    /// <summary>Whether a stored expiry of a key, or of one of its fields, seems to have passed.</summary>
    public bool SeemsExpired(Entry entry, long nowMs)
    {
        if (HashValue.Of(entry) is { } hash && hash.NextExpiryMs <= nowMs)
        {
            foreach (var field in hash)
            {
                if (IsPassed(entry.Key, field.ExpireAtMs, nowMs))
                {
                    return true;
                }
            }
        }

        return IsPassed(entry.Key, entry.ExpireAtMs, nowMs);
    }

    private static long FingerprintOf(ReadOnlySpan<byte> key, long atMs) => ((long)KeyHash.Of(key) << 32) ^ atMs;

    private bool IsPassed(ReadOnlySpan<byte> key, long atMs, long nowMs) =>
        atMs <= nowMs && _fingerprints.BinarySearch(FingerprintOf(key, atMs)) >= 0;

    private void Add(ReadOnlySpan<byte> key, long atMs)
    {
        if (atMs != Entry.NoExpiry)
        {
            _fingerprints.Add(FingerprintOf(key, atMs));
            EarliestMs = Math.Min(EarliestMs, atMs);
        }
    }
}
