using System.Globalization;
using System.Text.RegularExpressions;
using Trefoil.Cli.Input;
using Trefoil.TimeSeries.InfluxQl;
using Trefoil.Wire.LineProtocol;

namespace Trefoil.Cli.TimeSeries.Csv;

/// <summary>What a column is in a point.</summary>
internal enum ColumnRole
{
    /// <summary>A tag or a field, as its cells will show.</summary>
    Unknown,

    /// <summary>A field of the type that its cells will show.</summary>
    Field,
    Ignored,
    Measurement,
    Time,
    FieldName,
    Tag,
    Float,
    Integer,
    Unsigned,
    Boolean,
    String,
    Duration,

    /// <summary>A field whose cells are spelled as in line protocol.</summary>
    Literal,
}

/// <summary>A column of points: infers its role from all its cells, then writes them.</summary>
/// <param name="name">Of the tag or field.</param>
/// <param name="role">As far as it is known.</param>
/// <param name="format">What follows the colon in an annotation such as <c>double:,.</c> or <c>boolean:y:n</c>.</param>
internal sealed partial class PointColumn(string name, ColumnRole role, string format = "")
{
    public const string TypeNames = "float, integer, unsigned, boolean, string";

    /// <summary>Longer text is not inferred to be a tag.</summary>
    private const int LongestTag = 256;

    private const long LargestExactFloat = 1L << 53;
    private const int ExactDigits = 15;

    private Witness? _number;
    private Witness? _boolean;
    private Witness? _text;
    private Witness? _code;
    private Witness? _inexact;
    private Witness? _prose;
    private bool _hasWords;
    private bool _fitsInteger = true;
    private bool _fitsUnsigned = true;
    private bool _isHuge;

    public string Name => name;

    public ColumnRole Role { get; private set; } = role;

    public NumberColumn Numbers { get; } = new(name);

    public bool IsNumeric => Role is ColumnRole.Float or ColumnRole.Integer or ColumnRole.Unsigned;

    /// <summary>The role that a type of <c>--field</c> or of InfluxDB's annotations names.</summary>
    public static ColumnRole? RoleOf(string type) => type switch
    {
        "float" or "double" => ColumnRole.Float,
        "integer" or "long" => ColumnRole.Integer,
        "unsigned" or "unsignedLong" => ColumnRole.Unsigned,
        "boolean" => ColumnRole.Boolean,
        "string" or "base64Binary" => ColumnRole.String,
        "duration" => ColumnRole.Duration,
        "field" => ColumnRole.Literal,
        "measurement" => ColumnRole.Measurement,
        "tag" => ColumnRole.Tag,
        "dateTime" or "time" => ColumnRole.Time,
        "ignored" or "ignore" => ColumnRole.Ignored,
        _ => null,
    };

    /// <summary>Line protocol has no spelling for other names and tag values.</summary>
    public static bool IsName(string text) => text.Length > 0 && text[^1] != '\\' && !text.Any(letter => letter is < ' ' or '\u007f');

    public void Observe(string cell, long line)
    {
        if (cell.Length == 0 || !(IsNumeric || Role is ColumnRole.Unknown or ColumnRole.Field) || IsMissing(cell))
        {
            return;
        }

        if (Numbers.Observe(Unformatted(cell), line))
        {
            _number ??= new(line, cell);
            _code ??= cell is ['0', >= '0' and <= '9', ..] && cell.All(char.IsAsciiDigit) ? new(line, cell) : null;
            ObserveSize(cell, line);
        }
        else if (bool.TryParse(cell, out _))
        {
            _boolean ??= new(line, cell);
        }
        else
        {
            _text ??= new(line, cell);
            _hasWords = _hasWords || !Quantity().IsMatch(cell);
            _prose ??= cell.Length > LongestTag || !IsName(cell) ? new(line, cell) : null;
        }
    }

    /// <summary>Infers the role from what was observed; throws if the cells leave it open.</summary>
    public void Settle(bool textIsTag, InputReport report)
    {
        if (Role is not (ColumnRole.Unknown or ColumnRole.Field))
        {
            return;
        }

        var options = $"pass --tag {Quoted} or --field {Quoted}:string to keep it as text, or --field {Quoted}:float";
        Role = (_number, _text ?? _boolean) switch
        {
            ({ } number, { } text) => throw InputReport.Stop(
                text.Line, $"{text} in column '{name}' is no number, unlike {number} on line {number.Line}: {options} to refuse such rows"),
            ({ }, _) when _code is not null => throw InputReport.Stop(_code.Line, $"{_code} in column '{name}' has a leading zero: {options}"),
            ({ }, _) when _isHuge && _fitsInteger => ColumnRole.Integer,
            ({ }, _) when _inexact is not null => _fitsUnsigned ? ColumnRole.Unsigned : throw InputReport.Stop(
                _inexact.Line, $"{_inexact} in column '{name}' has more digits than a float keeps: {options}"),
            ({ }, _) => ColumnRole.Float,
            (_, null) => ColumnRole.Float,
            _ when _text is null => ColumnRole.Boolean,
            _ when Role == ColumnRole.Field => ColumnRole.String,
            _ when !_hasWords => throw InputReport.Stop(
                _text.Line, $"{_text} in column '{name}' is a number with a unit or sign: remove these, or pass --tag {Quoted} or --field {Quoted}:string"),
            _ when textIsTag && _prose is not null => KeepAsField(_prose, report),
            _ => textIsTag ? ColumnRole.Tag : ColumnRole.String,
        };
    }

