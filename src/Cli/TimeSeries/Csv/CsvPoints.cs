using System.Text.RegularExpressions;
using Trefoil.Cli.Input;
using Trefoil.Primitives;
using Trefoil.Wire.LineProtocol;

namespace Trefoil.Cli.TimeSeries.Csv;

/// <summary>Converts CSV to points. It reads the whole file first, and refuses an ambiguous one.</summary>
internal sealed partial class CsvPoints(CsvFile file, CsvSettings settings, PointChoices choices, InputReport report)
{
    /// <summary>Columns in all different headers together, and different values of <c>_field</c>.</summary>
    public const int MostColumns = 100_000;

    private readonly Dictionary<string, PointTable> _tables = [];
    private readonly Dictionary<string, PointColumn> _values = [];
    private readonly LineWriter _point = new();
    private int _columns;

    public IEnumerable<FileStep> Steps(string database, CancellationToken cancellation)
    {
        Survey();
        if (!choices.KeepsLast)
        {
            RefuseOverwrites(cancellation);
        }

        var part = new PointPart(database, "", TimePrecision.Nanoseconds);
        foreach (var (table, row) in Rows())
        {
            if (Convert(table, row) is { } problem)
            {
                report.Refuse(row.Line, problem);
            }
            else if (!_point.Written.IsEmpty)
            {
                part.Add(_point.Written.Span[..^1], row.Line);
            }

            if (part.IsFull)
            {
                yield return part;
                part.Clear();
            }
        }

        if (part.Count > 0)
        {
            yield return part;
        }
    }

    /// <summary>Rows without a time, such as units and totals, say nothing about the types of the columns.</summary>
    private void Survey()
    {
        foreach (var (table, row) in Rows())
        {
            var cells = table.CellsOf(row);
            if (row.Width <= table.Header.Cells.Length && table.Time?.Observe(table.TimeOf(cells), row.Line) != false)
            {
                for (var index = 0; index < cells.Length; index++)
                {
                    ColumnOf(table, cells, index).Observe(cells[index], row.Line);
                }

                RefuseUnnamed(table, cells, row.Line);
            }
            else if (table.Columns.Any(column => column is { Role: ColumnRole.Time, Name.Length: > 0 }
                && CsvFile.Find(row.Cells, column.Name) >= 0))
            {
                throw CsvFile.SecondHeader(row, table.Header);
            }
        }

        List<PointColumn> columns = [.. _tables.Values.SelectMany(table => table.Columns), .. _values.Values];
        foreach (var table in _tables.Values)
        {
            // A query with GROUP BY has put its tags into one column.
            var textIsTag = choices.Tags.Length == 0 && table.PackedTags < 0;
            Array.ForEach(table.Columns, column => column.Settle(textIsTag, report));
            table.Time?.Settle(report);
        }

        columns.ForEach(column => column.Settle(false, report));
        var mark = settings.Decimal ?? (file.Delimiter == ',' && _tables.Values.All(table => table.IsAnnotated) ? '.' : null);
        NumberColumn.Settle([.. columns.Where(column => column.IsNumeric).Select(column => column.Numbers)], mark, file.Delimiter);
        foreach (var table in _tables.Values.Where(table => !table.IsAnnotated && table.FieldName < 0).Take(InputReport.MostWarnings))
        {
            var roles = table.Columns.Where(column => column.Name.Length > 0 && column.Role != ColumnRole.Ignored)
                .Select(column => $"{column.Name} ({column.Role.ToString().ToLowerInvariant()})");
            report.Note($"{(table.MeasurementColumn < 0 ? $"measurement {table.Measurement}, " : "")}columns {string.Join(", ", roles)}");
        }
    }

    /// <summary>Only the first column may lack a name, because programs put their row numbers there.</summary>
    private static void RefuseUnnamed(PointTable table, string[] cells, long line)
    {
        for (var index = 1; index < cells.Length; index++)
        {
            if (table.LeavesOutUnnamed(index) && cells[index].Length > 0)
            {
                throw InputReport.Stop(line, $"{InputReport.Quote(cells[index])} is in column {index + 1}, which has "
                    + "no name: name it in the header, and pass --ignore with that name to leave it out");
            }
        }
    }

