using System.Text;
using Trefoil.TimeSeries.InfluxQl;
using Trefoil.TimeSeries.Model;
using Trefoil.TimeSeries.Query;
using Trefoil.TimeSeries.Store;

namespace Trefoil.TimeSeries.Downsampling;

/// <summary>SELECT INTO: turns the rows of a query into points as they are computed.</summary>
internal sealed class SelectInto
{
    private readonly SelectPlan _plan;
    private readonly string _measurement;
    private readonly BatchWriter _writer;
    private readonly int[] _tagColumns;
    private readonly (int Column, byte[] Name)[] _fields;
    private readonly SeriesKeyWriter _key = new();

    /// <summary>By column, the time of its last value in <see cref="_group"/>, whose rows are in order.</summary>
    private readonly long?[] _lastNs;
    private Group? _group;

    private SelectInto(SelectPlan plan, string measurement, BatchWriter writer)
    {
        (_plan, _measurement, _writer) = (plan, measurement, writer);
        _lastNs = new long?[plan.Columns.Count];

        // The tags that top() and bottom() choose by stay tags. The planner puts their columns after the call's.
        _tagColumns = [.. plan.Fields.SelectMany((field, at) => Enumerable.Range(at + 1, KeysOf(field.Expression))
            .Where(column => plan.Fields[column].Expression is Expression.Reference { Type: DataType.Tag }))];
        _fields = [.. Enumerable.Range(0, plan.Columns.Count).Except(_tagColumns)
            .Select(column => (column, Encoding.UTF8.GetBytes(plan.Columns[column])))];
    }

    /// <summary>False for a continuous query: top() may find equal times in any interval, and would stop it.</summary>
    private bool RefusesOverwrites { get; init; }

    /// <summary>Returns when all points are acknowledged. What was written before a failure stays.</summary>
    public static QueryResult Run(
        Statement.Select select, IPoints points, QueryRequest request, long nowNs, Budget budget, PointSink sink)
    {
        var planner = new Planner(points, request, request.DueNs ?? nowNs, budget);
        var (plan, target) = Plan(select, planner);
        var writer = new BatchWriter(target, sink, budget);
        var into = new SelectInto(plan, select.Target!.Name, writer) { RefusesOverwrites = request.DueNs is null };

        // A continuous query leaves out what has expired, or its run would fail for ever.
        var cutoffNs = Math.Max(target.CutoffNs, Expiry.CutoffOf(target.Settings.DurationNs, nowNs));
        var earliestNs = request.DueNs is null ? TimeRange.Earliest : Math.Max(TimeRange.Earliest, cutoffNs);
        foreach (var (group, rows) in new SelectRunner(plan, points, budget).Run())
        {
            into.Write(group, rows, earliestNs);
        }

        var result = new ResultSeries("result", ["time", "written"]);
        result.Add(Cell.At(0), Cell.Of(writer.Complete()));
        return new QueryResult(0, [result]);
    }

    /// <summary>Plans the query, and checks that its rows can be points.</summary>
    public static (SelectPlan Plan, Policy Target) Plan(Statement.Select select, Planner planner)
    {
        var target = planner.FindPolicy(select.Target!.Database, select.Target.Policy);

        // As in InfluxDB, an empty interval gives no point, not even a count of 0.
        var hasIntervals = select.Dimensions.Any(dimension => dimension is Expression.Call);
        var fill = hasIntervals && select.Fill.Kind == FillKind.Null ? new Fill(FillKind.None) : select.Fill;
        var plan = planner.Plan(select with { Target = null, Fill = fill });
        if (plan.Columns.Contains("time"))
        {
            throw new QueryFailure("a field cannot be named time: choose another alias");
        }

        if (plan.Columns.Count > PointBatch.MaxFields)
        {
            throw new QueryFailure($"a point has at most {PointBatch.MaxFields} fields: select fewer columns");
        }

        return plan.Columns.Append(select.Target.Name)
            .Any(name => Encoding.UTF8.GetByteCount(name) > SeriesKey.MaxBytes || name.Any(c => c is < ' ' or '\x7f'))
            ? throw new QueryFailure(
                $"names of measurements and fields have at most {SeriesKey.MaxBytes} bytes, and no control characters")
            : (plan, target);
    }

    private static int KeysOf(Expression column) =>
        column is Expression.Call { Name: "top" or "bottom" } top ? top.Arguments.Count - 2 : 0;

    private static void Add(PointBatch batch, byte[] name, Cell cell)
    {
        switch (cell.Kind)
        {
            case CellKind.Float:
                batch.Float(name, cell.Float);
                break;
            case CellKind.Unsigned:
                batch.Unsigned(name, cell.Unsigned);
                break;
            case CellKind.Boolean:
                batch.Boolean(name, cell.Boolean);
                break;
            case CellKind.Text:
                batch.Text(name, Encoding.UTF8.GetBytes(cell.Text));
                break;
            default:
                batch.Integer(name, cell.Integer);
                break;
        }
    }

    private void Write(Group group, RowTable rows, long earliestNs)
    {
        if (!ReferenceEquals(group, _group))
        {
            _group = group;
            Array.Clear(_lastNs);
        }

        for (var i = 0; i < rows.Count; i++)
        {
            var row = rows[i];
            if (i == 0 || _tagColumns.Length > 0)
            {
                NameSeries(group, row);
            }

            var (batch, hasValue) = (_writer.Batch, false);
            batch.BeginOf(_key.Key);
            foreach (var (column, name) in _fields)
            {
                if (row[column] is { IsNull: false } cell
                    && (cell.Kind != CellKind.Float || double.IsFinite(cell.Float)))
                {
                    NoteTime(column, rows.Times[i]);
                    Add(batch, name, cell);
                    hasValue = true;
                }
            }

            if (hasValue && rows.Times[i] >= earliestNs)
            {
                batch.End(rows.Times[i]);
                _writer.SendIfFull();
            }
        }
    }

    /// <summary>With tag columns, the rows of a group belong to different series.</summary>
    private void NoteTime(int column, long timeNs)
    {
        if (RefusesOverwrites && _tagColumns.Length == 0 && _lastNs[column] == timeNs)
        {
            throw new QueryFailure($"two values of {_plan.Columns[column]} have the time {timeNs}, and would overwrite "
                + "each other: add GROUP BY * to keep their series apart, or aggregate them");
        }

        _lastNs[column] = timeNs;
    }

    private void NameSeries(Group group, ReadOnlySpan<Cell> row)
    {
        var tags = group.Tags.ToList();
        foreach (var column in _tagColumns)
        {
            tags.Add(new Tag(((Expression.Reference)_plan.Fields[column].Expression).Name, row[column].Text));
        }

        _key.Begin(Encoding.UTF8.GetBytes(_measurement.Length > 0 ? _measurement : group.Name));
        foreach (var tag in tags.Where(tag => !string.IsNullOrEmpty(tag.Value)).DistinctBy(tag => tag.Key))
        {
            _key.Tag(Encoding.UTF8.GetBytes(tag.Key), Encoding.UTF8.GetBytes(tag.Value));
        }

        if (_key.Complete() != SeriesKeyProblem.None)
        {
            throw new QueryFailure($"measurement and tags are longer than {SeriesKey.MaxBytes} bytes");
        }
    }
}
