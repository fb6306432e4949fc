using Trefoil.Assertions.Engine;

namespace Trefoil.Assertions.Http;

/// <summary>The configurable limits of the API.</summary>
internal sealed record ApiLimits
{
    public static ApiLimits Default { get; } = new();

    public int MaxBatchLines { get; init; } = 10_000;

    public int MaxBatchBytes { get; init; } = BatchRoute.MaxBytes;

    public int MaxFeeds { get; init; } = 1000;

    /// <summary>How much one question may look at.</summary>
    public EngineLimits Reads { get; init; } = EngineLimits.Default;
}
