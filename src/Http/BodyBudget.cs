namespace Trefoil.Http;

/// <summary>Memory that bodies of requests may take, all together: many batches at once are refused, not taken until there is none left.</summary>
internal sealed class BodyBudget(long limit = HttpLimits.DefaultBodyMemory)
{
    /// <summary>What a client is told if <see cref="CanEverHold"/> is false for its body.</summary>
    public const string NeverFits =
        "the body needs more memory than max_body_memory or the heap limit allows; send it in parts";

    private long _taken;

    /// <summary>Bytes that are taken now.</summary>
    public long Taken => Interlocked.Read(ref _taken);

    /// <summary>Whether so many bytes fit when no other body takes any. If not, a retry cannot help.</summary>
    public bool CanEverHold(long bytes) => bytes <= Math.Min(limit, GC.GetGCMemoryInfo().TotalAvailableMemoryBytes);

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
