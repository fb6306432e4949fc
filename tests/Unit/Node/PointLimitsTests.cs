using Trefoil.Node.Configuration;
using Xunit;

namespace Trefoil.Unit.Node;

public sealed class PointLimitsTests : IDisposable
{
    private readonly string _path = Path.GetTempFileName();

    public void Dispose() => File.Delete(_path);

    [Fact]
    public void Every_limit_that_an_error_names_is_a_key()
    {
        File.WriteAllText(_path, """
            max_series_per_database = 0
            max_values_per_tag = 2
            max_fields_per_measurement = 3
            max_select_series = 4
            max_select_point = 50000000000
            max_select_rows = 6
            max_select_buckets = 7
            max_select_memory_mb = 8192
            query_timeout = 9
            """);

        var config = ConfigLoader.Load(_path, new Dictionary<string, string>(), [], out var problems);

        Assert.Empty(problems);
        var (store, queries) = (config!.PointLimits.Store, config.PointLimits.Queries);
        Assert.Equal(
            (int.MaxValue, 2, 3), (store.MaxSeriesPerDatabase, store.MaxValuesPerTag, store.MaxFieldsPerMeasurement));
        Assert.Equal(
            (4, 50_000_000_000, 6, 7), (queries.MaxSeries, queries.MaxPoints, queries.MaxRows, queries.MaxBuckets));
        Assert.Equal((8L << 30, TimeSpan.FromSeconds(9)), (queries.Memory.Limit, queries.Timeout));
    }
}
