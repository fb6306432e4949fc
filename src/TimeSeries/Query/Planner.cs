using Trefoil.TimeSeries.InfluxQl;
using Trefoil.TimeSeries.Store;

namespace Trefoil.TimeSeries.Query;

/// <summary>Turns a SELECT into a plan: checks it from the outside in, looks names up from the inside out.</summary>
/// <param name="points">What names stand for.</param>
/// <param name="request">Names the database where the statement does not.</param>
/// <param name="nowNs">What now() is for the whole statement.</param>
/// <param name="budget">Its limits.</param>
internal sealed class Planner(IPoints points, QueryRequest request, long nowNs, Budget budget)
{
    private const int BytesPerSource = 64;

    /// <summary>How far beyond its range the statement may read: a difference needs the neighboring interval.</summary>
    private Int128 _marginNs;

    public SelectPlan Plan(Statement.Select select)
    {
        if (select.Target is not null)
        {
            throw new QueryFailure("SELECT INTO is not allowed here: leave out the INTO clause");
        }

        return Resolve(Check(select, around: null), isNested: false);
    }

    /// <summary>The policy that a source means.</summary>
    public Policy FindPolicy(string database, string policy)
    {
        database = database.Length > 0 ? database : request.Database;
        if (database.Length == 0)
        {
            throw new QueryFailure("database name required");
        }

        var found = points.Find(database) ?? throw new QueryFailure($"database not found: {database}");
        policy = policy.Length > 0 ? policy : request.Policy;
        return found.Find(policy) ?? throw new QueryFailure(
            policy.Length > 0 ? $"retention policy not found: {policy}" : $"default retention policy not set for: {database}");
    }

    /// <summary>What is known of a statement from its text alone.</summary>
    private sealed record Checked(
        Statement.Select Select, Dimensions Dimensions, Expression? Condition, Windows Windows, TimeRange Own,
        bool Descending, string TimeColumn, IReadOnlyList<Checked?> Subqueries)
    {
        /// <summary>The terms of the condition that its subqueries inherit.</summary>
        public Expression? Times { get; } =
            Select.Sources.Any(source => source is Source.Subquery) ? TimeConditions.Divide(Condition).Times : null;
    }

    private Checked Check(Statement.Select select, Checked? around)
    {
        budget.Stop.ThrowIfCancellationRequested();
        var folding = new Folding(nowNs, select.Zone);
        var (condition, range) = TimeRange.Split(select.Condition, folding);
        if (condition?.All().OfType<Expression.Call>().FirstOrDefault(call => !MathFunctions.Has(call.Name)) is { } call)
        {
            throw new QueryFailure($"invalid function call in condition: {call}");
        }

        condition = TimeConditions.And(condition, around?.Times);
        var dimensions = Dimensions.Of(select, folding, nowNs);
        var isInherited = dimensions.IntervalNs == 0 && around?.Windows.HasInterval == true;
        range = new TimeRange(range.From ?? TimeRange.Earliest, range.To ?? (dimensions.IntervalNs > 0 ? nowNs : TimeRange.Latest));
        var own = range;
        range = around is null ? range : range.And(new TimeRange(around.Windows.From, around.Windows.To));
        var windows = isInherited
            ? around!.Windows.Over(range.From!.Value, range.To!.Value)
            : new Windows(dimensions.IntervalNs, dimensions.OffsetNs, select.Zone, range.From!.Value, range.To!.Value);
        budget.CheckBuckets(windows.Count);
        _marginNs += (Int128)windows.Interval * select.Fields.Select(field => field.Expression.All()
            .Count(part => part is Expression.Call inner && Functions.IsStream(inner.Name))).DefaultIfEmpty().Max();

        // Times are always shown, so a column of them only gives that one its name.
        var time = select.Fields.LastOrDefault(field => field is { Expression: Expression.Reference { Name: "time" }, Alias.Length: > 0 });
        select = select with
        {
            Fields = [.. select.Fields.Where(field => field.Expression is not Expression.Reference { Name: "time" })
                .Select(field => field with { Expression = new Folding(null, null).Fold(field.Expression) })],
        };
        select = around is not null && dimensions.IntervalNs > 0 && select.Fill.Kind == FillKind.Null ? select with { Fill = new Fill(FillKind.None) } : select;
        new SelectChecks(select, windows.HasInterval, isInherited).Run();
        select = around is null ? select : select with { Paging = Within(select.Paging, around) };
        var descending = select.Ascending == false;
        if (around is not null && select.Ascending is not null && descending != around.Descending)
        {
            throw new QueryFailure("subqueries must be ordered in the same direction as the query itself");
        }

        var outer = new Checked(select, dimensions, condition, windows, own, around?.Descending ?? descending, time?.Alias ?? "time", []);
        return outer with { Subqueries = [.. select.Sources.Select(source => source is Source.Subquery inner ? Check(inner.Select, outer) : null)] };
    }

