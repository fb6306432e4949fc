using Trefoil.TimeSeries.Query;
using Trefoil.TimeSeries.Store;

namespace Trefoil.Node.Configuration;

/// <summary>Limits on time series and their queries, with their configuration keys.</summary>
internal sealed record PointLimits
{
    public QueryLimits Queries { get; init; } = new();

    public TimeSeriesOptions Store { get; init; } = new();

    public static IEnumerable<ConfigKey> Keys => [];
}
