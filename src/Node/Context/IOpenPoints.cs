using Trefoil.TimeSeries.Schema;

namespace Trefoil.Node.Context;

/// <summary>What the rest of a node needs to know of its open store of points. Any thread.</summary>
internal interface IOpenPoints
{
    /// <summary>What a node of a static cluster tells its peers in each call; null elsewhere.</summary>
    DeletionProgress? Deletions { get; }

    /// <summary>The memory of its series, measurements and fields.</summary>
    long CatalogBytes { get; }

    /// <summary>Why a call is refused: this store, or the caller's, may be outdated. Null if it is served.</summary>
    string? Refusal(DeletionProgress? caller);
}
