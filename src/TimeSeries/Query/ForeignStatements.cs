using Trefoil.TimeSeries.InfluxQl;

namespace Trefoil.TimeSeries.Query;

/// <summary>Statements about what this server does not have. A list is empty only where that is the truth.</summary>
internal static class ForeignStatements
{
    public static IReadOnlyList<ResultSeries> Answer(Statement.Foreign statement) => statement switch
    {
        { Name: "SHOW SUBSCRIPTIONS" } => [],
        { Command: not null, Columns: { } columns } => [new ResultSeries("", columns)],
        _ => throw new QueryFailure($"{statement.Name} is not supported: {WhyNot(statement)}"),
    };

    private static string WhyNot(Statement.Foreign statement) => statement.Name switch
    {
        _ when statement.Command is not null => "this query engine runs without users",
        "DROP SHARD" => "shards are not spans of time here; use DELETE with a time condition",
        "SHOW SHARDS" or "SHOW SHARD GROUPS" => "shards are not spans of time here; 'trefoil ts shards' lists them",
        "SHOW STATS" => "read the counters from /metrics",
        "SHOW DIAGNOSTICS" => "use /health, /metrics or 'trefoil cluster status'",
        _ => "writes are not forwarded to subscribers; let the client write to each destination",
    };
}
