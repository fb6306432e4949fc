namespace Trefoil.Http;

/// <summary>Memory that several users take from. What a part takes also counts in the whole. Any thread.</summary>
internal sealed class MemoryShare
{
    /// <summary>Larger requests cannot have the last sixteenth of a share that <see cref="FavorsSmall"/>.</summary>
    internal const int SmallBytes = 256 << 10;

    private readonly Func<long> _limit;
    private readonly MemoryShare? _whole;
    private readonly Lock _gate; // one for a whole and all its parts
    private long _taken;

    public MemoryShare(long limit)
        : this(() => limit)
    {
    }

    /// <param name="limit">Is asked at each taking, so it must be cheap.</param>
    /// <param name="whole">What this is a part of.</param>
    public MemoryShare(Func<long> limit, MemoryShare? whole = null) =>
        (_limit, _whole, _gate) = (limit, whole, whole?._gate ?? new());

    /// <summary>Raised outside the lock when bytes come back to this share, or to one of its parts.</summary>
    public event Action? Returned;

    public bool FavorsSmall { get; init; }

    /// <summary>The share that is part of no other.</summary>
    public MemoryShare Root => _whole?.Root ?? this;

    /// <summary>The most that one large user can have, if nobody else has any.</summary>
    public long Limit => Math.Min(LimitFor(long.MaxValue), _whole?.Limit ?? long.MaxValue);

    public long Taken => Volatile.Read(ref _taken);

    /// <summary>So many bytes could be taken now.</summary>
    public long Free => Math.Min(LimitFor(long.MaxValue) - Taken, _whole?.Free ?? long.MaxValue);

    /// <summary>Whether so many bytes fit when nobody else has any. If not, a retry cannot help.</summary>
    public bool CanEverHold(long bytes) => bytes <= Limit;

    /// <summary>False, and nothing is taken, if there are not as many bytes left.</summary>
    public bool TryTake(long bytes)
    {
        lock (_gate)
        {
            for (var share = this; share is not null; share = share._whole)
            {
                if (bytes > 0 && bytes > share.LimitFor(bytes) - share._taken)
                {
                    return false;
                }
            }

            Add(bytes);
            return true;
        }
    }

    /// <summary>Counts memory that is in use already. If that exceeds the limit, others get none meanwhile.</summary>
    /// <remarks>A negative number gives bytes back.</remarks>
    public void Take(long bytes)
    {
        lock (_gate)
        {
            Add(bytes);
        }

        for (var share = this; share is not null && bytes < 0; share = share._whole)
        {
            share.Returned?.Invoke();
        }
    }

    public void Return(long bytes) => Take(-bytes);

    /// <summary>As <see cref="TryTake"/>, until the result is disposed. Null if the bytes do not fit.</summary>
    public MemoryLease? TryLease(long bytes) => TryTake(bytes) ? new(this, bytes) : null;

    /// <summary>As <see cref="TryLease"/>, but the only user of this share is never refused.</summary>
    public MemoryLease? TryLeaseOrOnly(long bytes)
    {
        lock (_gate)
        {
            return _taken == 0 ? Lease(bytes) : TryLease(bytes);
        }
    }

    /// <summary>As <see cref="Take"/>, until the result is disposed.</summary>
    public MemoryLease Lease(long bytes)
    {
        Take(bytes);
        return new(this, bytes);
    }

    /// <summary>Takes bytes and allocates them. Null, and none taken, if the share or the heap lacks them.</summary>
    public byte[]? TryAllocate(int bytes, Func<int, byte[]> allocate)
    {
        try
        {
            return TryTake(bytes) ? allocate(bytes) : null;
        }
        catch (OutOfMemoryException)
        {
            Return(bytes);
            return null;
        }
    }

    private long LimitFor(long bytes) =>
        _limit() is var limit && FavorsSmall && bytes > SmallBytes ? limit - (limit / 16) : limit;

    private void Add(long bytes)
    {
        for (var share = this; share is not null; share = share._whole)
        {
            Volatile.Write(ref share._taken, share._taken + bytes);
        }
    }
}
