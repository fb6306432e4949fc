using Trefoil.TimeSeries.InfluxQl;
using Trefoil.TimeSeries.Model;
using Trefoil.TimeSeries.Store;

namespace Trefoil.TimeSeries.Query;

/// <summary>SHOW: what there is, not what it says.</summary>
internal sealed class SchemaQueries(StoreReader reader, IPoints points, QueryRequest request, Budget budget)
{
    public ResultSeries Databases()
    {
        var series = new ResultSeries("databases", ["name"]);
        foreach (var database in reader.Databases.Where(database => request.ShowsDatabase?.Invoke(database.Name) != false))
        {
            series.Add(Cell.Of(database.Name));
        }

        return series;
    }

    public ResultSeries Policies(Statement.ShowPolicies statement)
    {
        var database = FindDatabase(statement.Database);
        var series = new ResultSeries("", ["name", "duration", "shardGroupDuration", "replicaN", "default"]);
        foreach (var policy in database.Policies)
        {
            var settings = policy.Settings;
            series.Add(
                Cell.Of(settings.Name), Cell.Of(Durations.Clock(settings.DurationNs)), Cell.Of(Durations.Clock(settings.ShardGroupDurationNs)),
                Cell.Of((long)settings.Replicas), Cell.Of(policy == database.Default));
        }

        return series;
    }

    public IEnumerable<ResultSeries> Run(Statement.ShowSchema statement)
    {
        var (condition, range) = TimeRange.Split(statement.Condition, new Folding(null, null));
        if ((range.From ?? range.To) is not null && statement.Kind == SchemaKind.Measurements)
        {
            throw new QueryFailure("SHOW MEASUREMENTS doesn't support time in WHERE clause");
        }

        var database = FindDatabase(statement.Database);
        var found = points.Measurements(database.Policies, statement.Sources);
        var series = points.Series([.. found.Select(measurement => (measurement, Typed(condition, measurement)))], statement);
        var measurements = found.GroupBy(measurement => measurement.Name).OrderBy(group => group.Key, StringComparer.Ordinal)
            .Select(group => (Name: group.Key, Series: Unite([.. group.SelectMany(series)]), Fields: group.SelectMany(measurement => measurement.Fields)))
            .Where(measurement => measurement.Series.Count > 0);
        return statement.IsCardinality ? Count(statement, [.. measurements]) : statement.Kind switch
        {
            SchemaKind.Measurements => One("measurements", ["name"], statement.Paging.Cut(measurements).Select(measurement => new[] { Cell.Of(measurement.Name) })),
            SchemaKind.Series => One("", ["key"], statement.Paging.Cut(measurements.SelectMany(measurement => measurement.Series)).Select(series => new[] { Cell.Of(KeyOf(series)) })),
            SchemaKind.TagKeys => statement.Paging.CutSeries(measurements.SelectMany(measurement =>
                One(measurement.Name, ["tagKey"], statement.Paging.Cut(TagKeys(measurement.Series)).Select(key => new[] { Cell.Of(key) })))),
            SchemaKind.TagValues => measurements.SelectMany(measurement => One(
                measurement.Name, ["key", "value"],
                statement.Paging.Cut(TagValues(measurement.Series, statement.HasKey!)).Select(tag => new[] { Cell.Of(tag.Key), Cell.Of(tag.Value) }))),
            _ => measurements.SelectMany(measurement => One(
                measurement.Name, ["fieldKey", "fieldType"],
                statement.Paging.Cut(FieldKeys(measurement.Fields)).Select(field => new[] { Cell.Of(field.Name), Cell.Of(field.Type.Name()) }))),
        };
    }

    /// <summary>The database of a name, or the request's.</summary>
    public Database FindDatabase(string name)
    {
        name = name.Length > 0 ? name : request.Database;
        return reader.Find(name) ?? throw new QueryFailure(name.Length == 0 ? "database name required" : $"database not found: {name}");
    }

    /// <summary>Whether a measurement is among those a statement names; it names all if it names none.</summary>
    public static Predicate<string>? Names(IReadOnlyList<Source> sources) => sources.Count == 0 ? null : name => sources.OfType<Source.Measurement>()
        .Any(source => source.Has(name));

    private Expression? Typed(Expression? condition, Measurement measurement)
    {
        budget.Hold(condition);
        return condition is null
            ? null
            : new SourceSchema([new PlannedSource.Points(measurement)], points).Typed(condition);
    }

    /// <summary>Series that several policies have are one here.</summary>
    private static List<Series> Unite(List<Series> found) => found.Count == 0 || found.TrueForAll(series => series.Measurement == found[0].Measurement)
        ? found
        : [.. found.DistinctBy(KeyOf).OrderBy(KeyOf, StringComparer.Ordinal)];

    private IEnumerable<ResultSeries> One(string name, IReadOnlyList<string> columns, IEnumerable<Cell[]> rows)
    {
        var series = new ResultSeries(name, columns);
        foreach (var row in rows)
        {
            budget.Hold(ResultSeries.BytesOf(row));
            series.Add(row);
        }

        return series.Count > 0 ? [series] : [];
    }

    private static IEnumerable<ResultSeries> Count(
        Statement.ShowSchema statement, List<(string Name, List<Series> Series, IEnumerable<Field> Fields)> measurements)
    {
        ResultSeries One(string name, string column, long count)
        {
            var series = new ResultSeries(name, [column]);
            series.Add(Cell.Of(count));
            return series;
        }

        var isPlain = !statement.IsExact && statement.Sources.Count == 0 && statement.Condition is null;
        return statement.Kind switch
        {
            SchemaKind.Measurements => [One("", isPlain ? "cardinality estimation" : "count", measurements.Count)],
            SchemaKind.Series when isPlain => [One("", "cardinality estimation", measurements.Sum(measurement => measurement.Series.Count))],
            SchemaKind.Series => measurements.Select(measurement => One(measurement.Name, "count", measurement.Series.Count)),
            SchemaKind.TagKeys => measurements.Select(measurement => One(measurement.Name, "count", TagKeys(measurement.Series).Count())),
            SchemaKind.TagValues => measurements.Select(measurement => One(measurement.Name, "count", TagValues(measurement.Series, statement.HasKey!).Count())),
            _ => measurements.Select(measurement => One(measurement.Name, "count", FieldKeys(measurement.Fields).Count())),
        };
    }

    private static IEnumerable<string> TagKeys(List<Series> series) =>
        series.SelectMany(one => one.Tags.Select(tag => tag.Key)).Distinct().Order(StringComparer.Ordinal);

    private static IEnumerable<Tag> TagValues(List<Series> series, Func<string, bool> hasKey) => series.SelectMany(one => one.Tags.Where(tag => hasKey(tag.Key))).Distinct()
        .OrderBy(tag => tag.Key, StringComparer.Ordinal).ThenBy(tag => tag.Value, StringComparer.Ordinal);

    private static IEnumerable<Field> FieldKeys(IEnumerable<Field> fields) => fields.DistinctBy(field => (field.Name, field.Type)).OrderBy(field => field.Name, StringComparer.Ordinal);

    /// <summary>The series as line protocol writes it: a space, a comma and, in tags, an equals sign have a backslash before them.</summary>
    private static string KeyOf(Series series)
    {
        static string Escape(string text, string special) => string.Concat(text.Select(c => special.Contains(c, StringComparison.Ordinal) ? $"\\{c}" : $"{c}"));
        return Escape(series.Measurement.Name, ", ") + string.Concat(series.Tags.Select(tag => $",{Escape(tag.Key, ", =")}={Escape(tag.Value, ", =")}"));
    }
}
