using Trefoil.TimeSeries.Model;

namespace Trefoil.TimeSeries.Query;

/// <summary>Finds what a plan reads, and puts together what has the same tags.</summary>
internal sealed class Grouping(IPoints points, Budget budget)
{
    /// <summary>The groups in the order of the answer.</summary>
    /// <param name="plan">What is read.</param>
    /// <param name="tags">What to group by.</param>
    /// <param name="windows">Over which time, for queries within the query.</param>
    /// <param name="reads">All that will be read of each group.</param>
    public IEnumerable<Group> Groups(SelectPlan plan, IReadOnlyList<string> tags, Windows windows, IReadOnlyList<PointRead> reads)
    {
        reads = [.. reads.DistinctBy(read => read.Index)];
        GroupRequest Request(IReadOnlyList<PlannedSource> sources) =>
            new([.. sources.Select(source => ((PlannedSource.Points)source).Measurement)], plan.Condition, tags, reads) { Paging = plan.Paging, Descending = plan.Descending };
        if (!plan.HasSubqueries)
        {
            return points.Groups(Request(plan.Sources));
        }

        var groups = new GroupSet(budget);
        foreach (var source in plan.Sources)
        {
            groups.Add(source is PlannedSource.Points
                ? points.Groups(Request([source]))
                : plan.Paging.CutSeries(Nested(((PlannedSource.Rows)source).Plan, tags, windows).InOrder));
        }

        return plan.Descending ? groups.InOrder.Reverse() : groups.InOrder;
    }

    private GroupSet Nested(SelectPlan inner, IReadOnlyList<string> tags, Windows windows)
    {
        // The inner query keeps its own tags apart, for functions of it, and the outer query's, for its groups.
        IReadOnlyList<string> all = [.. inner.Tags.Union(tags).Order(StringComparer.Ordinal)];
        var runner = new SelectRunner(inner, points, budget);
        var groups = new GroupSet(budget);
        var columns = inner.Columns.Index().DistinctBy(pair => pair.Item)
            .ToDictionary(pair => pair.Item, pair => pair.Index);
        var places = all.Index().ToDictionary(pair => pair.Item, pair => pair.Index);
        foreach (var (group, rows) in runner.Run(all, inner.Windows.Over(Math.Max(inner.Own.From!.Value, windows.From), Math.Min(inner.Own.To!.Value, windows.To))))
        {
            budget.Keep(rows);

            // They are searched for each reference, and GROUP BY may name far more tags than a series can have.
            Tag[] present = [.. group.Tags.Where(tag => tag.Value.Length > 0)];
            groups.Take(group.Name, [.. tags.Select(tag => group.Tags[places[tag]])])
                .Sources.Add(new RowSource(rows, columns, present, budget.Stop));
        }

        return groups;
    }
}
