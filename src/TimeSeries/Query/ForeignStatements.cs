using Trefoil.TimeSeries.InfluxQl;
using Trefoil.TimeSeries.Store;

namespace Trefoil.TimeSeries.Query;

/// <summary>Statements about what this server does not have.</summary>
internal static class ForeignStatements
{
    public static List<ResultSeries> Answer(Statement.Foreign statement, TimeSeriesOptions options) => statement switch
    {
        { Name: "SHOW DIAGNOSTICS" } => [Limits(options)],
        { Name: "SHOW SUBSCRIPTIONS" } => [],
        { Command: not null, Columns: { } columns } => [new ResultSeries("", columns)],

        // Programs send this to test a connection, so it must succeed.
        { Name: "SHOW STATS", Columns: { } columns } => [new ResultSeries("", columns)],
        _ => throw new QueryFailure($"{statement.Name} is not supported: {WhyNot(statement)}"),
    };

    /// <summary>In the place where InfluxDB shows them. 0 is unlimited.</summary>
    private static ResultSeries Limits(TimeSeriesOptions options)
    {
        static Cell Shown(int limit) => Cell.Of(limit == int.MaxValue ? 0L : limit);
        var series = new ResultSeries(
            "config-data", ["max-fields-per-measurement", "max-series-per-database", "max-values-per-tag"]);
        series.Add(
            Shown(options.MaxFieldsPerMeasurement), Shown(options.MaxSeriesPerDatabase),
            Shown(options.MaxValuesPerTag));
        return series;
    }

    private static string WhyNot(Statement.Foreign statement) => statement.Name switch
    {
        _ when statement.Command is not null => "this query engine runs without users",
        "DROP SHARD" => "shards are not spans of time here; use DELETE with a time condition",
        "SHOW SHARDS" or "SHOW SHARD GROUPS" => "shards are not spans of time here; 'trefoil ts shards' lists them",
        _ => "writes are not forwarded to subscribers; let the client write to each destination",
    };
}
