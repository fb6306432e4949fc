using Trefoil.TimeSeries.InfluxQl;

namespace Trefoil.TimeSeries.Store;

/// <summary>What a condition says of tags alone decides which series are read at all.</summary>
internal static class TagConditions
{
    /// <summary>What has to hold for a series, or none of its points can be wanted; null if that is nothing.</summary>
    public static TagPredicate? Of(Expression? condition, CancellationToken stop = default) => condition switch
    {
        null => null,
        Expression.Paren paren => Of(paren.Inner, stop),
        Expression.Binary { Op: Operator.And } and => (Of(and.Left, stop), Of(and.Right, stop)) switch
        {
            (TagPredicate.Not left, TagPredicate.Not right) => new TagPredicate.Not(Either(left.Inner, right.Inner)),
            ({ } left, { } right) => new TagPredicate.And(left, right),
            var (left, right) => left ?? right,
        },
        Expression.Binary { Op: Operator.Or } or =>
            Of(or.Left, stop) is { } left && Of(or.Right, stop) is { } right ? Either(left, right) : null,
        Expression.Binary binary => Compare(binary, stop),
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
                return Compare(binary, CancellationToken.None) is null ? condition : null;
            default:
                return condition;
        }
    }

    /// <summary>Values of one tag are merged into a set, the smaller into the larger; both sides are used up.</summary>
    private static TagPredicate Either(TagPredicate left, TagPredicate right)
    {
        static TagPredicate.OneOf? AsSet(TagPredicate side) =>
            side is TagPredicate.Equal(var key, var value) ? new(key, [value]) : side as TagPredicate.OneOf;
        if (AsSet(left) is not { } one || AsSet(right) is not { } other || one.Key != other.Key)
        {
            return new TagPredicate.Or(left, right);
        }

        var (larger, smaller) = one.Values.Count >= other.Values.Count ? (one, other) : (other, one);
        larger.Values.UnionWith(smaller.Values);
        return larger;
    }

    private static TagPredicate? Compare(Expression.Binary binary, CancellationToken stop)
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
            (Operator.Matches, Expression.Pattern pattern) => new TagPredicate.Finds(tag.Name, pattern, stop),
            (Operator.MatchesNot, Expression.Pattern pattern) =>
                new TagPredicate.Not(new TagPredicate.Finds(tag.Name, pattern, stop)),
            _ => null,
        };
    }
}
