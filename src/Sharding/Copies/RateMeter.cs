namespace Trefoil.Sharding.Copies;

/// <summary>Turns readings of a growing count into its rate over the last few seconds. One owner.</summary>
internal sealed class RateMeter
{
    private static readonly TimeSpan Window = TimeSpan.FromSeconds(2);

    private (TimeSpan At, long Count)? _older;
    private (TimeSpan At, long Count) _newer;

    /// <summary>As of the last reading.</summary>
    public long PerSecond { get; private set; }

    /// <summary>Takes a reading. A count below the last one begins a new measurement.</summary>
    public void Read(TimeSpan now, long count)
    {
        if (_older is null || count < _newer.Count)
        {
            _older = _newer = (now, count);
        }
        else if (now - _newer.At >= Window)
        {
            _older = _newer;
            _newer = (now, count);
        }

        var (since, counted) = _older.Value;
        PerSecond = now > since ? (long)((count - counted) / (now - since).TotalSeconds) : 0;
    }
}
