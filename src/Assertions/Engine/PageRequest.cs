using Trefoil.Assertions.Store;

namespace Trefoil.Assertions.Engine;

/// <summary>One page of a query result: at most <paramref name="Limit"/> items after <paramref name="After"/>, the end
/// of the previous page (null for the first). <paramref name="Ended"/> cancels the query, which then throws.</summary>
internal sealed record PageRequest(ClaimKey? After, int Limit, CancellationToken Ended = default)
{
    /// <summary>Limits on how much a query examines.</summary>
    public EngineLimits Limits { get; init; } = EngineLimits.Default;

    /// <summary>The models that the reliability lens uses.</summary>
    internal ModelCatalog Models { get; init; } = ModelCatalog.Empty;
}
