using Trefoil.TimeSeries.InfluxQl;
using Trefoil.TimeSeries.Store;

namespace Trefoil.TimeSeries.Query;

/// <summary>A SELECT with everything looked up: measurements, types, columns, times.</summary>
internal sealed class SelectPlan
{
    /// <summary>The columns, wildcards expanded and references typed.</summary>
    public required IReadOnlyList<SelectField> Fields { get; init; }

    /// <summary>Measurements of the store, and queries within this one.</summary>
    public required IReadOnlyList<PlannedSource> Sources { get; init; }

    /// <summary>Keys of the tags to group by, in order, each once.</summary>
    public required IReadOnlyList<string> Tags { get; init; }

    /// <summary>What is to hold for a point, times aside; null means nothing.</summary>
    public required Expression? Condition { get; init; }

    public required Windows Windows { get; init; }

    /// <summary>What the query's own condition says of time; <see cref="Windows"/> keeps to the query around it too.</summary>
    public required TimeRange Own { get; init; }

    public required Fill Fill { get; init; }

    public required Paging Paging { get; init; }

    public required bool Descending { get; init; }

    public required TimeZoneInfo? Zone { get; init; }

    /// <summary>The name of the column with times.</summary>
    public string TimeColumn { get; init; } = "time";

    /// <summary>Every call in the columns that is no function of a row, each once, in the order in which they are written.</summary>
    public IReadOnlyList<Expression.Call> Calls { get; private init; } = [];

    /// <summary>Every field and tag that stands in the columns by itself, each once.</summary>
    public IReadOnlyList<Expression.Reference> References { get; private init; } = [];

    /// <summary>The columns after the time, as they are shown.</summary>
    public IReadOnlyList<string> Columns { get; private init; } = [];

    /// <summary>It reads the rows of queries within it.</summary>
    public bool HasSubqueries { get; private init; }

    /// <summary>With its columns taken apart into what has to be read and what is computed from it.</summary>
    public SelectPlan WithParts()
    {
        var (calls, references) = (new Dictionary<string, Expression.Call>(), new Dictionary<string, Expression.Reference>());
        void Collect(Expression expression) => expression.Rewrite(part =>
        {
            switch (part)
            {
                case Expression.Call call when !MathFunctions.Has(call.Name):
                    calls.TryAdd(call.ToString(), call);
                    return part;
                case Expression.Reference reference:
                    references.TryAdd(reference.ToString(), reference);
                    return part;
                default:
                    return null;
            }
        });
        foreach (var field in Fields)
        {
            Collect(field.Expression);
        }

        return new SelectPlan
        {
            Fields = Fields,
            Sources = Sources,
            Tags = Tags,
            Condition = Condition,
            Windows = Windows,
            Own = Own,
            Fill = Fill,
            Paging = Paging,
            Descending = Descending,
            Zone = Zone,
            TimeColumn = TimeColumn,
            HasSubqueries = Sources.Any(source => source is PlannedSource.Rows),
            Calls = [.. calls.Values],
            References = [.. references.Values],
            Columns = ColumnNames.Of(Fields),
        };
    }
}

/// <summary>What a plan reads from.</summary>
internal abstract record PlannedSource
{
    private PlannedSource()
    {
    }

    /// <summary>The points of a measurement.</summary>
    public sealed record Points(Measurement Measurement) : PlannedSource;

    /// <summary>The rows of a query.</summary>
    public sealed record Rows(SelectPlan Plan) : PlannedSource;
}
