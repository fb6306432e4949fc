namespace Trefoil.Backup.Runs;

internal sealed record ArchiveOptions
{
    /// <summary>The rate limit of base backups; 0 for none.</summary>
    public long BytesPerSecond { get; init; }

    public TimeSpan PollInterval { get; init; } = TimeSpan.FromSeconds(1);

    /// <summary>How often a segment is stored while nothing changes, to advance the restorable time.</summary>
    public TimeSpan IdleInterval { get; init; } = TimeSpan.FromSeconds(5);

    /// <summary>How much is held for an unreachable repository before reading stops.</summary>
    public long BufferBytes { get; init; } = 64 << 20;

    /// <summary>How long the last read, and then the last uploads, may take at the stop.</summary>
    public TimeSpan StopPatience { get; init; } = TimeSpan.FromSeconds(10);
}

/// <param name="Segments">How many this run stored.</param>
/// <param name="Bytes">Their size.</param>
/// <param name="ThroughMs">The archive holds the changes of all models up to this Unix time; 0 if it has none.</param>
internal sealed record ArchiveResult(long Segments, long Bytes, long ThroughMs);
