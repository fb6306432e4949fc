using Trefoil.TimeSeries.InfluxQl;
using Trefoil.TimeSeries.Model;
using Trefoil.TimeSeries.Store;

namespace Trefoil.TimeSeries.Query;

/// <summary>A line of points through time: a series of the store, or the rows of a query within the query.</summary>
internal abstract class PointSource
{
    /// <summary>About how many bytes it keeps alive that nobody else counts.</summary>
    public virtual long Bytes => 0;

    /// <summary>The <see cref="PointRead.Index"/> of the one read that it serves; null if it serves all.</summary>
    public virtual int? OnlyRead => null;

    /// <summary>Adds the rows that are wanted, in the direction of the query.</summary>
    public abstract void Read(PointRead read, RowTable rows);

    /// <summary>The same rows in pages, none of them empty, each valid until the next is taken.</summary>
    /// <param name="read">What is wanted.</param>
    /// <param name="page">Room for a page, which may be used.</param>
    public virtual IEnumerable<RowTable> Pages(PointRead read, RowTable page)
    {
        Read(read, page);
        return page.Count > 0 ? [page] : [];
    }

    /// <summary>Adds what the values come to. False if that cannot be said: the answer has to be made of rows.</summary>
    public virtual bool TryAdd(PointRead read, PartialWindows partials) => false;
}

/// <summary>What the series of one measurement share in a query: there may be millions.</summary>
internal sealed record SeriesAccess(StoreReader Reader, int Place, bool Descending, Budget Budget);

/// <summary>A series of the store.</summary>
internal sealed class SeriesSource(Series series, SeriesAccess access) : PointSource
{
    public Series Series => series;

    /// <summary>Of its measurement among those that are asked about; one may be there twice.</summary>
    public int Place => access.Place;

    private bool Descending => access.Descending;

    private Budget Budget => access.Budget;

    public override bool TryAdd(PointRead read, PartialWindows partials)
    {
        var wanted = read.Request.References[0];
        if (ConflictsOf(wanted).Any())
        {
            return false;
        }

        if (series.Measurement.Find(wanted.Name) is not { } field || !FieldColumn.CanBe(field.Type, wanted.Type))
        {
            return true; // nothing is nothing
        }

        if (read.Function != "count" && (field.Type == FieldType.Text || Typing.Of(field.Type) != wanted.Type))
        {
            return false;
        }

        if (read.Request.SeriesFilter is null)
        {
            var windows = FirstWindows(read, field);
            using var column = access.Reader.Open(series, field, windows.From, windows.To);
            partials.Add(column, Budget);
            return true;
        }

        partials.Add(this, read with { End = "" }, field.Type, Budget);
        return true;
    }

    /// <summary>The times of the intervals that are wanted.</summary>
    /// <remarks>They include one more point. Blocks are then summed as without a limit, to the same digits.</remarks>
    private Windows FirstWindows(PointRead read, Field field)
    {
        var all = read.Windows;
        if (WindowQuota.Of(read) is not { } quota)
        {
            return all;
        }

        using var column = access.Reader.Open(series, field, all.From, all.To, Descending);
        if (quota.FirstBeyond(column, Descending, Budget.Stop) is not { } beyond)
        {
            return all;
        }

        return Descending ? all.Over(beyond, all.To) : all.Over(all.From, beyond);
    }

    /// <summary>No cursor stays open between pages: each page goes on from the time at which the last ended.</summary>
    public override IEnumerable<RowTable> Pages(PointRead read, RowTable page)
    {
        var left = read.End.Length > 0 ? 1 : read.MaxRows == 0 ? long.MaxValue : read.MaxRows;
        var quota = WindowQuota.Of(read);
        while (left > 0)
        {
            page.Clear();
            Read(read, quota, page);
            left = page.IsFull ? left - page.Count : 0;
            if (page.Count == 0)
            {
                break;
            }

            var (over, last) = (read.Windows, page.Times[^1]);
            yield return page;
            read = read with
            {
                MaxRows = left,
                Windows = Descending ? over.Over(over.From, last - 1) : over.Over(last + 1, over.To),
            };
        }
    }

    public override void Read(PointRead read, RowTable rows) => Read(read, WindowQuota.Of(read), rows);

    private void Read(PointRead read, WindowQuota? quota, RowTable rows)
    {
        if (read.End.Length == 0)
        {
            Read(read.Request, read.Windows, read.MaxRows, quota, rows);
            return;
        }

        var source = read.End == "last" == Descending
            ? this
            : new SeriesSource(series, access with { Descending = !Descending });
        source.Read(read.Request, read.Windows, maxRows: 1, quota: null, rows);
    }

