using Trefoil.TimeSeries.InfluxQl;

namespace Trefoil.TimeSeries.Query;

/// <summary>An expression made ready to be computed for many rows.</summary>
/// <param name="slots">A row's values; which expression is in which is the compiler's caller's matter.</param>
internal delegate Cell Formula(ReadOnlySpan<Cell> slots);

/// <summary>Makes formulas.</summary>
internal static class Formulas
{
    /// <param name="expression">What to compute.</param>
    /// <param name="slotOf">The slot that has the value of an expression; negative if it is to be computed.</param>
    /// <param name="floatDivision">See <see cref="Arithmetic.Compute"/>.</param>
    /// <param name="stop">Interrupts patterns.</param>
    public static Formula Compile(
        Expression expression, Func<Expression, int> slotOf, bool floatDivision, CancellationToken stop = default)
    {
        var slot = slotOf(expression);
        if (slot >= 0)
        {
            return slots => slots[slot];
        }

        Formula Inner(Expression inner) => Compile(inner, slotOf, floatDivision, stop);
        switch (expression)
        {
            case Expression.Paren paren:
                return Inner(paren.Inner);
            case Expression.Binary { Right: Expression.Pattern pattern } binary:
                var text = Inner(binary.Left);
                var wanted = binary.Op == Operator.Matches;
                return slots => text(slots) is { Kind: CellKind.Text } cell
                    ? Cell.Of(pattern.IsMatch(cell.Text, stop) == wanted)
                    : default;
            case Expression.Binary binary:
                var (op, left, right) = (binary.Op, Inner(binary.Left), Inner(binary.Right));
                return slots => Arithmetic.Compute(op, left(slots), right(slots), floatDivision);
            case Expression.Call call when MathFunctions.Has(call.Name):
                MathFunctions.CheckArity(call);
                Formula[] arguments = [.. call.Arguments.Select(Inner)];
                return arguments.Length == 1
                    ? slots => MathFunctions.Compute(call.Name, [arguments[0](slots)])
                    : slots => MathFunctions.Compute(call.Name, [arguments[0](slots), arguments[1](slots)]);
            default:
                var constant = Folding.Constant(expression) ?? default;
                return _ => constant;
        }
    }
}
