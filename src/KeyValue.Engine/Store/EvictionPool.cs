namespace Trefoil.KeyValue.Engine.Store;

/// <summary>The best eviction candidates sampled so far, best last. It makes sampling five keys nearly as good as
/// sorting all keys.</summary>
/// <remarks>Like Redis' eviction pool. A candidate is (slot, key hash), which is small and stays valid for the key's
/// lifetime even if its entry is replaced. The caller must recheck a candidate it takes: the key may have been removed
/// or accessed since.</remarks>
internal sealed class EvictionPool
{
    private const int Capacity = 16;
    private readonly Candidate[] _candidates = new Candidate[Capacity];

    /// <summary>A key that may be evicted. Higher scores are evicted first.</summary>
    public readonly record struct Candidate(long Score, int Slot, uint Hash);

    public int Count { get; private set; }

    /// <summary>The pool must not be empty.</summary>
    public long BestScore => _candidates[Count - 1].Score;

    public void Clear() => Count = 0;

    /// <summary>Adds a candidate unless it is already present or the pool is full of better ones.</summary>
    public void Offer(Candidate candidate)
    {
        var at = 0;
        for (var i = 0; i < Count; i++)
        {
            if (_candidates[i].Slot == candidate.Slot && _candidates[i].Hash == candidate.Hash)
            {
                return;
            }

            at += _candidates[i].Score < candidate.Score ? 1 : 0;
        }

        if (Count < Capacity)
        {
            Array.Copy(_candidates, at, _candidates, at + 1, Count - at);
            Count++;
        }
        else if (at == 0)
        {
            return;
        }
        else
        {
            // Drop the worst candidate to make room.
            at--;
            Array.Copy(_candidates, 1, _candidates, 0, at);
        }

        _candidates[at] = candidate;
    }

    /// <summary>Removes and returns the best candidate. The pool must not be empty.</summary>
    public Candidate Take() => _candidates[--Count];
}
