using Trefoil.TimeSeries.InfluxQl;

namespace Trefoil.TimeSeries.Query;

/// <summary>What operators do to values. Whatever has no answer is null, and null is not true.</summary>
internal static class Arithmetic
{
    private const int MaxTextLength = 8 << 20;

    /// <param name="op">Any but the ones with patterns.</param>
    /// <param name="left">Its left side.</param>
    /// <param name="right">Its right side.</param>
    /// <param name="floatDivision">Whether two integers are divided as floats, as columns are; conditions stay with integers.</param>
    public static Cell Compute(Operator op, Cell left, Cell right, bool floatDivision)
    {
        // Nothing beside a boolean counts as false, so that one missing field does not decide an OR.
        left = left.IsNull && right.Kind == CellKind.Boolean ? Cell.Of(false) : left;
        right = right.IsNull && left.Kind == CellKind.Boolean ? Cell.Of(false) : right;
        return (left.Kind, right.Kind) switch
        {
            (CellKind.Null, _) => default,
            (CellKind.Boolean, CellKind.Boolean) => Booleans(op, left.Boolean, right.Boolean),
            (CellKind.Text, CellKind.Text) => Texts(op, left.Text, right.Text),
            (CellKind.Integer, CellKind.Integer) => Integers(op, left.Integer, right.Integer, floatDivision),
            (CellKind.Unsigned or CellKind.Integer, CellKind.Unsigned or CellKind.Integer) => Unsigned(op, left, right, floatDivision),
            _ when left.IsNumber && right.IsNumber => Floats(op, left.Number, right.Number),
            _ => op.IsComparison() || op.IsLogical() ? Cell.Of(false) : default,
        };
    }

    private static Cell Booleans(Operator op, bool left, bool right) => op switch
    {
        Operator.And or Operator.BitAnd => Cell.Of(left && right),
        Operator.Or or Operator.BitOr => Cell.Of(left || right),
        Operator.BitXor or Operator.NotEqual => Cell.Of(left != right),
        Operator.Equal => Cell.Of(left == right),
        _ => default,
    };

    private static Cell Texts(Operator op, string left, string right) => op switch
    {
        Operator.Add when (long)left.Length + right.Length > MaxTextLength =>
            throw new QueryFailure($"+ gives a string of more than {MaxTextLength} characters: join fewer strings"),
        Operator.Add => Cell.Of(left + right),
        _ when op.IsComparison() => Cell.Of(Holds(op, string.CompareOrdinal(left, right))),
        _ => default,
    };

    private static Cell Integers(Operator op, long left, long right, bool floatDivision) => op switch
    {
        Operator.Add => Cell.Of(left + right),
        Operator.Subtract => Cell.Of(left - right),
        Operator.Multiply => Cell.Of(left * right),
        Operator.Divide when floatDivision => Floats(op, left, right),
        Operator.Divide => Cell.Of(right switch { 0 => 0, -1 => -left, _ => left / right }),
        Operator.Modulo => Cell.Of(right is 0 or -1 ? 0 : left % right),
        Operator.BitAnd => Cell.Of(left & right),
        Operator.BitOr => Cell.Of(left | right),
        Operator.BitXor => Cell.Of(left ^ right),
        _ when op.IsComparison() => Cell.Of(Holds(op, left.CompareTo(right))),
        _ => default,
    };

    private static Cell Unsigned(Operator op, Cell left, Cell right, bool floatDivision)
    {
        if (op.IsComparison())
        {
            Int128 Whole(Cell cell) => cell.Kind == CellKind.Unsigned ? cell.Unsigned : cell.Integer;
            return Cell.Of(Holds(op, Whole(left).CompareTo(Whole(right))));
        }

        var (a, b) = (left.Unsigned, right.Unsigned);
        return op switch
        {
            Operator.Add => Cell.Of(a + b),
            Operator.Subtract => Cell.Of(a - b),
            Operator.Multiply => Cell.Of(a * b),
            Operator.Divide when floatDivision => Floats(op, a, b),
            Operator.Divide => Cell.Of(b == 0 ? 0 : a / b),
            Operator.Modulo => Cell.Of(b == 0 ? 0 : a % b),
            Operator.BitAnd => Cell.Of(a & b),
            Operator.BitOr => Cell.Of(a | b),
            Operator.BitXor => Cell.Of(a ^ b),
            _ => default,
        };
    }

    private static Cell Floats(Operator op, double left, double right) => op switch
    {
        Operator.Add => Cell.Of(left + right),
        Operator.Subtract => Cell.Of(left - right),
        Operator.Multiply => Cell.Of(left * right),
        Operator.Divide => Cell.Of(right == 0 ? 0 : left / right),
        Operator.Modulo => Cell.Of(left % right),
        _ when op.IsComparison() => Cell.Of(Holds(op, left.CompareTo(right))),
        _ => default,
    };

    private static bool Holds(Operator op, int order) => op switch
    {
        Operator.Equal => order == 0,
        Operator.NotEqual => order != 0,
        Operator.Less => order < 0,
        Operator.LessOrEqual => order <= 0,
        Operator.Greater => order > 0,
        Operator.GreaterOrEqual => order >= 0,
        _ => false,
    };
}
