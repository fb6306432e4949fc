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

    private SelectInto(SelectPlan plan, string measurement, BatchWriter writer)
    {
        (_plan, _measurement, _writer) = (plan, measurement, writer);

        // The tags that top() and bottom() choose by stay tags. The planner puts their columns after the call's.
        _tagColumns = [.. plan.Fields.SelectMany((field, at) => Enumerable.Range(at + 1, KeysOf(field.Expression))
            .Where(column => plan.Fields[column].Expression is Expression.Reference { Type: DataType.Tag }))];
        _fields = [.. Enumerable.Range(0, plan.Columns.Count).Except(_tagColumns)
            .Select(column => (column, Encoding.UTF8.GetBytes(plan.Columns[column])))];
    }

    /// <summary>Returns when all points are acknowledged. What was written before a failure stays.</summary>
    /// <remarks>A continuous query goes on after refused points. Its result then has both a row and an error.</remarks>
    public static QueryResult Run(
        Statement.Select select, IPoints points, QueryRequest request, long nowNs, Budget budget, PointSink sink)
    {
        var planner = new Planner(points, request, request.DueNs ?? nowNs, budget);
        var (plan, target) = Plan(select, planner);
        var writer = new BatchWriter(target, sink, budget) { SkipsRefused = request.DueNs is not null };
        var into = new SelectInto(plan, select.Target!.Name, writer);
        var earliestNs = request.DueNs is null ? TimeRange.Earliest
            : Math.Max(TimeRange.Earliest, Expiry.CutoffOf(target.Settings.DurationNs, nowNs));
        foreach (var (group, rows) in new SelectRunner(plan, points, budget).Run())
        {
            into.Write(group, rows, earliestNs);
        }

        var result = new ResultSeries("result", ["time", "written"]);
        result.Add(Cell.At(0), Cell.Of(writer.Complete()));
        return new QueryResult(0, [result], writer.PartialWrite);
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
