using Trefoil.KeyValue.Engine.Effects;
using Trefoil.KeyValue.Engine.Memory;

namespace Trefoil.KeyValue.Engine.Store;

/// <summary>Active expiry: removes expired keys and hash fields that are no longer accessed.</summary>
internal sealed partial class Keyspace
{
    /// <summary>Keys or fields removed per lock acquisition, so mass expiry delays a slot's clients by only
    /// microseconds.</summary>
    internal const int ExpiredPerTurn = 64;

    private readonly long[] _nextExpiries = NoExpiries();
    private readonly SlotCounts _volatileHashes = new();
    private int _expirySlot;
    private long _expiredFields;

    /// <summary>Hash fields expired since startup or <see cref="ResetStatistics"/>.</summary>
    internal long ExpiredFields => Volatile.Read(ref _expiredFields);

    /// <summary>Removes keys and fields that expire at or before <paramref name="nowMs"/> (Unix milliseconds) until
    /// none is left or <paramref name="budget"/> is spent, as measured by <paramref name="time"/> (default: the system
    /// clock). The next call resumes at the next slot. One caller at a time. Returns the number removed.</summary>
    public int ExpireCycle(long nowMs, TimeSpan budget, TimeProvider? time = null)
    {
        time ??= TimeProvider.System;
        var start = time.GetTimestamp();
        var removed = 0;
        if (IsPassive)
        {
            return 0;
        }

        for (var visited = 0; visited < Tables.Count; visited++)
        {
            // This runs ten times a second and most slots have no expiries, so skip those cheaply.
            if (Math.Min(_expiring.ZerosFrom(_expirySlot), _volatileHashes.ZerosFrom(_expirySlot)) is var zeros and > 0)
            {
                _expirySlot = (_expirySlot + zeros) % Tables.Count;
                visited += zeros - 1;
                continue;
            }

            while (Volatile.Read(ref _nextExpiries[_expirySlot]) <= nowMs)
            {
                var table = Table(_expirySlot);
                int gone;
                lock (table)
                {
                    gone = table.RemoveExpired(nowMs, ExpiredPerTurn);
                }

                removed += gone;
                if (IsPassive || time.GetElapsedTime(start) >= budget)
                {
                    // Mass expiry in one slot must not starve the others.
                    _expirySlot = (_expirySlot + 1) % Tables.Count;
                    return removed;
                }

                if (table.IsHeld || IsHidden(_expirySlot))
                {
                    break;
                }
            }

            _expirySlot = (_expirySlot + 1) % Tables.Count;
        }

        return removed;
    }

    /// <summary>How many hashes of a database have a field with an expiry.</summary>
    internal long VolatileHashesOf(int database) => Layout.Physical(database) is > 0 and var physical
        ? _volatileHashes[Tables.Of(physical).First]
        : Visible(_volatileHashes) - _volatileHashes.OtherDatabases;

    internal void VolatileHashesChanged(int slot, int delta) => _volatileHashes.Add(slot, delta);

    internal void FieldsExpired(int count) => Interlocked.Add(ref _expiredFields, count);

    internal void NextExpiryChanged(int slot, long atMs) => Volatile.Write(ref _nextExpiries[slot], atMs);

    private static long[] NoExpiries()
    {
        var times = new long[Tables.Count];
        Array.Fill(times, Entry.NoExpiry);
        return times;
    }
}
