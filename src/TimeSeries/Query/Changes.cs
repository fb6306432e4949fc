using Trefoil.TimeSeries.InfluxQl;
using Trefoil.TimeSeries.Store;

namespace Trefoil.TimeSeries.Query;

/// <summary>What a statement that changes something asks of the store.</summary>
internal static class Changes
{
    /// <summary>No timeout can end a deletion, since all nodes must apply it. So its cost has a limit.</summary>
    private const int MaxComparisons = 1000;

    public static StoreChange Of(Statement statement, SchemaQueries schema, long nowNs)
    {
        switch (statement)
        {
            case Statement.DropDatabase drop:
                return new StoreChange.DropDatabase(drop.Name);
            case Statement.DropMeasurement drop:
                return new StoreChange.DropMeasurement(schema.FindDatabase("").Name, drop.Name);
            case Statement.Delete delete:
                return Delete(delete, schema.FindDatabase("").Name, nowNs);
            default:
                throw new QueryFailure($"{statement.GetType().Name} is no change");
        }
    }

    private static StoreChange Delete(Statement.Delete delete, string database, long nowNs)
    {
        var (condition, range) = TimeRange.Split(delete.Condition, new Folding(nowNs, zone: null));
        if (TimeConditions.AreIn(condition))
        {
            throw new QueryFailure("a deletion cannot have time in an OR: delete each range in a statement of its own");
        }

        if (TagConditions.Rest(condition) is { } rest)
        {
            throw new QueryFailure($"fields not supported in WHERE clause during deletion: {rest}");
        }

        var series = SeriesSelector.Of(delete.Sources, condition);
        var patterns = delete.Sources.Count(source => source is Source.Measurement { Pattern: not null });
        if (patterns + (series.Where?.Comparisons ?? 0) > MaxComparisons)
        {
            throw new QueryFailure($"a deletion may have {MaxComparisons} patterns and comparisons, of which a list of "
                + "values of one tag is one: delete in parts");
        }

        if (SeriesSelector.TryParse(series.Text) is null)
        {
            throw new QueryFailure("the deletion is too long or too deeply nested to be stored: delete in parts");
        }

        if (!delete.WholeSeries)
        {
            return new StoreChange.Delete(database, series, range.From ?? TimeRange.Earliest, range.To ?? TimeRange.Latest);
        }

        return (range.From ?? range.To) is null
            ? new StoreChange.DropSeries(database, series)
            : throw new QueryFailure("DROP SERIES doesn't support time in WHERE clause");
    }
}
