using Trefoil.Sharding.Routing;

namespace Trefoil.Node.TimeSeries;

/// <summary>Where a node's shards of points come from. Any thread.</summary>
internal interface IShardSource
{
    /// <summary>The newest map.</summary>
    ShardRouter Shards { get; }

    /// <inheritdoc cref="Trefoil.TimeSeries.Service.IPointHost.Serving"/>
    Task Serving { get; }

    /// <inheritdoc cref="Trefoil.TimeSeries.Service.IPointHost.NeedShards"/>
    void NeedShards();
}