    /// <summary>A numeric id that was taken for a field would make rows overwrite each other.</summary>
    private void RefuseOverwrites(CancellationToken cancellation)
    {
        using var overwrites = new Overwrites(Path.GetTempPath());
        foreach (var (table, row) in Rows())
        {
            if (Convert(table, row) is null && !_point.Written.IsEmpty)
            {
                overwrites.Add(_point.Written.Span, row.Line);
            }
        }

        if (overwrites.Find(cancellation) is var (line, earlier, rows))
        {
            var count = rows > 1 ? $" ({rows} rows would do that)" : "";
            throw InputReport.Stop(line, $"the row has the time and tags of line {earlier}, and would replace its "
                + $"values{count}: pass --tag with the column that tells them apart, or --keep-last to accept that");
        }
    }

    /// <summary>The rows of data. Annotations, or a header of the influx shell, begin a new table.</summary>
    private IEnumerable<(PointTable Table, CsvRow Row)> Rows()
    {
        var (start, annotations, key) = (FirstLine(), new Annotations(), "");
        var table = default(PointTable);
        foreach (var row in file.Rows().Where(row => row.Line >= start))
        {
            if (Annotations.IsOne(row))
            {
                (annotations, key) = table is null ? (annotations, key) : (new(), "");
                annotations.Add(row);
                (table, key) = (null, $"{Hash64.Of(System.Text.Encoding.UTF8.GetBytes(key + string.Join('\0', row.Cells)))}");
            }
            else if (row[0].StartsWith('#') && row.Line > start && (table is null || row.Width == 1))
            {
                continue;
            }
            else if (table is null || (PointTable.IsInfluxHeader(table.Header) && PointTable.IsInfluxHeader(row)))
            {
                table = TableOf(row, annotations, key + string.Join('\0', row.Cells));
            }
            else if (!row.Repeats(table.Header))
            {
                yield return (table, row);
            }
        }
    }

    private PointTable TableOf(CsvRow header, Annotations annotations, string key)
    {
        if (!_tables.TryGetValue(key, out var table))
        {
            Count(header.Cells.Length + annotations.Computed.Count + (key.Length / 100), header.Line);
            _tables[key] = table = new(header, annotations, file.Sample.Find(row => row.Line > header.Line), settings, choices);
        }

        return table;
    }

    /// <summary>The line of the first annotation or of the header. Titles and notes above it are skipped.</summary>
    private long FirstLine()
    {
        if (file.Sample.Count == 0)
        {
            return 0;
        }

        static int Filled(CsvRow row) => row.Cells.Count(cell => cell.Trim().Length > 0);
        var usual = file.Sample.Select(Filled).Where(count => count > 1).GroupBy(count => count)
            .MaxBy(group => (group.Count(), group.Key))?.Key ?? 2;
        var candidates = file.Sample.Where(row => row.Width > 1 && row.Width >= usual - 1)
            .Where(row => !row.Cells.Any(cell => DateText.Parse(cell.Trim()) is not null))
            .OrderBy(row => row[0].StartsWith('#')).ToList();
        bool NamesTime(string cell) => choices.Times is [var name, ..] ? CsvFile.Find([cell], name) == 0 : PointTable.NamesTime(cell);
        var header = candidates.Find(row => row.Width >= usual && row.Cells.Any(NamesTime) && !row[0].EndsWith(':'))
            ?? candidates.Find(row => row.Cells.Any(NamesTime))
            ?? candidates.Find(row => Filled(row) >= Math.Max(usual - 1, 2) && !row.Cells.Any(NumberColumn.IsNumber));
        var first = file.Sample.Find(row => Annotations.IsOne(row) && !(row.Line > header?.Line)) ?? header ?? throw InputReport.Stop(
            file.Sample[0].Line, "it is read as CSV, but no row names the columns: add a header such as time,room,temperature");
        if (file.Sample.Find(row => row.Line < first.Line && !row[0].StartsWith('#')) is { } title)
        {
            report.Warn(title.Line, "title", $"the rows above the header on line {first.Line} are skipped");
        }

        return first.Line;
    }

    /// <summary>Without annotations, each <c>_field</c> has a type of its own.</summary>
    private PointColumn ColumnOf(PointTable table, string[] cells, int index)
    {
        if (index != table.FieldValue || table.IsAnnotated || choices.Fields.Length > 0)
        {
            return table.Columns[index];
        }

        var name = cells[table.FieldName];
        if (!_values.TryGetValue(name, out var column))
        {
            Count(1 + (name.Length / 100), table.Header.Line);
            _values[name] = column = new(name, ColumnRole.Field);
        }

        return column;
    }

