using System.Text.RegularExpressions;
using Trefoil.Cli.Input;
using Trefoil.Wire.LineProtocol;

namespace Trefoil.Cli.TimeSeries.Csv;

/// <summary>What the command line says about the columns.</summary>
/// <param name="Measurement">Replaces the one in the file.</param>
/// <param name="FileName">The measurement if nothing else names one.</param>
/// <param name="Times">Columns whose cells, joined, are the time.</param>
/// <param name="Tags">Columns.</param>
/// <param name="Fields">Columns, each optionally with :TYPE.</param>
/// <param name="KeepsLast">A row may replace the values of an earlier one.</param>
internal sealed record PointChoices(
    string? Measurement, string? FileName, string[] Times, string[] Tags, string[] Fields, bool KeepsLast);

/// <summary>A header with its annotations: which column is which part of a point.</summary>
internal sealed partial class PointTable
{
    /// <summary>By <see cref="CsvFile.Key"/>, in order of preference.</summary>
    private static readonly string[] TimeNames = ["time", "timestamp", "datetime", "date", "ts", "timeutc", "epoch"];

    private readonly Annotations _annotations;
    private readonly string[] _names;
    private readonly string[] _types;
    private readonly string[] _defaults;
    private readonly int _width;
    private readonly int[] _times;
    private readonly bool _joinsAlways;

    /// <summary>Throws if the header lacks what a point needs.</summary>
    public PointTable(CsvRow header, Annotations annotations, CsvRow? first, CsvSettings settings, PointChoices choices)
    {
        (Header, _annotations, _width) = (header, annotations, Math.Max(header.Width, 1));

        // A header's cell may be name|type|default.
        var cells = Enumerable.Range(0, _width).Select(index => header[index].Split('|', 3) is [_, var type, ..] parts
            && PointColumn.RoleOf(type.Split(':')[0]) is not null ? parts : [header[index]]).ToList();
        _names = [.. cells.Select(parts => parts[0]), .. annotations.Computed.Select(column => column.Name)];
        _types = [.. cells.Select((parts, index) => parts.ElementAtOrDefault(1) ?? annotations.Types[index]), .. annotations.Computed.Select(column => column.Type)];
        _defaults = [.. cells.Select((parts, index) => parts.ElementAtOrDefault(2) ?? annotations.Defaults[index])];
        IsAnnotated = _types.Any(type => type.Length > 0);
        IsInflux = !IsAnnotated && IsInfluxHeader(header) && choices.Measurement is null;
        PackedTags = !IsAnnotated && IsInfluxHeader(header) && _names[1] == "tags" ? 1 : -1;
        (FieldName, FieldValue) = (Array.IndexOf(_names, "_field"), Array.IndexOf(_names, "_value"));
        (FieldName, FieldValue) = FieldName < 0 || FieldValue < 0 ? (-1, -1) : (FieldName, FieldValue);

        var roles = Enumerable.Range(0, _names.Length).Select(RoleOf).ToArray();
        Choose(roles, settings, choices);
        (_times, _joinsAlways) = (TimesOf(roles, first, settings, choices), choices.Times.Length > 1);
        Columns = [.. roles.Select((role, index) => new PointColumn(
            _names[index], _times.Contains(index) ? ColumnRole.Time : role == ColumnRole.Time ? ColumnRole.Ignored : role, FormatOf(index)))];
        MeasurementColumn = choices.Measurement is null ? Array.LastIndexOf(roles, ColumnRole.Measurement) : -1;
        Measurement = MeasurementColumn >= 0 ? "" : choices.Measurement ?? choices.FileName
            ?? throw InputReport.Stop(header.Line, "no column names the measurement: pass --measurement NAME");
        Time = _times.Length == 0 ? null : new TimeColumn(_names[_times[0]], settings with
        {
            DateFormat = settings.DateFormat ?? Annotations.PatternOf(FormatOf(_times[0])),
            Zone = settings.Zone ?? annotations.Zone,
        })
        { Fallback = IsAnnotated || IsInflux ? TimePrecision.Nanoseconds : null };
        CheckNames();
    }

