namespace Trefoil.Replication.Hints;

/// <summary>How much is kept for members that are away, and how often they are tried.</summary>
internal sealed record HintLimits
{
    /// <summary>Bytes kept for one member; beyond them a hint is not taken, and counts as no copy. Half an hour of 500 records a second.</summary>
    public long BytesPerTarget { get; init; } = 256 << 20;

    /// <summary>A hint this old is dropped, unless it may be the only copy; anti-entropy repairs the rest.</summary>
    public TimeSpan MaxAge { get; init; } = TimeSpan.FromHours(3);

    /// <summary>Bytes of one batch, about.</summary>
    public int BatchBytes { get; init; } = 1 << 20;

    /// <summary>Pause after the first failure; each further one doubles it.</summary>
    public TimeSpan FirstPause { get; init; } = TimeSpan.FromMilliseconds(250);

    /// <summary>Longest pause.</summary>
    public TimeSpan LongestPause { get; init; } = TimeSpan.FromSeconds(30);

    /// <summary>Segments of a member's log: it is trimmed by whole ones, and read from the beginning of one.</summary>
    public long SegmentBytes { get; init; } = 8 << 20;
}
