using Trefoil.TimeSeries.InfluxQl;

namespace Trefoil.TimeSeries.Query;

/// <summary>Puts the rows of all calls of a plan side by side, and computes the columns.</summary>
internal sealed class Columns
{
    private readonly SelectPlan _plan;
    private readonly Formula[] _columns;
    private readonly Cell[] _defaults;
    private readonly bool _keepsPrevious;
    private readonly CancellationToken _stop;

    public Columns(SelectPlan plan, CancellationToken stop)
    {
        (_plan, _stop) = (plan, stop);
        IReadOnlyList<Expression> slots = [.. plan.Calls, .. plan.References];
        var places = slots.Index().ToDictionary(slot => slot.Item.ToString()!, slot => slot.Index);
        _columns = [.. plan.Fields.Select(field => Formulas.Compile(
            field.Expression,
            part => part is Expression.Call or Expression.Reference ? places.GetValueOrDefault(part.ToString()!, -1) : -1,
            floatDivision: true))];
        _keepsPrevious = plan.Fill.Kind == FillKind.Previous;
        _defaults = [.. slots.Select(slot => plan.Fill.Value is { } value && Typing.Of(slot) is not DataType.Unknown and var type
            ? Typing.Cast(Folding.Constant(value)!.Value, type)
            : default)];
    }

    /// <summary>Room for the values of one group's rows.</summary>
    public Cell[] NewSlots() => new Cell[_defaults.Length];

    /// <param name="tables">One for each call, or one for points; in the direction of the query.</param>
    /// <param name="slots">From <see cref="NewSlots"/>; they carry fill(previous) from page to page.</param>
    /// <param name="memory">Counts the result.</param>
    public RowTable Put(RowTable[] tables, Cell[] slots, Lease memory)
    {
        var rows = new RowTable(_columns.Length, memory);
        var next = new int[tables.Length];
        while (NextTime(tables, next) is { } time)
        {
            _stop.ThrowIfCancellationRequested();
            for (var i = 0; i < tables.Length; i++)
            {
                var has = next[i] < tables[i].Count && tables[i].Times[next[i]] == time;
                Fill(slots, i, has ? tables[i][next[i]++] : default);
            }

            var row = rows.Add(time);
            for (var i = 0; i < row.Length; i++)
            {
                row[i] = _columns[i](slots);
            }
        }

        return rows;
    }

    /// <summary>What a call has no value for shows what fill() says: a number, or what was there before.</summary>
    private void Fill(Cell[] slots, int table, ReadOnlySpan<Cell> cells)
    {
        if (_plan.Calls.Count > 0)
        {
            Set(slots, table, cells.IsEmpty ? default : cells[0]);
            cells = cells.IsEmpty ? cells : cells[1..];
        }

        for (var i = 0; i < _plan.References.Count; i++)
        {
            Set(slots, _plan.Calls.Count + i, cells.IsEmpty ? default : cells[i]);
        }
    }

    private void Set(Cell[] slots, int slot, Cell cell) => slots[slot] = !cell.IsNull ? cell : _keepsPrevious ? slots[slot] : _defaults[slot];

    private long? NextTime(RowTable[] tables, int[] next)
    {
        long? first = null;
        for (var i = 0; i < tables.Length; i++)
        {
            if (next[i] < tables[i].Count && tables[i].Times[next[i]] is var time && (first is not { } known || (_plan.Descending ? time > known : time < known)))
            {
                first = time;
            }
        }

        return first;
    }
}
