using Trefoil.TimeSeries.Schema;

namespace Trefoil.Node.Context;

/// <summary>What the calls between nodes need to know of a node's open store of points. Any thread.</summary>
internal interface IOpenPoints
{
    /// <summary>What a node of a static cluster tells its peers in each call; null elsewhere.</summary>
    DeletionProgress? Deletions { get; }

    /// <summary>Why a call is refused: this store, or the caller's, may be outdated. Null if it is served.</summary>
    string? Refusal(DeletionProgress? caller);
}
