using System.CommandLine;
using System.Text;
using System.Text.RegularExpressions;
using Trefoil.Cli.Output;
using Trefoil.Security;
using Trefoil.Wire.LineProtocol;

namespace Trefoil.Cli.Input;

/// <summary>The format of a CSV file's cells. Settings that are null are auto-detected.</summary>
internal sealed record CsvSettings
{
    public char? Delimiter { get; init; }

    public char? Decimal { get; init; }

    public string? DateFormat { get; init; }

    public TimeZoneInfo? Zone { get; init; }

    public TimePrecision? Precision { get; init; }

    public string[] Ignored { get; init; } = [];
}

/// <summary>Options shared by the verbs that load a data file. <paramref name="native"/> is the <c>--format</c> value
/// of the non-CSV format, and <paramref name="precision"/> the help text of <c>--precision</c>.</summary>
internal sealed partial class InputOptions(string native, string precision)
{
    private readonly Option<string?> _format = ParsedOption.Of(
        "--format", $"{native}|csv", "Format of the file. Default: detected.", $"{native} or csv",
        text => text == native || text == "csv" ? text : null);

    private readonly Option<Encoding?> _encoding = ParsedOption.Of(
        "--encoding", "NAME", "Encoding, such as windows-1252. Default: by the byte order mark, or UTF-8.",
        "an encoding such as utf-8 or windows-1252", TextFile.FindEncoding);

    private readonly Option<bool> _dryRun = new("--dry-run") { Description = "Print the converted lines and store nothing." };

    private readonly Option<char?> _delimiter = ParsedOption.Of<char?>(
        "--delimiter", "CHAR", "CSV: the character between cells, or 'tab'. Default: detected.", "one character or 'tab'",
        text => text is "tab" or "\\t" ? '\t' : text is [var one] && CsvFile.CanDelimit(one) ? one : null);

    private readonly Option<char?> _decimal = ParsedOption.Of<char?>(
        "--decimal", "point|comma", "CSV: the decimal mark. Default: detected.", "point or comma",
        text => text switch { "point" or "." => '.', "comma" or "," => ',', _ => null });

    private readonly Option<string?> _dateFormat = ParsedOption.Of(
        "--date-format", "FORMAT", "CSV: dmy, mdy, ymd, excel, or a pattern such as yyyyMMddHH. Default: detected.",
        "dmy, mdy, ymd, excel, or a pattern with a year such as 'dd/MM/yyyy HH:mm' "
        + "(MM is the month, mm the minute, and hh needs tt for AM or PM)",
        text => text is "dmy" or "mdy" or "ymd" or "excel" || IsDatePattern(text) ? text : null);

    private readonly Option<TimeZoneInfo?> _zone = ParsedOption.Of(
        "--timezone", "ZONE", "CSV: zone of times that have none, such as Europe/Berlin or +01:00. Default: UTC.",
        "a zone such as Europe/Berlin, or an offset such as +01:00", TimeColumn.FindZone);

    private readonly Option<string[]> _ignored = new("--ignore") { Description = "CSV: a column to leave out. Repeatable.", HelpName = "COLUMN" };

    public Option<TimePrecision?> Precision { get; } =
        ParsedOption.Of("--precision", "UNIT", precision, TimePrecisions.Names, TimePrecisions.Find);

    public Option[] Common => [_format, _encoding, _dryRun];

    public Option[] Csv => [_delimiter, _decimal, _dateFormat, _zone, _ignored];

    public bool IsDryRun(ParseResult parsed) => parsed.GetValue(_dryRun);

    public (InputFile? File, CliFailure? Failure) Open(ParseResult parsed, string verb, string path) =>
        InputFile.Open(verb, path, parsed.GetValue(_encoding));

    /// <summary>Whether to read CSV. CSV options, including the verb's <paramref name="own"/>, are an error with the
    /// other format. <paramref name="detect"/> inspects the content and returns null if it is inconclusive.</summary>
    public bool IsCsv(ParseResult parsed, Func<bool?> detect, IEnumerable<Option> own)
    {
        var given = Csv.Concat(own).FirstOrDefault(option => parsed.GetResult(option) is { Implicit: false });
        var isCsv = parsed.GetValue(_format) is { } format ? format == "csv" : detect() ?? given is not null;
        return isCsv || given is null ? isCsv
            : throw new IOException($"{given.Name} applies to CSV only. If the file is CSV, pass --format csv.");
    }

    public CsvSettings Settings(ParseResult parsed) => new()
    {
        Delimiter = parsed.GetValue(_delimiter),
        Decimal = parsed.GetValue(_decimal),
        DateFormat = parsed.GetValue(_dateFormat),
        Zone = parsed.GetValue(_zone),
        Precision = parsed.GetValue(Precision),
        Ignored = parsed.GetValue(_ignored) ?? [],
    };

    /// <summary>.NET would read dd/mm/yyyy as a day in January, and 12:30 by hh:mm as half past midnight.</summary>
    private static bool IsDatePattern(string text)
    {
        var letters = Literals().Replace(text, "");
        bool Has(string part) => letters.Contains(part, StringComparison.Ordinal);
        return Has("yy") && (Has("M") || !(Has("d") || Has("m"))) && (Has("t") || !Has("h"))
            && (Has("H") || Has("h") || !Has("m"));
    }

    [GeneratedRegex("""\\.|'[^']*'|"[^"]*"|d{3,}""")]
    private static partial Regex Literals();
}
