using Trefoil.TimeSeries.InfluxQl;

namespace Trefoil.TimeSeries.Query;

/// <summary>Computes the functions of a plan for one group after the other.</summary>
internal sealed class CallRunner(SelectPlan plan, Windows windows, Budget budget) : IDisposable
{
    /// <summary>One function that chooses points: without intervals its rows keep the points' times.</summary>
    private readonly bool _isSelector = plan.Calls.Count == 1 && Functions.IsSelector(plan.Calls[0].Name);

    private readonly Lease _scratch = new(budget);
    private readonly Dictionary<ReadKey, PointRead> _known = [];
    private IReadOnlyList<PointRead>? _reads;
    private PartialWindows? _partials;

    /// <summary>What each call reads, in the order of the plan's calls.</summary>
    /// <remarks>Calls that need the same share one read, so that other nodes send its points once.</remarks>
    public IReadOnlyList<PointRead> Reads => _reads ??= [.. plan.Calls.Select(ReadOf)];

    public void Dispose() => _scratch.Dispose();

    /// <summary>The times that a call has to look at.</summary>
    public Windows Reach(Expression.Call call) => Functions.IsStream(call.Name) && call.Name != "cumulative_sum" ? Widen(windows) : windows;

    /// <summary>The call's rows in the direction of the query: its value, then the plan's references.</summary>
    /// <param name="call">Its place among the plan's calls.</param>
    /// <param name="group">Of whom.</param>
    /// <param name="kept">Counts the result; what it was computed from is given back.</param>
    public RowTable Run(int call, Group group, Lease kept)
    {
        var isFilled = windows.HasInterval && plan.Fill.Kind != FillKind.None
            && Functions.IsFilled(plan.Calls[call].Name);
        var wanted = new WantedRows(FirstRows.Of(plan.Paging), OnlyValues: false)
        {
            Skipped = isFilled && windows.Zone is null ? Math.Min(plan.Paging.Offset, int.MaxValue) : 0,
        };
        var rows = Run(plan.Calls[call], Reads[call], group, windows, wanted)
            .Cut(plan.Paging.Offset - wanted.Skipped, plan.Paging.Limit);
        rows.MoveTo(kept);
        _scratch.Clear();
        kept.Take(rows.Measure());
        return rows;
    }

    private RowTable Run(Expression.Call call, PointRead read, Group group, Windows over, WantedRows wanted)
    {
        var ofInput = new WantedRows(FirstRows.InputOf(call, wanted.Count), OnlyValues: true);
        if (Functions.IsStream(call.Name))
        {
            over = call.Name == "cumulative_sum" ? over : Widen(over);
            var input = call.Arguments[0] is Expression.Call nested
                ? Run(nested, read, group, over, ofInput)
                : Rows(read, group);
            return StreamFunctions.Compute(call, input, over.Interval, plan.Descending);
        }

        if (HoltWinters.Has(call.Name))
        {
            var values = Run((Expression.Call)call.Arguments[0], read, group, over, ofInput).Sorted(descending: false);
            var earliest = plan.Descending ? 0 : wanted.Count;
            return HoltWinters.Compute(call, values, over, earliest, budget).Sorted(plan.Descending);
        }

        if (call.Name == "integral")
        {
            return Integral.Compute(call, Rows(read, group), over, plan.Descending);
        }

        var rows = call.Arguments[0] is Expression.Call distinct
            ? ByWindow(call, Run(distinct, read, group, over, ofInput), over)
            : Partials(read, group) ?? ByWindow(call, Rows(read, group), over);
        if (call.Name is "top" or "bottom" or "sample")
        {
            return rows;
        }

        if (!_isSelector || over.HasInterval)
        {
            rows = AtStarts(rows, over);
        }

        var fill = plan.Fill.Kind == FillKind.Null && call.Name == "count" ? new Fill(FillKind.Number, new Expression.Integer(0)) : plan.Fill;
        return over.HasInterval && call.Name != "distinct"
            ? new Filling(fill, Typing.Of(call), plan.Descending, budget).Apply(rows, over, wanted)
            : rows;
    }

    /// <summary>A difference needs a neighbour: the first interval's is the one before it.</summary>
    private Windows Widen(Windows over)
    {
        if (!over.HasInterval)
        {
            return over;
        }

        var (start, end) = over.At(plan.Descending ? over.To : over.From);
        var (otherStart, otherEnd) = over.At(plan.Descending ? end : start - 1);
        var length = over.Zone is null || over.Count == 0 ? over.Interval : otherEnd - otherStart;
        return plan.Descending
            ? over.Over(over.From, over.To > TimeRange.Latest - length ? TimeRange.Latest : over.To + length)
            : over.Over(over.From < TimeRange.Earliest + length ? TimeRange.Earliest : over.From - length, over.To);
    }

