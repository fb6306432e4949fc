using Trefoil.TimeSeries.InfluxQl;
using Trefoil.TimeSeries.Store;

namespace Trefoil.TimeSeries.Query;

/// <summary>A tag that is compared with a text or a pattern; negative for != and !~.</summary>
internal sealed record TagComparison(Expression.Reference Tag, Expression Value, bool IsNegative)
{
    public bool IsOfMeasurement => Tag is { Name: TagNames.OfMeasurement, Type: DataType.Unknown };

    /// <summary>Holds for series that have the tag.</summary>
    public Expression HasTag => new Expression.Binary(Operator.NotEqual, Tag, new Expression.Text(""));

    /// <summary>Holds for series that have the tag with a value that <see cref="Matches"/>.</summary>
    public Expression HasValue
    {
        get
        {
            var same = new Expression.Binary(Value is Expression.Text ? Operator.Equal : Operator.Matches, Tag, Value);
            return Matches("", CancellationToken.None) ? new Expression.Binary(Operator.And, same, HasTag) : same;
        }
    }

    /// <summary>Null if the term is anything else.</summary>
    public static TagComparison? Of(Expression term)
    {
        if (term is not Expression.Binary(var op, var left, var right) || op.IsLogical())
        {
            return null;
        }

        var (tag, value) = left is Expression.Reference ? (left, right) : (right, left);
        return TagConditions.Rest(term) is null
            ? new((Expression.Reference)tag, value, op is Operator.NotEqual or Operator.MatchesNot)
            : null;
    }

    /// <summary>Whether a text is the value or has the pattern, also if the comparison is negative.</summary>
    public bool Matches(string text, CancellationToken stop) =>
        Value is Expression.Pattern pattern ? pattern.IsMatch(text, stop) : ((Expression.Text)Value).Value == text;
}
