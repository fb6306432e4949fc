using Trefoil.TimeSeries.InfluxQl;
using Trefoil.TimeSeries.Model;
using Trefoil.TimeSeries.Store;

namespace Trefoil.TimeSeries.Query;

/// <summary>The points of one store.</summary>
/// <param name="reader">The store as it is for this statement.</param>
/// <param name="budget">The statement's.</param>
internal sealed class StoredPoints(StoreReader reader, Budget budget) : IPoints
{
    private const int BytesPerSeries = 96;
    private const int BytesPerColdSeries = 160;

    public Database? Find(string database) => reader.Find(database);

    public IReadOnlyList<Measurement> Measurements(IReadOnlyList<Policy> policies, IReadOnlyList<Source> named)
    {
        // One name is looked up; measurements can be many.
        if (named is [Source.Measurement { Pattern: null, Name: var name }])
        {
            return [.. policies.Select(policy => reader.Find(policy, name)).OfType<Measurement>()];
        }

        var names = SchemaQueries.Names(named);
        bool IsNamed(Measurement measurement)
        {
            budget.Stop.ThrowIfCancellationRequested();
            return names is null || names(measurement.Name);
        }

        return [.. policies.SelectMany(reader.Measurements).Where(IsNamed)];
    }

    public IReadOnlyList<string> TagKeys(Measurement measurement) => reader.TagKeys(measurement);

    public IEnumerable<Group> Groups(GroupRequest request)
    {
        var groups = new GroupSet(budget);
        var predicate = TagConditions.Of(request.Condition, budget.Stop);
        foreach (var (place, measurement) in request.Measurements.Index())
        {
            var selected = Select(measurement, predicate, request.Times);
            var found = new GroupSet(budget);
            var access = new SeriesAccess(reader, place, request.Descending, budget);
            var only = request.Tags.Count == 0 && selected.Count > 0 ? found.Take(measurement.Name, []) : null;
            only?.Sources.EnsureCapacity(selected.Count);
            foreach (var series in selected)
            {
                budget.Stop.ThrowIfCancellationRequested();
                (only ?? found.Take(measurement.Name, TagsOf(series, request.Tags)))
                    .Sources.Add(new SeriesSource(series, access));
            }

            groups.Add(request.Paging.CutSeries(found.InOrder.Where(request.Includes)));
        }

        return request.Descending ? groups.InOrder.Reverse() : groups.InOrder;
    }

    public Func<Measurement, IReadOnlyList<Series>> Series(IReadOnlyList<(Measurement Measurement, Expression? Condition)> measurements, Statement.ShowSchema statement)
    {
        var conditions = measurements.ToDictionary(pair => pair.Measurement, pair => pair.Condition);
        return measurement =>
        {
            var selected = Shown(measurement, conditions[measurement], statement.Kind, statement.HasKey);

            // Parts of one series in different shards are neighbours.
            return statement.Kind != SchemaKind.Series ? selected
                : [.. selected.Where((series, i) => i == 0 || !series.HasKeyOf(selected[i - 1]))];
        };
    }

    /// <summary>The series that SHOW needs: all in order for SHOW SERIES, otherwise examples in no order.</summary>
    public IReadOnlyList<Series> Shown(
        Measurement measurement, Expression? condition, SchemaKind kind, Func<string, bool>? hasKey)
    {
        var predicate = TagConditions.Of(condition, budget.Stop);
        var hasPoint = SeriesInTime.Test(measurement, condition, reader, budget);
        var times = SeriesInTime.BoundsOf(condition);
        if (kind == SchemaKind.Series)
        {
            var selected = Select(measurement, predicate, times);
            return hasPoint is null ? selected : [.. selected.Where(hasPoint)];
        }

        var examples = new SeriesExamples(reader, measurement, predicate, hasPoint, budget.Stop) { Times = times };
        return Counted(kind switch
        {
            SchemaKind.TagKeys => examples.OfKeys(),
            SchemaKind.TagValues => examples.OfValues(hasKey!),
            _ => examples.OfMeasurement(),
        });
    }

    private List<Series> Select(Measurement measurement, TagPredicate? predicate, TimeBounds times) =>
        Counted(reader.Finder.Select(
            measurement, predicate, times, cold => budget.Hold(BytesPerColdSeries + cold.Key.Length), budget.Stop));

    private static Tag[] TagsOf(Series series, IReadOnlyList<string> keys) =>
        [.. keys.Select(key => new Tag(key, series[key]))];

    private List<Series> Counted(List<Series> selected)
    {
        budget.TakeSeries(selected.Count);
        budget.Hold((long)BytesPerSeries * selected.Count);
        return selected;
    }
}
