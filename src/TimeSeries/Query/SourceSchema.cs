using Trefoil.TimeSeries.InfluxQl;

namespace Trefoil.TimeSeries.Query;

/// <summary>The fields and tags that the sources of a SELECT have together.</summary>
internal sealed class SourceSchema
{
    private readonly SortedDictionary<string, DataType> _fields = new(StringComparer.Ordinal);
    private readonly SortedSet<string> _tags = new(StringComparer.Ordinal);

    public SourceSchema(IReadOnlyList<PlannedSource> sources, IPoints points)
    {
        foreach (var source in sources.Distinct())
        {
            switch (source)
            {
                case PlannedSource.Points(var measurement):
                    foreach (var field in measurement.Fields)
                    {
                        Add(field.Name, Typing.Of(field.Type));
                    }

                    _tags.UnionWith(points.TagKeys(measurement));
                    break;
                case PlannedSource.Rows rows:
                    foreach (var field in rows.Plan.Fields)
                    {
                        Add(ColumnNames.Of(field), Typing.Of(field.Expression));
                    }

                    _tags.UnionWith(rows.Plan.Tags);
                    break;
            }
        }
    }

    /// <summary>Keys of tags, in order.</summary>
    public IReadOnlyCollection<string> Tags => _tags;

    /// <summary>Fields in order, with the type that all sources' values are taken for.</summary>
    public IEnumerable<Expression.Reference> Fields => _fields.Select(pair => new Expression.Reference(pair.Key, pair.Value));

    /// <summary>The reference with the type it has here; a cast stays.</summary>
    public Expression.Reference Typed(Expression.Reference reference)
    {
        if (reference.Type is not (DataType.Unknown or DataType.AnyField))
        {
            return reference;
        }

        var type = _fields.TryGetValue(reference.Name, out var field) && field != DataType.Unknown ? field
            : _tags.Contains(reference.Name) && reference.Type == DataType.Unknown ? DataType.Tag
            : reference.Type;
        return reference with { Type = type };
    }

    public Expression Typed(Expression expression) => expression.Rewrite(part => part is Expression.Reference reference ? Typed(reference) : null);

    private void Add(string name, DataType type) => _fields[name] = _fields.TryGetValue(name, out var known) && known < type ? known : type;
}
