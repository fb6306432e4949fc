using Trefoil.KeyValue.Engine.Effects;
using Trefoil.Primitives;

namespace Trefoil.KeyValue.Engine.Store;

/// <summary>Memory accounting and eviction.</summary>
internal sealed partial class Keyspace
{
    /// <summary>Unsuccessful slot draws before concluding that there is nothing to evict.</summary>
    private const int EmptyDraws = 32;

    /// <summary>The arrays per slot: tables, counts, times.</summary>
    private const int FixedBytes = Tables.Count * (8 + 8 + 4 + 4 + 4);

    private readonly EvictionPool _pool = new();
    private readonly Prng _eviction;
    private EvictionPolicy _pooledFor;
    private long _bytes;
    private int _tableCount;

    /// <summary>Bytes allocated for all keys and values, as accounted per slot.</summary>
    public long Bytes => Volatile.Read(ref _bytes);

    /// <summary>Heap bytes of the tables themselves, which remain after their keys are removed.</summary>
    public long OverheadBytes => FixedBytes + ((long)Volatile.Read(ref _tableCount) * SlotTable.ObjectSize);

    internal AccessClock Clock { get; } = new();

    /// <summary>Samples <paramref name="samples"/> more keys and evicts one by the policy; false if none can be
    /// evicted. The caller holds no slot lock.</summary>
    internal bool EvictOne(EvictionPolicy policy, int samples)
    {
        lock (Locks)
        {
            if (policy.IsRandom())
            {
                return EvictAny(policy);
            }

            if (_pooledFor != policy)
            {
                _pool.Clear();
                _pooledFor = policy;
            }

            for (var attempt = 0; attempt < EmptyDraws; attempt++)
            {
                if (!TryFill(policy, samples))
                {
                    return false;
                }

                while (_pool.Count > 0)
                {
                    var candidate = _pool.Take();
                    var table = Table(candidate.Slot);
                    lock (table)
                    {
                        if (table.Evict(policy, candidate, _pool.Count > 0 ? _pool.BestScore : 0))
                        {
                            return true;
                        }
                    }
                }
            }

            return false;
        }
    }

    /// <summary>Resets every key's access clock to that of a new key.</summary>
    internal void RestartClocks()
    {
        foreach (var table in _tables.OfType<SlotTable>())
        {
            lock (table)
            {
                table.RestartClocks();
            }
        }
    }

    internal void BytesChanged(long delta) => Interlocked.Add(ref _bytes, delta);

    internal void ExpiringChanged(int slot, int delta) => _expiring.Add(slot, delta);

    /// <summary>Samples this many keys into the pool; false if there are no candidates.</summary>
    private bool TryFill(EvictionPolicy policy, int samples)
    {
        var counts = policy.IsVolatile() ? _expiring : _counts;
        for (var draws = 0; samples > 0 && draws < EmptyDraws; draws++)
        {
            var slot = Draw(counts, _eviction);
            if (slot < 0)
            {
                return _pool.Count > 0;
            }

            var table = Table(slot);
            lock (table)
            {
                samples -= table.Sample(policy, samples, _eviction, _pool);
            }
        }

        return true;
    }

    private bool EvictAny(EvictionPolicy policy)
    {
        var counts = policy.IsVolatile() ? _expiring : _counts;
        for (var draws = 0; draws < EmptyDraws; draws++)
        {
            var slot = Draw(counts, _eviction);
            if (slot < 0)
            {
                return false;
            }

            var table = Table(slot);
            lock (table)
            {
                if (table.EvictAny(policy, _eviction))
                {
                    return true;
                }
            }
        }

        return false;
    }
}
