using Trefoil.TimeSeries.Http;
using Trefoil.TimeSeries.Query;
using Trefoil.TimeSeries.Store;

namespace Trefoil.Node.Configuration;

/// <summary>Limits on time series and their queries.</summary>
internal sealed record PointLimits
{
    public QueryLimits Queries { get; init; } = new();

    public TimeSeriesOptions Store { get; init; } = new();

    public int MaxQueries { get; init; } = new PortLimits().MaxQueries;

    /// <summary>The limits of the port; those on bodies a gateway has too.</summary>
    public static PortLimits OfPort(NodeConfig config) => new()
    {
        MaxQueries = config.PointLimits.MaxQueries,
        MaxWriteBytes = config.Limits.Http.MaxWriteBytes,
        BodyMemory = config.Limits.Http.BodyMemory,
    };
}
