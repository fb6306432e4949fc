using Trefoil.TimeSeries.InfluxQl;

namespace Trefoil.TimeSeries.Query;

/// <summary>What kinds of functions over points there are.</summary>
internal static class Functions
{
    /// <summary>Gives one of the points, so that other columns can show the rest of it.</summary>
    public static bool IsSelector(string name) =>
        name is "first" or "last" or "min" or "max" or "percentile" or "top" or "bottom" or "sample";

    /// <summary>Goes from point to point, and looks at neighbours.</summary>
    public static bool IsStream(string name) =>
        name is "derivative" or "non_negative_derivative" or "difference" or "non_negative_difference" or "moving_average" or "cumulative_sum" or "elapsed"
        || Indicators.Has(name);

    /// <summary>Gives a row for every interval, unless fill(none) is asked for.</summary>
    public static bool IsFilled(string name) =>
        !IsStream(name) && !HoltWinters.Has(name)
        && name is not ("top" or "bottom" or "sample" or "distinct" or "integral");

    /// <summary>Whether a function has an answer for values of a type.</summary>
    public static bool Takes(string name, DataType type) => type switch
    {
        DataType.Float or DataType.Integer or DataType.Unsigned or DataType.Unknown or DataType.AnyField => true,
        DataType.Boolean when name is "min" or "max" => true,
        _ => name is "count" or "first" or "last" or "distinct" or "elapsed" or "mode" or "sample",
    };

    /// <summary>InfluxDB's error if the call, or one within it, does not take its argument's type; else null.</summary>
    public static string? TypeError(Expression.Call call)
    {
        var type = Typing.Of(call.Arguments[0]);
        if (type is DataType.Tag || Takes(call.Name, type))
        {
            return call.Arguments[0] is Expression.Call inner ? TypeError(inner) : null;
        }

        var name = call.Name.Replace("non_negative_", "", StringComparison.Ordinal).Replace('_', ' ');
        return $"unsupported {name} iterator type: *query.{Expression.TypeText(type)}InterruptIterator";
    }
}
