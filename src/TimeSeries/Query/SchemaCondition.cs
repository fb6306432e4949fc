using Trefoil.TimeSeries.InfluxQl;
using Trefoil.TimeSeries.Store;

namespace Trefoil.TimeSeries.Query;

/// <summary>The WHERE of a SHOW statement. Each of its terms is applied, or the statement is refused.</summary>
internal sealed class SchemaCondition
{
    private readonly IPoints _points;
    private readonly Budget _budget;

    /// <summary>With time in an OR the points are read, and the condition may be anything that SELECT takes.</summary>
    private readonly bool _readsPoints;

    public SchemaCondition(Expression? written, long nowNs, IPoints points, Budget budget)
    {
        var (rest, range) = TimeRange.Split(written, new Folding(nowNs, null));
        (_points, _budget, _readsPoints) = (points, budget, TimeConditions.AreIn(rest));
        (Whole, Range) = (TimeConditions.Join(rest, range), range);
        if (!_readsPoints && TagConditions.Rest(rest) is { } other and not Expression.Boolean)
        {
            throw new QueryFailure($"invalid tag comparison in SHOW: {other}. Compare a tag by = or != with a text in "
                + "single quotes, or by =~ or !~ with a pattern; for fields use SELECT");
        }
    }

    /// <summary>With its times; null if all series count.</summary>
    public Expression? Whole { get; }

    public TimeRange Range { get; }

    /// <summary>Refuses a name that is compared like a tag, but is something else in these measurements.</summary>
    public void Check(IReadOnlyList<Measurement> measurements)
    {
        if (!_readsPoints && TagNames.Mistaken(Whole, measurements, _points) is { } name)
        {
            throw new QueryFailure(name == TagNames.OfKey
                ? $"invalid tag comparison in SHOW: {name} is not supported; use WITH KEY"
                : $"invalid tag comparison in SHOW: {Quoting.Name(name)} is a field; for fields use SELECT");
        }
    }

    /// <summary>As <see cref="IPoints.Series"/>, for <see cref="Whole"/> or a condition made of its terms.</summary>
    public Func<Measurement, IReadOnlyList<Series>> Series(
        IEnumerable<Measurement> measurements, Expression? condition, Statement.ShowSchema statement)
    {
        var asked = new List<(Measurement Measurement, Expression? Condition)>();
        foreach (var measurement in measurements)
        {
            _budget.Stop.ThrowIfCancellationRequested();
            _budget.Hold(condition);
            var own = condition is null ? null : For(measurement, condition);
            if (own is not Expression.Boolean { Value: false })
            {
                asked.Add((measurement, own is Expression.Boolean ? null : own));
            }
        }

        var (series, possible) = (_points.Series(asked, statement), asked.Select(one => one.Measurement).ToHashSet());
        return measurement => possible.Contains(measurement) ? series(measurement) : [];
    }

    /// <summary>Gives names their types, and decides the comparisons with the measurement's name.</summary>
    private Expression For(Measurement measurement, Expression condition)
    {
        var decided = new Folding(null, null).Fold(condition.Rewrite(term => Decided(measurement, term)));
        return _readsPoints
            ? new SourceSchema([new PlannedSource.Points(measurement)], _points).Typed(decided)
            : decided.Rewrite(AsTag);
    }

    private Expression.Boolean? Decided(Measurement measurement, Expression term) =>
        TagComparison.Of(term) is { IsOfMeasurement: true } comparison
        && !TagNames.IsTag(TagNames.OfMeasurement, [measurement], _points)
            ? new(comparison.Matches(measurement.Name, _budget.Stop) != comparison.IsNegative)
            : null;

    private static Expression.Reference? AsTag(Expression part) =>
        part is Expression.Reference { Type: DataType.Unknown } name ? name with { Type = DataType.Tag } : null;
}
