using Trefoil.TimeSeries.InfluxQl;

namespace Trefoil.TimeSeries.Query;

/// <summary>Puts the fields and tags that there are in the place of * and /patterns/.</summary>
internal static class Wildcards
{
    /// <summary>The tags to group by.</summary>
    public static IReadOnlyList<string> Tags(
        IReadOnlyList<Expression> dimensions, SourceSchema schema, CancellationToken stop) =>
        dimensions.Count == 0 ? [] : [.. dimensions.Distinct().SelectMany(dimension => dimension switch
        {
            Expression.Reference reference => [reference.Name],
            Expression.Pattern pattern => schema.Tags.Where(tag => pattern.IsMatch(tag, stop)),
            _ => schema.Tags,
        }).Distinct().Order(StringComparer.Ordinal)];

    /// <summary>The columns. What is grouped by is no column of *; with GROUP BY * no tag is.</summary>
    public static IEnumerable<SelectField> Fields(SelectField field, IReadOnlyList<Expression> dimensions, SourceSchema schema)
    {
        List<Expression.Reference> All() => Columns(dimensions, schema);
        return field.Expression switch
        {
            Expression.Wildcard wildcard => All()
                .Where(column => wildcard.Type == DataType.Unknown || (column.Type == DataType.Tag) == (wildcard.Type == DataType.Tag))
                .Select(column => new SelectField(column)),
            Expression.Pattern pattern => All().Where(column => pattern.IsMatch(column.Name))
                .Select(column => new SelectField(column)),
            Expression.Call call when !MathFunctions.Has(call.Name) && Innermost(call) is { } inner && inner.Arguments[0] is Expression.Wildcard or Expression.Pattern =>
                Calls(field, call, inner, All()),
            Expression.Call call when call.All().OfType<Expression.Wildcard>().Any() => throw new QueryFailure($"unsupported expression with wildcard: {call}"),
            _ => [field],
        };
    }

    private static List<Expression.Reference> Columns(IReadOnlyList<Expression> dimensions, SourceSchema schema)
    {
        var fields = schema.Fields.ToList();
        var hasWildcard = dimensions.Any(dimension => dimension is not Expression.Reference);
        if (fields.Count > 0 && !hasWildcard)
        {
            var grouped = dimensions.OfType<Expression.Reference>().Select(dimension => dimension.Name).ToHashSet();
            fields.AddRange(schema.Tags.Where(tag => !grouped.Contains(tag)).Select(tag => new Expression.Reference(tag, DataType.Tag)));
        }

        fields.Sort(static (left, right) =>
            left.Name == right.Name ? left.Type - right.Type : string.CompareOrdinal(left.Name, right.Name));
        return fields;
    }

    /// <summary>mean(*): a column for each field that the function takes, named mean_field.</summary>
    private static IEnumerable<SelectField> Calls(SelectField field, Expression.Call call, Expression.Call inner, List<Expression.Reference> columns)
    {
        if (inner.Arguments[0] is Expression.Wildcard { Type: DataType.Tag })
        {
            throw new QueryFailure($"unable to use tag wildcard in {inner.Name}()");
        }

        var pattern = inner.Arguments[0] as Expression.Pattern;
        return columns
            .Where(column => column.Type != DataType.Tag && Functions.Takes(inner.Name, column.Type) && pattern?.IsMatch(column.Name) != false)
            .Select(column => new SelectField(
                call.Rewrite(part => ReferenceEquals(part, inner) ? inner with { Arguments = [column, .. inner.Arguments.Skip(1)] } : null),
                $"{ColumnNames.Of(field)}_{column.Name}"));
    }

    private static Expression.Call? Innermost(Expression.Call call)
    {
        while (call.Arguments.Count > 0 && call.Arguments[0] is Expression.Call inner)
        {
            call = inner;
        }

        return call.Arguments.Count > 0 ? call : null;
    }
}
