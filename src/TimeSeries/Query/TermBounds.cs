using Trefoil.TimeSeries.InfluxQl;

namespace Trefoil.TimeSeries.Query;

/// <summary>A term can hold only if the key of a reference's value is between two keys, both included.</summary>
internal sealed record TermBounds(Expression.Reference Reference, double Low, double High)
{
    /// <summary>Equal values have equal keys, and those of numbers keep their order. Others may share a key.</summary>
    public static double KeyOf(Cell cell) => cell.Kind switch
    {
        CellKind.Text => cell.Text.GetHashCode(StringComparison.Ordinal),
        CellKind.Float when double.IsNaN(cell.Float) => double.NegativeInfinity,
        _ => cell.Number,
    };

    /// <summary>What the comparisons of an AND say of each reference.</summary>
    public static List<TermBounds> Of(IEnumerable<Expression> comparisons) =>
    [
        .. comparisons.Select(Of).OfType<TermBounds>().GroupBy(
            bounds => bounds.Reference,
            (reference, all) => new TermBounds(reference, all.Max(each => each.Low), all.Min(each => each.High))),
    ];

    private static TermBounds? Of(Expression comparison) => comparison switch
    {
        Expression.Binary(var op, Expression.Reference left, var right) => Of(left, op, Folding.Constant(right)),
        Expression.Binary(var op, var left, Expression.Reference right) =>
            Of(right, op.Mirrored(), Folding.Constant(left)),
        _ => null,
    };

    private static TermBounds? Of(Expression.Reference reference, Operator op, Cell? constant) => (op, constant) switch
    {
        (Operator.Equal, { } value) when value.IsNumber || value.Kind == CellKind.Text =>
            new(reference, KeyOf(value), KeyOf(value)),
        (Operator.Less or Operator.LessOrEqual, { IsNumber: true } value) =>
            new(reference, double.NegativeInfinity, KeyOf(value)),
        (Operator.Greater or Operator.GreaterOrEqual, { IsNumber: true } value) =>
            new(reference, KeyOf(value), double.PositiveInfinity),
        _ => null,
    };
}
