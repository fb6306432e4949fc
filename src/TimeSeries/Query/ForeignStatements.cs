using Trefoil.TimeSeries.InfluxQl;

namespace Trefoil.TimeSeries.Query;

/// <summary>Statements about what this server does not have.</summary>
internal static class ForeignStatements
{
    public static IReadOnlyList<ResultSeries> Answer(Statement.Foreign statement) => statement switch
    {
        { Name: "SHOW SUBSCRIPTIONS" } => [],
        { Command: not null, Columns: { } columns } => [new ResultSeries("", columns)],

        // Programs send these to test a connection, so they must succeed.
        { Name: "SHOW STATS" or "SHOW DIAGNOSTICS", Columns: { } columns } => [new ResultSeries("", columns)],
        _ => throw new QueryFailure($"{statement.Name} is not supported: {WhyNot(statement)}"),
    };

    private static string WhyNot(Statement.Foreign statement) => statement.Name switch
    {
        _ when statement.Command is not null => "this query engine runs without users",
        "DROP SHARD" => "shards are not spans of time here; use DELETE with a time condition",
        "SHOW SHARDS" or "SHOW SHARD GROUPS" => "shards are not spans of time here; 'trefoil ts shards' lists them",
        _ => "writes are not forwarded to subscribers; let the client write to each destination",
    };
}