    /// <summary>Whether a cell of this field has no value.</summary>
    public bool Lacks(string cell) => cell.Length == 0 || (Role != ColumnRole.String && IsMissing(cell));

    /// <summary>Adds the cell as a field; false if it is not of the column's type.</summary>
    public bool Write(LineWriter point, string field, string cell) => Role switch
    {
        ColumnRole.Float => Numbers.ReadDouble(Unformatted(cell)) is { } number ? point.Float(field, number) : null,
        ColumnRole.Integer => Numbers.ReadLong(Unformatted(cell)) is { } whole ? point.Integer(field, whole) : null,
        ColumnRole.Unsigned => ulong.TryParse(Numbers.Read(Unformatted(cell)), NumberStyles.Float, CultureInfo.InvariantCulture, out var count)
            ? point.Unsigned(field, count) : null,
        ColumnRole.Boolean => Truth(cell) is { } truth ? point.Boolean(field, truth) : null,
        ColumnRole.Duration => Numbers.ReadLong(cell) is { } ns ? point.Integer(field, ns)
            : Durations.Parse(cell) is (var span, null) ? point.Integer(field, span) : null,
        ColumnRole.Literal => Literal(point, field, cell),
        _ => point.Text(field, cell),
    } is not null;

    private string Quoted => name.All(letter => char.IsLetterOrDigit(letter) || letter is '_' or '-' or '.') ? name : $"'{name}'";

    private ColumnRole KeepAsField(Witness cell, InputReport report)
    {
        var fault = cell.Text.Length > LongestTag ? $"over {LongestTag} characters"
            : cell.Text.AsSpan().ContainsAny("\t\r\n") ? "a tab or line break"
            : "a control character or a final backslash";
        report.Warn(cell.Line, $"field {name}", $"column '{name}' is a field and no tag, "
            + $"because this cell has {fault}; pass --field {Quoted}:string to confirm that");
        return ColumnRole.String;
    }

    private void ObserveSize(string cell, long line)
    {
        var culture = CultureInfo.InvariantCulture;
        _fitsInteger &= long.TryParse(cell, NumberStyles.AllowLeadingSign, culture, out var whole);
        _fitsUnsigned &= ulong.TryParse(cell, NumberStyles.AllowLeadingSign, culture, out _);
        _isHuge |= whole is > LargestExactFloat or < -LargestExactFloat;

        // Programs print a large float as its shortest digits and zeros, or in full. Both lose nothing.
        if (_inexact is null && cell.TrimStart('-', '+', '0') is { Length: > ExactDigits } digits
            && digits.All(char.IsAsciiDigit) && double.Parse(digits, culture) is var near
            && near.ToString("F0", culture) != digits
            && near.ToString("R", culture).Split('E')[0].Replace(".", "", StringComparison.Ordinal)
                .PadRight(digits.Length, '0') != digits)
        {
            _inexact = new(line, cell);
        }
    }

    private static bool IsMissing(string cell) => !char.IsAsciiDigit(cell[^1])
        && cell.ToUpperInvariant() is "NA" or "N/A" or "#N/A" or "NAN" or "NULL" or "NONE" or "\\N" or "-";

    private static LineWriter? Literal(LineWriter point, string field, string cell)
    {
        var reader = new Wire.LineProtocol.LineReader(System.Text.Encoding.UTF8.GetBytes($"m v={cell}"));
        if (!reader.Next() || !reader.NextField())
        {
            return null;
        }

        var (kind, bits) = (reader.Kind, reader.Bits);
        var text = kind == ValueKind.Text ? System.Text.Encoding.UTF8.GetString(reader.Text) : "";
        return reader.Position != System.Text.Encoding.UTF8.GetByteCount(cell) + "m v=".Length || cell[^1] == ',' ? null : kind switch
        {
            ValueKind.Float => point.Float(field, BitConverter.UInt64BitsToDouble(bits)),
            ValueKind.Integer => point.Integer(field, (long)bits),
            ValueKind.Unsigned => point.Unsigned(field, bits),
            ValueKind.Boolean => point.Boolean(field, bits != 0),
            _ => point.Text(field, text),
        };
    }

    /// <summary>A number's format is its decimal mark, followed by the characters to drop.</summary>
    private string Unformatted(string cell) => (format.StartsWith("strict", StringComparison.Ordinal) ? format[6..] : format) is [var mark, .. var dropped]
        ? string.Concat(cell.Where(letter => !dropped.Contains(letter, StringComparison.Ordinal))).Replace(mark, '.')
        : cell;

    private bool? Truth(string cell) => format.Split(':') is [var yes, var no]
        ? yes.Split(',').Contains(cell) ? true : no.Split(',').Contains(cell) ? false : yes.Length == 0 ? true : no.Length == 0 ? false : null
        : cell.ToUpperInvariant() switch { "TRUE" or "T" or "YES" or "Y" or "1" => true, "FALSE" or "F" or "NO" or "N" or "0" => false, _ => null };

    /// <summary>21.5 kg, 12%, $5, (3.5) or 3.5-.</summary>
    [GeneratedRegex(@"^(?:[-+]?\p{Sc}\s?[-+]?\d[\d.,]*|[-+]?\d[\d.,]*(?:\s?[%\p{Sc}-]|\s?°\w?|\s\p{L}[\w/]{0,4})|\(\d[\d.,]*\))\z")]
    private static partial Regex Quantity();
}
