using Trefoil.TimeSeries.InfluxQl;

namespace Trefoil.TimeSeries.Store;

/// <summary>What a condition says of tags alone decides which series are read at all.</summary>
internal static class TagConditions
{
    /// <summary>What has to hold for a series, or none of its points can be wanted; null if that is nothing.</summary>
    public static TagPredicate? Of(Expression? condition) => condition switch
    {
        null => null,
        Expression.Paren paren => Of(paren.Inner),
        Expression.Binary { Op: Operator.And } and => (Of(and.Left), Of(and.Right)) switch
        {
            ({ } left, { } right) => new TagPredicate.And(left, right),
            var (left, right) => left ?? right,
        },
        Expression.Binary { Op: Operator.Or } or => Of(or.Left) is { } left && Of(or.Right) is { } right ? new TagPredicate.Or(left, right) : null,
        Expression.Binary binary => Compare(binary),
        _ => null,
    };

    /// <summary>What is left to ask of each point of the series that were found; null if nothing is.</summary>
    public static Expression? Rest(Expression? condition)
    {
        switch (condition)
        {
            case Expression.Paren paren:
                return Rest(paren.Inner) is { } inner ? new Expression.Paren(inner) : null;
            case Expression.Binary { Op: Operator.And } and:
                var (left, right) = (Rest(and.Left), Rest(and.Right));
                return left is not null && right is not null ? new Expression.Binary(Operator.And, left, right) : left ?? right;
            case Expression.Binary { Op: Operator.Or } or:
                return Rest(or.Left) is null && Rest(or.Right) is null ? null : condition;
            case Expression.Binary binary:
                return Compare(binary) is null ? condition : null;
            default:
                return condition;
        }
    }

    private static TagPredicate? Compare(Expression.Binary binary)
    {
        var (side, value) = binary.Left is Expression.Reference ? (binary.Left, binary.Right) : (binary.Right, binary.Left);
        if (side is not Expression.Reference { Type: DataType.Tag or DataType.Unknown } tag)
        {
            return null;
        }

        return (binary.Op, value) switch
        {
            (Operator.Equal, Expression.Text text) => new TagPredicate.Equal(tag.Name, text.Value),
            (Operator.NotEqual, Expression.Text text) => new TagPredicate.Not(new TagPredicate.Equal(tag.Name, text.Value)),
            (Operator.Matches, Expression.Pattern pattern) => new TagPredicate.Matches(tag.Name, pattern.Regex),
            (Operator.MatchesNot, Expression.Pattern pattern) => new TagPredicate.Not(new TagPredicate.Matches(tag.Name, pattern.Regex)),
            _ => null,
        };
    }
}