    public CsvRow Header { get; }

    public PointColumn[] Columns { get; }

    public bool IsAnnotated { get; }

    /// <summary>The output of <c>influx -format csv</c>, whose first column is the measurement.</summary>
    public bool IsInflux { get; }

    /// <summary>The column with cells such as <c>host=a,region=b</c>, or -1.</summary>
    public int PackedTags { get; }

    /// <summary>The column <c>_field</c>, which names the field in column <see cref="FieldValue"/>; or -1.</summary>
    public int FieldName { get; }

    public int FieldValue { get; }

    /// <summary>-1 if all points have <see cref="Measurement"/>.</summary>
    public int MeasurementColumn { get; }

    public string Measurement { get; }

    /// <summary>Null if the points get the time of their arrival.</summary>
    public TimeColumn? Time { get; }

    public static bool IsInfluxHeader(CsvRow row) => row[0] == "name" && (row[1] == "time" || (row[1] == "tags" && row[2] == "time"));

    public static bool NamesTime(string cell) => TimeNames.Contains(CsvFile.Key(cell));

    /// <summary>Whether a column is ignored only because it has no name.</summary>
    public bool LeavesOutUnnamed(int index) =>
        !IsAnnotated && FieldName < 0 && Columns[index] is { Name: "", Role: ColumnRole.Ignored };

    /// <summary>One cell per column, with defaults and computed columns.</summary>
    public string[] CellsOf(CsvRow row)
    {
        var cells = new string[_names.Length];
        for (var index = 0; index < _width; index++)
        {
            var cell = IsAnnotated && Columns[index].Role == ColumnRole.String ? row.Cells.ElementAtOrDefault(index) ?? "" : row[index];
            cells[index] = cell.Length > 0 ? cell : _defaults[index];
        }

        foreach (var (index, (_, _, value, isTemplate)) in _annotations.Computed.Index())
        {
            var length = 0;
            cells[_width + index] = !isTemplate ? value : Placeholder().Replace(value, found =>
                Array.IndexOf(_names, found.Groups[1].Value, 0, _width) is not (>= 0 and var column)
                    ? throw InputReport.Stop(Header.Line, $"#concat names {InputReport.Quote(found.Value)}, which is no column")
                : (length += cells[column].Length) > CsvFile.MaxRow / _annotations.Computed.Count
                    ? throw InputReport.Stop(row.Line, "#concat makes the row too long")
                : cells[column]);
        }

        return cells;
    }

    /// <summary>A column "date" is joined to a column "time" where that has only the time of day.</summary>
    public string TimeOf(string[] cells) => _times is [var date, var time] && !_joinsAlways
        ? cells[time].IndexOf(':', StringComparison.Ordinal) is 1 or 2 ? $"{cells[date]} {cells[time]}" : cells[time]
        : _times is [var only] ? cells[only] : string.Join(' ', _times.Select(index => cells[index]));

    private string FormatOf(int index) => _types[index].Split(':', 2).ElementAtOrDefault(1) ?? "";

    private ColumnRole RoleOf(int index)
    {
        var (name, type) = (_names[index], _types[index].Split(':')[0]);
        var isQueryOutput = FieldName >= 0 || (_names.Contains("result") && _names.Contains("table"));
        var typed = type.Length == 0 ? ColumnRole.Unknown : PointColumn.RoleOf(type) ?? throw InputReport.Stop(
            Header.Line, $"column '{name}' has the unknown type {InputReport.Quote(type)}");
        return name switch
        {
            _ when typed is ColumnRole.Ignored or ColumnRole.Measurement => typed,
            "" when typed != ColumnRole.Time => ColumnRole.Ignored,
            "_start" or "_stop" => ColumnRole.Ignored,
            "result" or "table" when isQueryOutput => ColumnRole.Ignored,
            "_measurement" => ColumnRole.Measurement,
            "_time" => ColumnRole.Time,
            _ when index == FieldName => ColumnRole.FieldName,
            _ when index == FieldValue => typed == ColumnRole.Unknown ? ColumnRole.Field : typed,
            _ when index == PackedTags => ColumnRole.Ignored,
            _ when (IsInflux && index == 0) || (type.Length == 0 && CsvFile.Key(name) == "measurement") => ColumnRole.Measurement,
            _ when _annotations.Groups[index].Equals("true", StringComparison.OrdinalIgnoreCase) => ColumnRole.Tag,
            _ when FieldName >= 0 && typed is ColumnRole.String or ColumnRole.Unknown => ColumnRole.Tag,
            _ => typed,
        };
    }

