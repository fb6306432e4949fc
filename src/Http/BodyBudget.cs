namespace Trefoil.Http;

/// <summary>Memory that bodies of requests may take, all together: many batches at once are refused, not taken until there is none left.</summary>
internal sealed class BodyBudget(long limit = HttpLimits.DefaultBodyMemory)
{
    private long _taken;

    /// <summary>Bytes that are taken now.</summary>
    public long Taken => Interlocked.Read(ref _taken);

    /// <summary>Takes bytes; false, and none taken, if there are not as many left.</summary>
    public bool TryTake(long bytes)
    {
        if (Interlocked.Add(ref _taken, bytes) <= limit)
        {
            return true;
        }

        Return(bytes);
        return false;
    }

    /// <summary>Takes bytes and allocates them. Null, and none taken, if the budget or the heap lacks them.</summary>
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

    /// <summary>Gives bytes back.</summary>
    public void Return(long bytes) => Interlocked.Add(ref _taken, -bytes);
}
