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

    public IEnumerable<ResultSeries> Run(Statement.ShowSchema statement, long nowNs)
    {
        var condition = new SchemaCondition(statement.Condition, nowNs, points, budget);
        if (statement.Kind == SchemaKind.FieldKeys && TimeConditions.AreIn(condition.Whole))
        {
            throw new QueryFailure("SHOW FIELD KEY CARDINALITY doesn't support time in WHERE clause");
        }

        var found = ScopesOf(statement)
            .SelectMany(scope => points.Measurements(
                scope.Policies, scope.Sources, condition.Range,
                known => statement.Dimensions.Count == 0 && TagNames.Mistaken(condition.Whole, known, points) is null))
            .DistinctBy(measurement => (measurement.Policy, measurement.Name))
            .ToList();
        condition.Check(found);
        if (statement is { Kind: SchemaKind.Measurements, IsCardinality: false })
        {
            return Measurements(statement, new MeasurementFilter(statement, condition).Of(found));
        }

        if (statement is { Kind: SchemaKind.TagValues, IsCardinality: false } && condition.Whole is null
            && points is StoredPoints && found.DistinctBy(measurement => measurement.Name).Count() == found.Count)
        {
            return found.OrderBy(measurement => measurement.Name, StringComparer.Ordinal).SelectMany(one =>
                Values(one.Name, TagValues.Of(reader, one, statement.HasKey!, budget), statement.Paging));
        }

        var series = condition.Series(
            found, condition.Whole,
            statement.Dimensions.Count > 0 ? statement with { Kind = SchemaKind.Series } : statement);
        var measurements = found.GroupBy(measurement => measurement.Name).OrderBy(group => group.Key, StringComparer.Ordinal)
            .Select(group => (Name: group.Key, Series: Unite([.. group.SelectMany(series)]), Fields: group.SelectMany(measurement => measurement.Fields)))
            .Where(measurement => measurement.Series.Count > 0);
        return statement.IsCardinality ? Count(statement, GroupedBy(statement, found), measurements) : statement.Kind switch
        {
            SchemaKind.Series => One("", ["key"], statement.Paging.Cut(measurements.SelectMany(measurement => measurement.Series)).Select(series => new[] { Cell.Of(KeyOf(series)) })),
            SchemaKind.TagKeys => statement.Paging.CutSeries(measurements.SelectMany(measurement => One(
                measurement.Name, ["tagKey"],
                statement.Paging.Cut(TagKeys(measurement.Series).Where(key => statement.HasKey?.Invoke(key) != false))
                    .Select(key => new[] { Cell.Of(key) })))),
            SchemaKind.TagValues => measurements.SelectMany(measurement =>
                Values(measurement.Name, TagValues.Of(measurement.Series, statement.HasKey!), statement.Paging)),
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
    public static Predicate<string>? Names(IReadOnlyList<Source> sources)
    {
        var named = sources.OfType<Source.Measurement>().ToList();
        var names = named.Where(source => source.Pattern is null).Select(source => source.Name).ToHashSet();
        var patterns = named.FindAll(source => source.Pattern is not null);
        return sources.Count == 0 ? null : name => names.Contains(name) || patterns.Exists(source => source.Has(name));
    }

    /// <summary>Where a statement looks: policies of one database, each time with the sources to find there.</summary>
    private IEnumerable<(IReadOnlyList<Policy> Policies, IReadOnlyList<Source> Sources)> ScopesOf(
        Statement.ShowSchema statement)
    {
        if (statement.Scope is { HasAllDatabases: true } scope)
        {
            return reader.Databases.Where(database => scope.MayRead(database.Name))
                .Select(database => (database.Policies, statement.Sources));
        }

        if (statement.Sources.Count == 0)
        {
            return [(PoliciesOf(statement, "", ""), [])];
        }

        return statement.Sources.Cast<Source.Measurement>().GroupBy(source => (source.Database, source.Policy)).Select(
            same => (PoliciesOf(statement, same.Key.Database, same.Key.Policy), (IReadOnlyList<Source>)[.. same]));
    }

    /// <summary>
    /// As in InfluxDB, field keys are those of one policy, tag values and cardinalities those of the policy that a
    /// source names, and all else those of the database.
    /// </summary>
    private IReadOnlyList<Policy> PoliciesOf(Statement.ShowSchema statement, string sourceDatabase, string sourcePolicy)
    {
        var database = FindDatabase(sourceDatabase.Length > 0 ? sourceDatabase : statement.Database);
        var policy = statement switch
        {
            { Scope: { } scope } => scope.Policy,
            { Kind: SchemaKind.FieldKeys } => sourcePolicy,
            { Kind: SchemaKind.TagValues } or { IsCardinality: true } when sourcePolicy.Length > 0 => sourcePolicy,
            _ => null,
        };
        return policy is null
            ? database.Policies
            : [new Planner(points, request, 0, budget).FindPolicy(database.Name, policy)];
    }

    private IEnumerable<ResultSeries> Measurements(Statement.ShowSchema statement, IEnumerable<Measurement> shown)
    {
        if (statement.Scope is null)
        {
            var names = shown.Select(measurement => measurement.Name).Distinct().Order(StringComparer.Ordinal);
            return One("measurements", ["name"], statement.Paging.Cut(names).Select(name => new[] { Cell.Of(name) }));
        }

        // By name, since nodes may have learned of the policies in different orders.
        var rows = shown.OrderBy(one => one.Policy.Database.Name, StringComparer.Ordinal)
            .ThenBy(one => one.Policy.Settings.Name, StringComparer.Ordinal)
            .ThenBy(one => one.Name, StringComparer.Ordinal)
            .Select(Cell[] (one) =>
                [Cell.Of(one.Name), Cell.Of(one.Policy.Database.Name), Cell.Of(one.Policy.Settings.Name)]);
        return One("measurements", ["name", "database", "retention policy"], statement.Paging.Cut(rows));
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

    private IReadOnlyList<string> GroupedBy(Statement.ShowSchema statement, IReadOnlyList<Measurement> found) =>
        statement.Dimensions.Count == 0 ? []
        : statement.Dimensions.All(one => one is Expression.Reference or Expression.Wildcard or Expression.Pattern)
            ? Wildcards.Tags(
                statement.Dimensions, new([.. found.Select(one => new PlannedSource.Points(one))], points), budget.Stop)
            : throw new QueryFailure("a cardinality can only be grouped by tags");

    /// <summary>A count for each measurement and group of tags, or one for all measurements.</summary>
    private IEnumerable<ResultSeries> Count(
        Statement.ShowSchema statement, IReadOnlyList<string> tags,
        IEnumerable<(string Name, List<Series> Series, IEnumerable<Field> Fields)> measurements)
    {
        var isPlain = statement is { IsExact: false, Sources: [], Condition: null, Dimensions: [] }
            && statement.Paging == default && statement.Kind is SchemaKind.Measurements or SchemaKind.Series;
        var isTotal = isPlain || statement.Kind == SchemaKind.Measurements;
        var counts = new SortedDictionary<Group, long>();
        if (isPlain)
        {
            counts[new Group("", [])] = 0;
        }

        foreach (var (name, all, fields) in measurements)
        {
            foreach (var series in all.GroupBy(one => string.Join('\0', tags.Select(tag => one[tag]))))
            {
                budget.Hold(256 + (32L * tags.Count));
                var group = new Group(isTotal ? "" : name, [.. tags.Select(tag => new Tag(tag, series.First()[tag]))]);
                counts[group] = counts.GetValueOrDefault(group) + statement.Kind switch
                {
                    SchemaKind.Measurements => 1,
                    SchemaKind.Series => series.Count(),
                    SchemaKind.TagKeys => TagKeys([.. series]).Count(),
                    SchemaKind.TagValues => TagValues.Of([.. series], statement.HasKey!).Length,
                    _ => FieldKeys(fields).Count(),
                };
            }
        }

        // LIMIT and OFFSET count the rows of a series, and each has one.
        foreach (var (group, count) in statement.Paging.Offset > 0 ? [] : counts.Where(c => isPlain || c.Value > 0))
        {
            var column = isPlain ? "cardinality estimation" : "count";
            var series = new ResultSeries(group.Name, [column]) { Tags = group.Tags };
            series.Add(Cell.Of(count));
            yield return series;
        }
    }

    private static IEnumerable<string> TagKeys(List<Series> series) =>
        series.SelectMany(one => one.Tags.Select(tag => tag.Key)).Distinct().Order(StringComparer.Ordinal);

    private List<ResultSeries> Values(string name, Tag[] tags, Paging paging)
    {
        var series = new ResultSeries(name, ["key", "value"]);
        var shown = tags.AsSpan((int)Math.Min(paging.Offset, tags.Length));
        shown = paging.Limit > 0 && paging.Limit < shown.Length ? shown[..(int)paging.Limit] : shown;
        foreach (var (key, value) in shown)
        {
            ReadOnlySpan<Cell> row = [Cell.Of(key), Cell.Of(value)];
            budget.Hold(ResultSeries.BytesOf(row));
            series.Add(row);
        }

        return series.Count > 0 ? [series] : [];
    }

    private static IEnumerable<Field> FieldKeys(IEnumerable<Field> fields) => fields.DistinctBy(field => (field.Name, field.Type)).OrderBy(field => field.Name, StringComparer.Ordinal);

    /// <summary>The series as line protocol writes it: a space, a comma and, in tags, an equals sign have a backslash before them.</summary>
    private static string KeyOf(Series series)
    {
        static string Escape(string text, string special) => string.Concat(text.Select(c => special.Contains(c, StringComparison.Ordinal) ? $"\\{c}" : $"{c}"));
        return Escape(series.Measurement.Name, ", ") + string.Concat(series.Tags.Select(tag => $",{Escape(tag.Key, ", =")}={Escape(tag.Value, ", =")}"));
    }
}
