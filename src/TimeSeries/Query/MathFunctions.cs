using Trefoil.TimeSeries.InfluxQl;

namespace Trefoil.TimeSeries.Query;

/// <summary>Functions of one row: they take numbers, and whatever is no number gives null.</summary>
internal static class MathFunctions
{
    public static bool Has(string name) => Arity(name) > 0;

    /// <summary>How many arguments it takes; 0 if there is no such function.</summary>
    public static int Arity(string name) => name switch
    {
        "abs" or "sin" or "cos" or "tan" or "asin" or "acos" or "atan" or "exp" or "ln" or "log2" or "log10" or "sqrt" or "floor" or "ceil" or "round" => 1,
        "atan2" or "pow" or "log" => 2,
        _ => 0,
    };

    /// <summary>Refuses a call of one of these functions that has the wrong number of arguments.</summary>
    public static void CheckArity(Expression.Call call)
    {
        if (Arity(call.Name) is > 0 and var arity && call.Arguments.Count != arity)
        {
            throw new QueryFailure(
                $"invalid number of arguments for {call.Name}, expected {arity}, got {call.Arguments.Count}");
        }
    }

    /// <summary>Whether an integer stays one.</summary>
    public static bool KeepsType(string name) => name is "abs" or "floor" or "ceil" or "round";

    public static Cell Compute(string name, ReadOnlySpan<Cell> arguments)
    {
        foreach (var argument in arguments)
        {
            if (!argument.IsNumber)
            {
                return default;
            }
        }

        var x = arguments[0].Number;
        return name switch
        {
            "abs" when arguments[0] is { Kind: CellKind.Integer, Integer: > long.MinValue and < 0 } => Cell.Of(-arguments[0].Integer),
            _ when KeepsType(name) && arguments[0].Kind != CellKind.Float => arguments[0],
            "abs" => Cell.Of(Math.Abs(x)),
            "floor" => Cell.Of(Math.Floor(x)),
            "ceil" => Cell.Of(Math.Ceiling(x)),
            "round" => Cell.Of(Math.Round(x, MidpointRounding.AwayFromZero)),
            "sin" => Cell.Of(Math.Sin(x)),
            "cos" => Cell.Of(Math.Cos(x)),
            "tan" => Cell.Of(Math.Tan(x)),
            "asin" => Cell.Of(Math.Asin(x)),
            "acos" => Cell.Of(Math.Acos(x)),
            "atan" => Cell.Of(Math.Atan(x)),
            "exp" => Cell.Of(Math.Exp(x)),
            "ln" => Cell.Of(Math.Log(x)),
            "log2" => Cell.Of(Math.Log2(x)),
            "log10" => Cell.Of(Math.Log10(x)),
            "sqrt" => Cell.Of(Math.Sqrt(x)),
            "atan2" => Cell.Of(Math.Atan2(x, arguments[1].Number)),
            "log" => Cell.Of(Math.Log(x) / Math.Log(arguments[1].Number)),
            _ => Cell.Of(Math.Pow(x, arguments[1].Number)),
        };
    }
}
