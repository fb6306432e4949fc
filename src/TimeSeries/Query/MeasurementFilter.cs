using Trefoil.TimeSeries.InfluxQl;
using Trefoil.TimeSeries.Store;

namespace Trefoil.TimeSeries.Query;

/// <summary>The WHERE of SHOW MEASUREMENTS, which InfluxDB asks of whole measurements and not of series.</summary>
/// <remarks>
/// A comparison holds if the measurement has the tag and one of its values matches, or none for != and !~. Only series
/// with a point at the condition's times count. Owners are asked whether a series exists, as every release can answer.
/// </remarks>
internal sealed class MeasurementFilter(Statement.ShowSchema statement, SchemaCondition condition)
{
    private readonly (Expression? Times, Expression? Others) _terms = TimeConditions.Divide(condition.Whole);

    public List<Measurement> Of(List<Measurement> found) =>
        _terms.Others is { } others ? Where(found, others) : WithSeries(found, null);

    private List<Measurement> Where(List<Measurement> found, Expression term)
    {
        switch (term)
        {
            case Expression.Paren paren:
                return Where(found, paren.Inner);
            case Expression.Binary { Op: Operator.And } and:
                return Where(Where(found, and.Left), and.Right);
            case var _ when TimeConditions.AreIn(term):
                return WithSeries(found, term);
            case var _ when OfOneSeries(term) is { } wanted:
                return WithSeries(found, wanted);
            case Expression.Binary { Op: Operator.Or } or:
                var first = Where(found, or.Left);
                return [.. first, .. Where([.. found.Except(first)], or.Right)];
            default:
                var negative = TagComparison.Of(term)!;
                return WithSeries([.. found.Except(WithSeries(found, negative.HasValue))], negative.HasTag);
        }
    }

    /// <summary>What one series must satisfy to prove the term; null if one series cannot prove it.</summary>
    private static Expression? OfOneSeries(Expression term) => term switch
    {
        Expression.Paren paren => OfOneSeries(paren.Inner),
        Expression.Binary { Op: Operator.And } => null,
        Expression.Binary { Op: Operator.Or } or =>
            OfOneSeries(or.Left) is { } left && OfOneSeries(or.Right) is { } right
                ? new Expression.Binary(Operator.Or, left, right)
                : null,
        _ => TagComparison.Of(term) switch
        {
            null or { IsOfMeasurement: true } => term,
            { IsNegative: true } => null,
            var comparison => comparison.HasValue,
        },
    };

    private List<Measurement> WithSeries(List<Measurement> found, Expression? wanted)
    {
        var series = condition.Series(found, TimeConditions.And(wanted, _terms.Times), statement);
        var rows = found.Where(measurement => series(measurement).Count > 0).Select(RowOf).ToHashSet();
        return found.FindAll(measurement => rows.Contains(RowOf(measurement)));
    }

    /// <summary>Measurements of one name are one, unless the answer lists each policy.</summary>
    private (Policy? Policy, string Name) RowOf(Measurement measurement) =>
        (statement.Scope is null ? null : measurement.Policy, measurement.Name);
}
