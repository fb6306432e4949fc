namespace Trefoil.TimeSeries.Http;

/// <summary>Memory that the bodies of writes may take, all together: many large ones at once are refused, not taken until there is none left.</summary>
public sealed class BodyMemory
{
    /// <summary>The default limit: eight bodies of the default largest size.</summary>
    public const long MaxBytes = 8L * WriteBody.MaxBytes;

    private long _taken;

    internal long Limit { get; init; } = MaxBytes;

    /// <summary>Bytes that are taken now.</summary>
    public long Taken => Interlocked.Read(ref _taken);

    /// <summary>Takes bytes; false, and none taken, if there are not as many left.</summary>
    public bool TryTake(long bytes)
    {
        if (Interlocked.Add(ref _taken, bytes) <= Limit)
        {
            return true;
        }

        Return(bytes);
        return false;
    }

    /// <summary>Gives bytes back.</summary>
    public void Return(long bytes) => Interlocked.Add(ref _taken, -bytes);
}