    private void Choose(ColumnRole[] roles, CsvSettings settings, PointChoices choices)
    {
        foreach (var field in choices.Fields)
        {
            var colon = field.LastIndexOf(':');
            var role = colon > 0 && PointColumn.TypeNames.Split(", ").Contains(field[(colon + 1)..]) ? PointColumn.RoleOf(field[(colon + 1)..]) : null;
            Set("--field", role is null ? field : field[..colon], role ?? ColumnRole.Field);
        }

        Array.ForEach(choices.Tags, tag => Set("--tag", tag, ColumnRole.Tag));
        Array.ForEach(settings.Ignored, name => Set("--ignore", name, ColumnRole.Ignored));

        // One of several tables need not have the column.
        void Set(string option, string name, ColumnRole role)
        {
            if (!IsInflux || CsvFile.Find(_names, name) >= 0)
            {
                roles[IndexOf(option, name)] = role;
            }
        }
    }

    private int[] TimesOf(ColumnRole[] roles, CsvRow? first, CsvSettings settings, PointChoices choices)
    {
        if (choices.Times.Length > 0)
        {
            return [.. choices.Times.Select(name => IndexOf("--time-column", name))];
        }

        var typed = Array.IndexOf(_names, "_time") is >= 0 and var flux ? flux : Array.LastIndexOf(roles, ColumnRole.Time);
        var open = Enumerable.Range(0, _names.Length)
            .Where(index => roles[index] == ColumnRole.Unknown || (_names[index].Length == 0 && !IsAnnotated)).ToList();
        int[] Named(string key) => [.. open.Where(index => CsvFile.Key(_names[index]) == key).Take(1)];
        int[] dated = [.. open.Where(index => DateText.Parse(first?[index] ?? "") is not null)];
        return typed >= 0 ? [typed]
            : Named("date") is [var date] && Named("time") is [var time] ? [date, time]
            : TimeNames.SelectMany(Named).ToArray() is [var named, ..] ? [named]
            : dated.Length == 1 || (IsAnnotated && settings.DateFormat is null) ? [.. dated.Take(1)]
            : throw InputReport.Stop(Header.Line, $"it is unclear which column has the time: pass --time-column with one of {Listed}");
    }

    private string Listed => InputReport.Quote(string.Join(", ", _names.Where(name => name.Length > 0)));

    private int IndexOf(string option, string name) => CsvFile.Find(_names, name) is >= 0 and var index ? index
        : throw InputReport.Stop(Header.Line, $"{option} {name} is none of the columns {Listed}");

    private void CheckNames()
    {
        var seen = new HashSet<string>();
        foreach (var column in Columns.Where(column => column.Role is not (ColumnRole.Ignored or ColumnRole.Time or ColumnRole.Measurement)))
        {
            if (!PointColumn.IsName(column.Name) || !seen.Add(column.Name))
            {
                var fault = seen.Contains(column.Name) ? "is there twice" : "has a control character or a final backslash";
                throw InputReport.Stop(Header.Line, $"the column {InputReport.Quote(column.Name)} {fault}: rename it");
            }
        }
    }

    [GeneratedRegex(@"\$\{([^{}]*)\}")]
    private static partial Regex Placeholder();
}
