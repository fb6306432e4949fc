using Trefoil.TimeSeries.InfluxQl;

namespace Trefoil.TimeSeries.Query;

/// <summary>Computes what is constant in an expression: now() - 1h, 60 * 60, '2020-01-01' + 1d.</summary>
/// <param name="nowNs">What now() is; null leaves it as it is.</param>
/// <param name="zone">Of times without an offset; null is UTC.</param>
internal sealed class Folding(long? nowNs, TimeZoneInfo? zone)
{
    public TimeZoneInfo? Zone => zone;

    public Expression Fold(Expression expression)
    {
        var folded = FoldInside(expression);
        return folded is Expression.Paren paren ? paren.Inner : folded;
    }

    private Expression FoldInside(Expression expression)
    {
        switch (expression)
        {
            case Expression.Paren paren:
                var inner = FoldInside(paren.Inner);
                return inner is Expression.Binary ? new Expression.Paren(inner) : inner;
            case Expression.Call { Name: "now", Arguments.Count: 0 } when nowNs is { } now:
                return new Expression.Time(now);
            case Expression.Call call:
                MathFunctions.CheckArity(call);
                Expression[] arguments = [.. call.Arguments.Select(FoldInside)];
                return MathFunctions.Has(call.Name) && arguments.All(one => Constant(one) is { IsNumber: true })
                    ? Literal(MathFunctions.Compute(call.Name, [.. arguments.Select(argument => Constant(argument)!.Value)])) ?? call
                    : call with { Arguments = arguments };
            case Expression.Binary binary:
                return FoldBinary(binary with { Left = FoldInside(binary.Left), Right = FoldInside(binary.Right) });
            default:
                return expression;
        }
    }

    /// <summary>Folds one operator whose sides are folded already.</summary>
    public Expression FoldBinary(Expression.Binary binary)
    {
        var (op, left, right) = binary;
        if (op.IsLogical())
        {
            var absorbing = op == Operator.Or; // true OR x, false AND x
            return IsBoolean(left, absorbing) || IsBoolean(right, absorbing) ? new Expression.Boolean(absorbing)
                : IsBoolean(left, !absorbing) ? right
                : IsBoolean(right, !absorbing) ? left
                : binary;
        }

        if (left is not Expression.Literal || right is not Expression.Literal)
        {
            return binary;
        }

        if (left is Expression.Duration or Expression.Time || right is Expression.Duration or Expression.Time)
        {
            return FoldTime(binary);
        }

        return Constant(left) is { } a && Constant(right) is { } b && Literal(Arithmetic.Compute(op, a, b, floatDivision: true)) is { } result ? result : binary;
    }

    /// <summary>What durations and times come to: a time and a duration are a time, two times have a duration between them.</summary>
    private Expression FoldTime(Expression.Binary binary)
    {
        var (left, right) = (Instant(binary.Left), Instant(binary.Right));
        switch (binary.Op, left, right)
        {
            case (Operator.Add, Expression.Duration a, Expression.Duration b):
                return new Expression.Duration(a.Ns + b.Ns);
            case (Operator.Subtract, Expression.Duration a, Expression.Duration b):
                return new Expression.Duration(a.Ns - b.Ns);
            case (Operator.Add, _, _) when Ns(left) is { } a && Ns(right) is { } b && (left is Expression.Duration || right is Expression.Duration or Expression.Integer):
                return new Expression.Time(a + b);
            case (Operator.Subtract, _, Expression.Duration or Expression.Integer) when Ns(left) is { } a && Ns(right) is { } b:
                return new Expression.Time(a - b);
            case (Operator.Subtract, Expression.Time a, Expression.Time b):
                return new Expression.Duration(a.Ns - b.Ns);
            case (Operator.Multiply, Expression.Duration a, Expression.Integer or Expression.Number):
                return new Expression.Duration(a.Ns * (long)Constant(right)!.Value.Number);
            case (Operator.Divide, Expression.Duration a, Expression.Integer or Expression.Number):
                var divisor = (long)Constant(right)!.Value.Number;
                return new Expression.Duration(divisor switch { 0 => 0, -1 => -a.Ns, _ => a.Ns / divisor });
            case ( >= Operator.Equal, _, _) when left.GetType() == right.GetType():
                return Literal(Arithmetic.Compute(binary.Op, Cell.Of(Ns(left)!.Value), Cell.Of(Ns(right)!.Value), floatDivision: false)) ?? binary;
            default:
                return binary;
        }
    }

    /// <summary>A text that is a time, as the time it is.</summary>
    private Expression Instant(Expression expression) =>
        expression is Expression.Text text && TimeText.Parse(text.Value, zone) is { } ns ? new Expression.Time(ns) : expression;

    private static long? Ns(Expression expression) => expression switch
    {
        Expression.Time time => time.Ns,
        Expression.Duration duration => duration.Ns,
        Expression.Integer integer => integer.Value,
        _ => null,
    };

    private static bool IsBoolean(Expression expression, bool value) => expression is Expression.Boolean boolean && boolean.Value == value;

    /// <summary>The value of a literal that has one of a cell's kinds.</summary>
    public static Cell? Constant(Expression expression) => expression switch
    {
        Expression.Number number => Cell.Of(number.Value),
        Expression.Integer integer => Cell.Of(integer.Value),
        Expression.Unsigned unsigned => Cell.Of(unsigned.Value),
        Expression.Boolean boolean => Cell.Of(boolean.Value),
        Expression.Text text => Cell.Of(text.Value),
        _ => null,
    };

    private static Expression? Literal(Cell cell) => cell.Kind switch
    {
        CellKind.Float => new Expression.Number(cell.Float),
        CellKind.Integer => new Expression.Integer(cell.Integer),
        CellKind.Unsigned => new Expression.Unsigned(cell.Unsigned),
        CellKind.Boolean => new Expression.Boolean(cell.Boolean),
        CellKind.Text => new Expression.Text(cell.Text),
        _ => null,
    };
}
