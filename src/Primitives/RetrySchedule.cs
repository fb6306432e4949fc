namespace Trefoil.Primitives;

/// <summary>Exponential backoff: pauses double from <paramref name="First"/> to <paramref name="Longest"/>.</summary>
/// <remarks>The caller decides what is safe to retry, and does the waiting.</remarks>
internal sealed record RetrySchedule(TimeSpan First, TimeSpan Longest)
{
    public int MaxAttempts { get; init; } = int.MaxValue;

    /// <summary>No attempt begins later than this after the first.</summary>
    public TimeSpan Deadline { get; init; } = TimeSpan.MaxValue;

    /// <summary>The number of immediate retries before the first pause.</summary>
    public int Immediate { get; init; }

    public static RetrySchedule Every(TimeSpan pause) => new(pause, pause);

    /// <summary>A fixed number of attempts, without pauses.</summary>
    public static RetrySchedule Times(int attempts) => Every(TimeSpan.Zero) with { MaxAttempts = attempts };

    /// <summary>The pause after this many failed attempts (1 or more); null if the caller must give up.</summary>
    public TimeSpan? After(int failures, TimeSpan elapsed = default)
    {
        var doubled = failures <= Immediate ? 0 : First.Ticks * Math.Pow(2, Math.Min(failures - Immediate - 1, 62));
        var pause = doubled < Longest.Ticks ? TimeSpan.FromTicks((long)doubled) : Longest;
        return failures < MaxAttempts && elapsed <= Deadline - pause ? pause : null;
    }

    public bool MayRetry(int failures) => After(failures) is not null;

    /// <summary>Full jitter, so that clients that failed together do not retry together.</summary>
    public TimeSpan? Jittered(int failures, Prng random) =>
        After(failures) is { } limit ? random.Between(TimeSpan.Zero, limit) : null;
}