    private void Count(int columns, long line) => _columns = _columns + columns <= MostColumns ? _columns + columns
        : throw InputReport.Stop(line, $"the file has more than {MostColumns} different columns: split it");

    /// <summary>Leaves the row's point in <see cref="_point"/>, or nothing if it has no value. Returns what is wrong, or null.</summary>
    private string? Convert(PointTable table, CsvRow row)
    {
        _point.Clear();
        var (cells, time) = (table.CellsOf(row), Int128.Zero);
        if (row.Width > table.Header.Width)
        {
            return $"the row has {row.Width} cells, but the header {table.Header.Width}";
        }

        if ((table.Time?.Read(table.TimeOf(cells), out time) ?? WriteSeries(table, cells, row.Line)) is { } problem)
        {
            return problem;
        }

        if (Int128.Abs(time) > Wire.LineProtocol.LineReader.TimeLimit)
        {
            return $"the time {InputReport.Quote(table.TimeOf(cells))} is outside the years 1677 to 2262";
        }

        var series = _point.Written.Length;
        if (WriteFields(table, cells, row.Line) is { } wrong)
        {
            return wrong;
        }

        if (_point.Written.Length == series)
        {
            _point.Clear();
            report.Warn(row.Line, "empty", "rows without a value are skipped");
            return table.Columns.Any(column => column.Role > ColumnRole.Tag) ? null : "no column is a field: pass --field COLUMN";
        }

        _point.End(table.Time is null ? null : (long)time);
        if (PointFile.IsIn1970((long)time) && table.Time!.Fallback is not null && settings.Precision is null)
        {
            PointFile.WarnOf1970(report, row.Line, (long)time, TimePrecision.Nanoseconds);
        }

        return null;
    }

    private string? WriteSeries(PointTable table, string[] cells, long line)
    {
        var measurement = table.MeasurementColumn < 0 ? table.Measurement : cells[table.MeasurementColumn];
        if (!PointColumn.IsName(measurement) || measurement[0] == '#')
        {
            return $"{InputReport.Quote(measurement)} cannot be the name of a measurement";
        }

        _point.Begin(measurement);
        var tags = table.Columns.Index().Where(column => column.Item.Role == ColumnRole.Tag).Select(column => (column.Item.Name, cells[column.Index]));
        foreach (var (key, value) in table.PackedTags < 0 ? tags : tags.Concat(Unpack(cells[table.PackedTags])))
        {
            if (value.Length > 0 && !(PointColumn.IsName(key) && PointColumn.IsName(value)))
            {
                return $"{InputReport.Quote(value)} cannot be a value of tag '{key}': it has a control character or a final backslash";
            }

            _ = value.Length > 0 ? _point.Tag(key, value) : null;
        }

        if (table.LeavesOutUnnamed(0) && cells[0].Length > 0)
        {
            report.Warn(line, "unnamed", "the first column has no name, and is left out");
        }

        return null;
    }

    private string? WriteFields(PointTable table, string[] cells, long line)
    {
        foreach (var (index, cell) in cells.Index())
        {
            var column = ColumnOf(table, cells, index);
            var name = index == table.FieldValue ? cells[table.FieldName] : column.Name;
            if (column.Role is > ColumnRole.Field and <= ColumnRole.Tag || cell.Length == 0)
            {
                continue;
            }

            if (column.Lacks(cell))
            {
                report.Warn(line, "missing", $"{InputReport.Quote(cell)} in column '{name}' is read as no value");
            }
            else if (!PointColumn.IsName(name) || !column.Write(_point, name, cell))
            {
                return PointColumn.IsName(name)
                    ? $"{InputReport.Quote(cell)} in column '{name}' is not of type {column.Role.ToString().ToLowerInvariant()}"
                    : $"{InputReport.Quote(name)} cannot be the name of a field";
            }
        }

        return null;
    }

    private static IEnumerable<(string, string)> Unpack(string tags) => PackedTag().Matches(tags)
        .Select(tag => (Escape().Replace(tag.Groups[1].Value, "$1"), Escape().Replace(tag.Groups[2].Value, "$1")));

    /// <summary>The influx shell does not escape a comma in a value, so only one before "key=" separates.</summary>
    [GeneratedRegex(@"\G,?((?>\\.|[^=,])+)=((?>\\.|[^,]|,(?![^=,]+=))*)")]
    private static partial Regex PackedTag();

    [GeneratedRegex(@"\\([,= ])")]
    private static partial Regex Escape();
}
