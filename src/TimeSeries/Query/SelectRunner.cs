using Trefoil.TimeSeries.InfluxQl;

namespace Trefoil.TimeSeries.Query;

/// <summary>Runs a plan: group by group, so that memory holds one series of the answer at a time.</summary>
internal sealed class SelectRunner(SelectPlan plan, IPoints points, Budget budget)
{
    private readonly Grouping _grouping = new(points, budget);
    private readonly Dictionary<(long From, long To), List<Group>> _wider = [];

    /// <summary>The rows of each series of the answer that has any: the plan's columns, without the time.</summary>
    public IEnumerable<(Group Group, RowTable Rows)> Run() => Run(plan.Tags, plan.Windows);

    /// <summary>The same with other groups, over another range: what a query around this one asks for.</summary>
    public IEnumerable<(Group Group, RowTable Rows)> Run(IReadOnlyList<string> tags, Windows windows)
    {
        var calls = new CallRunner(plan, windows, budget);
        var columns = new Columns(plan);
        IReadOnlyList<PointRead> reads = plan.Calls.Count > 0 ? calls.Reads : [ReadOfRows(windows)];
        foreach (var group in _grouping.Groups(plan, tags, windows, reads))
        {
            RowTable[] tables = plan.Calls.Count == 0
                ? [Points(group, reads[0])]
                : [.. plan.Calls.Select((call, i) => calls.Run(i, Seen(group, tags, calls.Reach(call), reads)).Cut(plan.Paging.Offset, plan.Paging.Limit))];
            var rows = columns.Put(tables);
            if (rows.Count > 0)
            {
                yield return (group, rows);
            }
        }
    }

    private PointRead ReadOfRows(Windows windows) => new(0, new ReadRequest(plan.References, hasDriver: false, plan.Condition), windows)
    {
        MaxRows = plan.Paging.Limit == 0 ? 0 : plan.Paging.Limit + Math.Min(plan.Paging.Offset, long.MaxValue / 2),
    };

    /// <summary>Points as they are, those of all series in the order of time.</summary>
    private RowTable Points(Group group, PointRead read)
    {
        var rows = new RowTable(plan.References.Count);
        if (plan.References.All(reference => reference.Type is DataType.Tag or DataType.Unknown) && !plan.HasSubqueries)
        {
            return rows;
        }

        foreach (var source in group.Sources)
        {
            source.Read(read, rows);
        }

        return rows.Sorted(plan.Descending).Cut(plan.Paging.Offset, plan.Paging.Limit);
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