    private void Read(ReadRequest request, Windows windows, long maxRows, WindowQuota? quota, RowTable rows)
    {
        var cells = new Cell[request.References.Count];
        var columns = new FieldColumn?[cells.Length];
        for (var i = 0; i < cells.Length; i++)
        {
            var reference = request.References[i];
            columns[i] = reference.Type == DataType.Tag ? null : Open(reference, windows);
            if (columns[i] is null && reference.Type is DataType.Tag or DataType.Unknown)
            {
                // A tag that is missing shows as nothing, and compares as the empty text.
                var value = series[reference.Name];
                cells[i] = value.Length > 0 || i >= request.Width ? Cell.Of(value) : default;
            }
        }

        if (!request.HasDriver || columns[0] is not null)
        {
            Read(request, cells, columns, maxRows, quota, rows);
        }

        foreach (var column in columns)
        {
            column?.Dispose();
        }
    }

    /// <summary>The fields with the values of this name whose type has lost a conflict, and can be cast.</summary>
    private IEnumerable<Field> ConflictsOf(Expression.Reference wanted)
    {
        return series.Measurement.Conflicting is [_, ..] fields ? Matching(fields, wanted) : [];

        static IEnumerable<Field> Matching(Field[] fields, Expression.Reference wanted) => fields.Where(field =>
            ConflictNames.OriginalOf(field) == wanted.Name && FieldColumn.CanBe(field.Type, wanted.Type));
    }

    private FieldColumn? Open(Expression.Reference wanted, Windows windows)
    {
        FieldColumn? column = null;
        foreach (var conflicting in ConflictsOf(wanted))
        {
            column = Before(column, conflicting);
        }

        return series.Measurement.Find(wanted.Name) is { } own && FieldColumn.CanBe(own.Type, wanted.Type)
            ? Before(column, own)
            : column;

        FieldColumn Before(FieldColumn? rest, Field field)
        {
            var cursor = access.Reader.Open(series, field, windows.From, windows.To, Descending);
            return new(cursor, wanted.Type, Descending, Budget) { Conflicting = rest };
        }
    }

    private void Read(
        ReadRequest request, Cell[] cells, FieldColumn?[] columns, long maxRows, WindowQuota? quota, RowTable rows)
    {
        var drivers = columns.AsSpan(0, request.HasDriver ? 1 : request.Width);
        for (var i = 0; i < drivers.Length; i++)
        {
            drivers = drivers[i]?.Conflicting is { } further ? (FieldColumn?[])[.. drivers, further] : drivers;
        }

        var added = 0L;
        while (NextTime(drivers) is { } time && (maxRows == 0 || added < maxRows) && !rows.IsFull)
        {
            for (var i = 0; i < columns.Length; i++)
            {
                cells[i] = columns[i] is { } column ? column.At(time) : cells[i];
            }

            if (request.TimeSlot >= 0)
            {
                cells[request.TimeSlot] = Cell.Of(time);
            }

            if (request.SeriesFilter is null || request.SeriesFilter(cells))
            {
                if (quota?.Admits(time) == false)
                {
                    return;
                }

                rows.Add(time, cells.AsSpan(0, request.Width));
                rows.CountText();
                Budget.TakeRows(1);
                added++;
            }

            foreach (var driver in drivers)
            {
                if (driver is { IsAtEnd: false } && driver.Time == time)
                {
                    driver.Next();
                }
            }
        }
    }

    private long? NextTime(ReadOnlySpan<FieldColumn?> drivers)
    {
        long? next = null;
        foreach (var driver in drivers)
        {
            if (driver is { IsAtEnd: false } && (next is not { } time || (Descending ? driver.Time > time : driver.Time < time)))
            {
                next = driver.Time;
            }
        }

        return next;
    }
}

/// <summary>Rows that a query within the query gave for one set of tags.</summary>
/// <param name="rows">In the direction of the query.</param>
/// <param name="columns">The place of each cell by its name.</param>
/// <param name="tags">What they are grouped by.</param>
/// <param name="stop">The query is not wanted any more.</param>
internal sealed class RowSource(
    RowTable rows, IReadOnlyDictionary<string, int> columns, IReadOnlyList<Tag> tags, CancellationToken stop)
    : PointSource
{
    public override void Read(PointRead read, RowTable to)
    {
        var request = read.Request;
        var cells = new Cell[request.References.Count];
        var from = new int[cells.Length];
        for (var i = 0; i < cells.Length; i++)
        {
            var name = request.References[i].Name;
            from[i] = columns.GetValueOrDefault(name, -1);
            if (from[i] < 0)
            {
                var value = tags.FirstOrDefault(tag => tag.Key == name).Value ?? "";
                cells[i] = value.Length > 0 || i >= request.Width ? Cell.Of(value) : default;
            }
        }

        var added = 0L;
        for (var row = 0; row < rows.Count && (read.MaxRows == 0 || added < read.MaxRows); row++)
        {
            stop.ThrowIfCancellationRequested();
            for (var i = 0; i < cells.Length; i++)
            {
                cells[i] = from[i] < 0 ? cells[i] : Typing.Cast(rows[row][from[i]], request.References[i].Type);
            }

            if (request.TimeSlot >= 0)
            {
                cells[request.TimeSlot] = Cell.Of(rows.Times[row]);
            }

            if ((!request.HasDriver || !cells[0].IsNull) && (request.Filter is null || request.Filter(cells)))
            {
                to.Add(rows.Times[row], cells.AsSpan(0, request.Width));
                added++;
            }
        }
    }
}