    /// <summary>What the innermost function of a call reads: over the times that those around it make wider.</summary>
    private PointRead ReadOf(Expression.Call call)
    {
        var over = Functions.IsStream(call.Name) && call.Name != "cumulative_sum" ? Widen(windows) : windows;
        var needed = FirstRows.InputOf(call, FirstRows.Of(plan.Paging));
        while (call.Arguments[0] is Expression.Call inner)
        {
            call = inner;
            needed = FirstRows.InputOf(call, needed);
            over = Functions.IsStream(call.Name) && call.Name != "cumulative_sum" ? Widen(over) : over;
        }

        // Partial answers have no texts, and no other columns of the point that they choose.
        var field = (Expression.Reference)call.Arguments[0];
        var addsUp = PartialWindows.Has(call.Name) && plan.References.Count == 0 && !plan.HasSubqueries && (call.Name == "count" || field.Type != DataType.String);
        var isOfPoints = Functions.IsStream(call.Name);
        var hasMoreWindows = over.HasInterval && (over.Count == 0 || over.Count > needed);
        var key = new ReadKey(
            field, over.From, over.To,
            Function: addsUp ? call.Name : "",
            End: call.Name is "first" or "last" && !over.HasInterval ? call.Name : "",
            MaxRows: isOfPoints && !plan.HasSubqueries ? needed : 0, // several rows of a subquery may have one time
            MaxWindows: !isOfPoints && hasMoreWindows ? needed : 0);
        if (_known.TryGetValue(key, out var known))
        {
            return known;
        }

        var request = new ReadRequest([field, .. plan.References], hasDriver: true, plan.Condition, budget);
        return _known[key] = new PointRead(_known.Count, request, over)
        {
            Function = key.Function,
            End = key.End,
            MaxRows = key.MaxRows,
            MaxWindows = key.MaxWindows,
        };
    }

    /// <summary>Series by series, by whole blocks where nothing has to be asked of single points; null where an answer does not follow from partial ones.</summary>
    private RowTable? Partials(PointRead read, Group group)
    {
        var ended = _partials?.IsWorthReusing(budget) == true ? _partials : null;
        var partials = _partials = new PartialWindows(read.Function, read.Windows, _scratch, ended);
        if (read.Function.Length == 0 || !group.InAnyOrder.All(source => source.TryAdd(read, partials)))
        {
            return null;
        }

        var results = partials.Results(1);
        return plan.Descending ? results.Reversed() : results;
    }

    private RowTable Rows(PointRead read, Group group)
    {
        var rows = new RowTable(read.Request.Width, _scratch);
        foreach (var source in group.Sources)
        {
            source.Read(read, rows);
        }

        return rows.Sorted(plan.Descending);
    }

    private RowTable ByWindow(Expression.Call call, RowTable rows, Windows over)
    {
        var results = rows.Like();
        var argument = call.Arguments.Count > 1 && Folding.Constant(call.Arguments[^1]) is { } number ? number.Number : 0;
        for (var from = 0; from < rows.Count;)
        {
            var (start, end) = over.At(rows.Times[from]);
            var to = from + 1;
            while (to < rows.Count && rows.Times[to] >= start && rows.Times[to] < end)
            {
                to++;
            }

            var sorting = (to - from) * call.Name switch
            {
                "top" or "bottom" or "distinct" or "mode" => 128L + (rows.Width * RowTable.CellBytes),
                "median" or "percentile" => 12,
                _ => 0,
            };
            _scratch.Take(sorting);
            if (call.Name is "top" or "bottom" && call.Arguments.Count > 2)
            {
                var best = BestOfTags(call, rows, from, to);
                WindowFunctions.Compute(call.Name, argument, best, 0, best.Count, start, results);
            }
            else if (call.Name == "sample")
            {
                WindowFunctions.Sample((int)Math.Min(argument, to - from), rows, from, to, budget.Random, results);
            }
            else
            {
                WindowFunctions.Compute(call.Name, argument, rows, from, to, start, results);
            }

            _scratch.Take(-sorting);
            from = to;
        }

        return results;
    }

    /// <summary>top(value, host, 3): of each host its best point, of which the best are taken then.</summary>
    private RowTable BestOfTags(Expression.Call call, RowTable rows, int from, int to)
    {
        var named = call.Arguments.OfType<Expression.Reference>().Skip(1).Where(tag => tag.Type == DataType.Tag)
            .ToHashSet();
        int[] tags = [.. plan.References.Index().Where(tag => named.Contains(tag.Item)).Select(tag => 1 + tag.Index)];
        var best = new RowTable(rows.Width);
        foreach (var host in Enumerable.Range(from, to - from).GroupBy(row => string.Join('\0', tags.Select(tag => rows[row][tag].Text))))
        {
            var own = new RowTable(rows.Width);
            foreach (var row in host)
            {
                own.Add(rows.Times[row], rows[row]);
            }

            WindowFunctions.Compute(call.Name == "top" ? "max" : "min", 0, own, 0, own.Count, 0, best);
        }

        return best;
    }

    private static RowTable AtStarts(RowTable rows, Windows over)
    {
        var moved = rows.Like();
        for (var i = 0; i < rows.Count; i++)
        {
            var start = over.At(rows.Times[i]).Start;
            moved.Add(start == TimeRange.Earliest ? 0 : start, rows[i]);
        }

        return moved;
    }

    /// <summary>All in which the reads of one plan can differ.</summary>
    private sealed record ReadKey(
        Expression.Reference Field, long From, long To, string Function, string End, long MaxRows, long MaxWindows);
}
