using Trefoil.TimeSeries.InfluxQl;

namespace Trefoil.TimeSeries.Query;

/// <summary>Runs a plan group by group: memory holds one series of the answer, or one page of its points.</summary>
internal sealed class SelectRunner(SelectPlan plan, IPoints points, Budget budget)
{
    private readonly Grouping _grouping = new(points, budget);
    private readonly Dictionary<(long From, long To), List<Group>> _wider = [];

    /// <summary>The rows of each series of the answer that has any: the plan's columns, without the time.</summary>
    /// <remarks>A group of raw points comes in several tables, one after the other.</remarks>
    public IEnumerable<(Group Group, RowTable Rows)> Run() => Run(plan.Tags, plan.Windows);

    /// <summary>The same with other groups, over another range: what a query around this one asks for.</summary>
    public IEnumerable<(Group Group, RowTable Rows)> Run(IReadOnlyList<string> tags, Windows windows)
    {
        using var calls = new CallRunner(plan, windows, budget);
        using var memory = new Lease(budget);
        var columns = new Columns(plan, budget.Stop);
        IReadOnlyList<PointRead> reads = plan.Calls.Count > 0 ? calls.Reads : [ReadOfRows(windows)];
        if (plan.Calls.Select(Functions.TypeError).FirstOrDefault(error => error is not null) is { } typeError)
        {
            // Points decide, not groups: whether a group without points is found depends on shards and blocks.
            if (GroupsWithPoints(tags, windows, reads).Any())
            {
                throw new QueryFailure(typeError);
            }

            yield break;
        }

        var (last, slots) = (default(Group), columns.NewSlots());
        foreach (var group in _grouping.Groups(plan, tags, windows, reads))
        {
            if (last is null)
            {
                CheckFilledRows(tags, windows, reads);
            }

            var own = reads.Count > 1 ? group.ByRead() : null;
            RowTable Call(Expression.Call call, int i) =>
                calls.Run(i, Seen(own?.Invoke(reads[i]) ?? group, tags, calls.Reach(call), reads), memory);
            (last, slots) = (group, ReferenceEquals(group, last) ? slots : columns.NewSlots());
            var pages = plan.Calls.Count == 0
                ? Points(group, reads[0], memory).Select(page => new[] { page })
                : [[.. plan.Calls.Select(Call)]];
            foreach (var tables in pages)
            {
                var rows = columns.Put(tables, slots, memory);
                budget.TakeFilledRows(plan.Calls.Count > 0 ? rows.Count : 0);
                if (rows.Count > 0)
                {
                    yield return (group, rows);
                }

                memory.Clear();
            }
        }
    }

    /// <summary>Refuses a statement before its first row if its groups times its intervals are too many rows.</summary>
    private void CheckFilledRows(IReadOnlyList<string> tags, Windows windows, IReadOnlyList<PointRead> reads)
    {
        var intervals = windows.Count - plan.Paging.Offset;
        intervals = plan.Paging.Limit > 0 ? Int128.Min(intervals, plan.Paging.Limit) : intervals;
        if (plan.HasSubqueries || plan.Fill.Kind == FillKind.None || intervals * budget.Series <= budget.MaxRows)
        {
            return;
        }

        // Groups without a point in the range give no rows.
        var filled = plan.Calls.Zip(reads).Where(pair => Functions.IsFilled(pair.First.Name))
            .Select(pair => pair.Second).ToList();
        var names = new PointRead(0, new ReadRequest([], hasDriver: false, condition: null, budget), windows);
        var groups = filled.Count == 0 ? 0 : budget.Aside(() => _grouping.Groups(plan, tags, windows, [names]).Count());
        if (groups * intervals > budget.MaxRows)
        {
            groups = budget.Aside(() => GroupsWithPoints(tags, windows, filled).Count());
        }

        if (groups * intervals > budget.MaxRows)
        {
            throw new QueryFailure(
                $"max-select-rows limit exceeded: ({groups * intervals}/{budget.MaxRows}): {groups} series times "
                + $"{intervals} intervals; use a longer interval or fill(none), or raise max_select_rows");
        }
    }

    /// <summary>The groups in which any of the reads finds a point in the range. It reads one point of each series.</summary>
    private IEnumerable<Group> GroupsWithPoints(IReadOnlyList<string> tags, Windows windows, IEnumerable<PointRead> reads)
    {
        var probes = reads.DistinctBy(read => read.Index)
            .Select((read, i) => new PointRead(i, read.Request, windows) { End = "first" }).ToList();
        return _grouping.Groups(plan, tags, windows, probes).Where(group => probes.Exists(probe =>
            group.Sources.Exists(source => source.Pages(probe, new RowTable(probe.Request.Width)).Any())));
    }

    private PointRead ReadOfRows(Windows windows) =>
        new(0, new ReadRequest(plan.References, hasDriver: false, plan.Condition, budget), windows)
        {
            MaxRows = FirstRows.Of(plan.Paging),
        };

    /// <summary>Points as they are, those of all series in the order of time.</summary>
    private IEnumerable<RowTable> Points(Group group, PointRead read, Lease memory)
    {
        if (!plan.HasSubqueries)
        {
            return plan.References.All(reference => reference.Type is DataType.Tag or DataType.Unknown)
                ? []
                : RowMerge.Pages(group.Sources, read, plan, budget);
        }

        var rows = new RowTable(plan.References.Count, memory);
        foreach (var source in group.Sources)
        {
            source.Read(read, rows);
        }

        return [rows.Sorted(plan.Descending).Cut(plan.Paging.Offset, plan.Paging.Limit)];
    }

    /// <summary>The group as a call sees it: one that reaches further back needs more rows of a query within this one.</summary>
    private Group Seen(Group group, IReadOnlyList<string> tags, Windows reach, IReadOnlyList<PointRead> reads)
    {
        if (!plan.HasSubqueries || (reach.From == plan.Windows.From && reach.To == plan.Windows.To))
        {
            return group;
        }

        if (!_wider.TryGetValue((reach.From, reach.To), out var groups))
        {
            groups = _wider[(reach.From, reach.To)] = [.. _grouping.Groups(plan, tags, reach, reads)];
        }

        return groups.Find(other => other.CompareTo(group) == 0) ?? group;
    }
}
