using Trefoil.TimeSeries.Http;
using Trefoil.TimeSeries.Query;
using Trefoil.TimeSeries.Store;

namespace Trefoil.Node.Configuration;

/// <summary>Limits on time series and their queries, with their configuration keys.</summary>
/// <remarks>A key has the name that its error gives, which is InfluxDB's where InfluxDB has the limit.</remarks>
internal sealed record PointLimits
{
    /// <summary>Well below 65 536, since stored keys number fields with 16 bits.</summary>
    private const int MostFields = 30_000;

    public QueryLimits Queries { get; init; } = new();

    public TimeSeriesOptions Store { get; init; } = new();

    public int MaxQueries { get; init; } = new PortLimits().MaxQueries;

    public static IEnumerable<ConfigKey> Keys =>
    [
        OfStore("max_series_per_database", "series of one database",
            s => s.MaxSeriesPerDatabase, (s, v) => s with { MaxSeriesPerDatabase = v }),
        OfStore("max_values_per_tag", "values of one tag in one measurement",
            s => s.MaxValuesPerTag, (s, v) => s with { MaxValuesPerTag = v }),
        new ConfigKey.Number("max_fields_per_measurement", "time series: fields of one measurement", 1, MostFields,
            c => c.PointLimits.Store.MaxFieldsPerMeasurement,
            (c, v) => With(c, c.PointLimits.Store with { MaxFieldsPerMeasurement = v })),
        OfQueries("max_select_series", "series that one statement reads",
            q => q.MaxSeries, (q, v) => q with { MaxSeries = v }),
        new LargeNumberKey("max_select_point", "time series: values that one statement reads; 0: no limit",
            c => c.PointLimits.Queries.MaxPoints,
            (c, v) => With(c, c.PointLimits.Queries with { MaxPoints = v == 0 ? long.MaxValue : v })),
        OfQueries("max_select_rows", "rows that one statement reads or gives",
            q => q.MaxRows, (q, v) => q with { MaxRows = v }),
        OfQueries("max_select_buckets", "intervals of GROUP BY time()",
            q => q.MaxBuckets, (q, v) => q with { MaxBuckets = v }),
        new ConfigKey.Number("max_select_memory_mb",
            "time series: MiB that all queries together hold; 0: a quarter of the available memory", 0, int.MaxValue,
            c => c.PointLimits.Queries.Memory is var memory && memory == QueryMemory.Default
                ? 0
                : (int)(memory.Limit >> 20),
            (c, v) => With(c, c.PointLimits.Queries with
            {
                Memory = v == 0 ? QueryMemory.Default : new QueryMemory((long)v << 20),
            })),
        new ConfigKey.Number("query_timeout", "time series: seconds that one query may take", 1, 7 * 24 * 3600,
            c => (int)c.PointLimits.Queries.Timeout.TotalSeconds,
            (c, v) => With(c, c.PointLimits.Queries with { Timeout = TimeSpan.FromSeconds(v) })),
        new ConfigKey.Number("max_concurrent_queries", "time series: queries that run at once; others wait", 1, 1024,
            c => c.PointLimits.MaxQueries, (c, v) => c with { PointLimits = c.PointLimits with { MaxQueries = v } }),
    ];

    /// <summary>The limits of the port; those on bodies a gateway has too.</summary>
    public static PortLimits OfPort(NodeConfig config) => new()
    {
        MaxQueries = config.PointLimits.MaxQueries,
        MaxWriteBytes = config.Limits.Http.MaxWriteBytes,
        BodyMemory = config.Limits.Http.BodyMemory,
    };

    private static ConfigKey.Number OfStore(
        string name, string summary, Func<TimeSeriesOptions, int> get,
        Func<TimeSeriesOptions, int, TimeSeriesOptions> with) =>
        Count(name, summary, c => get(c.PointLimits.Store), (c, v) => With(c, with(c.PointLimits.Store, v)));

    private static ConfigKey.Number OfQueries(
        string name, string summary, Func<QueryLimits, int> get, Func<QueryLimits, int, QueryLimits> with) =>
        Count(name, summary, c => get(c.PointLimits.Queries), (c, v) => With(c, with(c.PointLimits.Queries, v)));

    private static ConfigKey.Number Count(
        string name, string summary, Func<NodeConfig, int> get, Func<NodeConfig, int, NodeConfig> with) =>
        new(name, $"time series: {summary}; 0: no limit", 0, int.MaxValue, get,
            (c, v) => with(c, v == 0 ? int.MaxValue : v));

    private static NodeConfig With(NodeConfig config, TimeSeriesOptions store) =>
        config with { PointLimits = config.PointLimits with { Store = store } };

    private static NodeConfig With(NodeConfig config, QueryLimits queries) =>
        config with { PointLimits = config.PointLimits with { Queries = queries } };
}