    /// <summary>A query that passes on its subquery's rows needs no more of each series than its own LIMIT.</summary>
    private static Paging Within(Paging paging, Checked around)
    {
        var needed = FirstRows.Of(around.Select.Paging);
        if (needed == 0 || around.Condition is not null || (paging.Limit > 0 && paging.Limit <= needed))
        {
            return paging;
        }

        var hasFunctions = around.Select.Fields.SelectMany(field => field.Expression.All())
            .Any(part => part is Expression.Call call && !MathFunctions.Has(call.Name));
        return hasFunctions ? paging : paging with { Limit = needed };
    }

    private SelectPlan Resolve(Checked statement, bool isNested)
    {
        var select = statement.Select;
        List<PlannedSource> sources = [.. select.Sources.SelectMany((source, i) => source is Source.Measurement named
            ? Find(named, statement)
            : [new PlannedSource.Rows(Resolve(statement.Subqueries[i]!, isNested: true))])];
        var schema = new SourceSchema(sources, points);
        var dimensions = statement.Dimensions.Tags;
        IReadOnlyList<SelectField> fields =
            [.. select.Fields.SelectMany(field => Expand(field, dimensions, schema))
                .SelectMany(TagsOfTop)];
        foreach (var field in fields)
        {
            Typing.Of(field.Expression);
        }

        return new SelectPlan
        {
            Fields = fields,
            Sources = sources,
            Tags = Wildcards.Tags(dimensions, schema, budget.Stop),
            Condition = statement.Condition is null ? null : schema.Typed(statement.Condition),
            Windows = statement.Windows,
            Own = statement.Own,
            Fill = isNested && select.Fill.Kind == FillKind.Null ? new Fill(FillKind.None) : select.Fill,
            Paging = select.Paging,
            Descending = statement.Descending,
            Zone = select.Zone,
            TimeColumn = statement.TimeColumn,
        }.WithParts();
    }

    /// <summary>Wildcards multiply columns, at each level of subqueries again, so each column is counted.</summary>
    private IEnumerable<SelectField> Expand(
        SelectField field, IReadOnlyList<Expression> dimensions, SourceSchema schema)
    {
        budget.Stop.ThrowIfCancellationRequested();
        foreach (var column in Wildcards.Fields(field, dimensions, schema))
        {
            budget.Hold(column.Expression);
            budget.Hold(4 * Cell.BytesOf(ColumnNames.Of(column)));
            yield return column with { Expression = schema.Typed(column.Expression) };
        }
    }

    /// <summary>top(value, host, 3) shows the host too.</summary>
    private static IEnumerable<SelectField> TagsOfTop(SelectField field) =>
        field.Expression is Expression.Call { Name: "top" or "bottom" } call
            ? [field, .. call.Arguments.Skip(1).SkipLast(1).Select(tag => new SelectField(tag))]
            : [field];

    private IEnumerable<PlannedSource> Find(Source.Measurement source, Checked statement)
    {
        var range = new TimeRange(
            long.CreateSaturating(statement.Windows.From - _marginNs), long.CreateSaturating(statement.Windows.To + _marginNs));
        var found = points.Measurements(
            [FindPolicy(source.Database, source.Policy)], [source], range, known => HasAllNames(statement, known));
        budget.Hold(BytesPerSource * (found.Count + 1L));
        return found.Select(measurement => new PlannedSource.Points(measurement));
    }

    /// <summary>Whether the statement reads one measurement, has no wildcard, and names only what is known of it.</summary>
    private bool HasAllNames(Checked statement, IReadOnlyList<Measurement> known) =>
        statement.Select.Sources is [Source.Measurement { Pattern: null }] && known is [var measurement]
        && statement.Dimensions.Tags.All(tag => tag is Expression.Reference)
        && statement.Select.Fields.SelectMany(field => field.Expression.All())
            .Concat(statement.Condition?.All().OfType<Expression.Reference>() ?? [])
            .All(part => part is Expression.Reference { Name: var name }
                ? name == "time" || measurement.Find(name) is not null || points.TagKeys(measurement).Contains(name)
                : part is not (Expression.Wildcard or Expression.Pattern));
}
