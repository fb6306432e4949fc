using System.CommandLine;
using Trefoil.Cli.Cluster.Printing;
using Trefoil.Cli.Input;
using Trefoil.Cli.Output;
using Trefoil.Cli.TimeSeries.Csv;
using Trefoil.Cli.TimeSeries.Moving;
using Trefoil.Wire.LineProtocol;

namespace Trefoil.Cli.TimeSeries;

/// <summary>write: loads a file of points.</summary>
internal sealed class WriteVerb(Option<string> database, Terminal terminal)
{
    private readonly Argument<string> _file = new("file")
    {
        Description = "Line protocol, an InfluxDB export or CSV, also in gzip; '-' is stdin.",
        CustomParser = PathSymbols.ParseInput,
    };
    private readonly InputOptions _input = new("lp", $"Timestamp unit: {TimePrecisions.Names}. Default: ns; detected in CSV.");
    private readonly Option<string?> _measurement = ParsedOption.Of(
        "--measurement", "NAME", "CSV: the measurement. Default: its column, or the file's name.", "a name", name => name.Length > 0 ? name : null);

    private readonly Option<string[]> _times = Columns("--time-column", "CSV: the column of times; twice for a date and a time of day. Default: detected.");
    private readonly Option<string[]> _tags = Columns("--tag", "CSV: a column that is a tag. Repeatable. Default: those with text.");
    private readonly Option<string[]> _fields =
        Columns("--field", $"CSV: a column that is a field, optionally with :TYPE ({PointColumn.TypeNames}). Repeatable.");

    private readonly Option<bool> _keepLast = new("--keep-last")
    {
        Description = "CSV: of rows with the same time and tags, keep the last one's values. Default: store nothing.",
    };

    public Symbol[] Symbols => [_file, database, _input.Precision, .. _input.Common, .. Own, .. _input.Csv];

    private Option[] Own => [_measurement, _times, _tags, _fields, _keepLast];

    public async Task<CliFailure?> RunAsync(ParseResult parsed, TsClient client, CancellationToken cancellation)
    {
        var (opened, failure) = _input.Open(parsed, "ts write", parsed.GetRequiredValue(_file));
        using var file = opened;
        if (file is null)
        {
            return failure;
        }

        var (output, error) = (parsed.InvocationConfiguration.Output, parsed.InvocationConfiguration.Error);
        var (isJson, isDry, name) = (parsed.WantsJson(), _input.IsDryRun(parsed), parsed.GetRequiredValue(database));
        var report = new InputReport(file, error, client.Time);
        var target = new TargetSchema(client, isDry, text => report.Note($"warning: {text}"), cancellation);
        var types = new ExportTypes(isDry ? null : target, report);
        var printed = isJson ? TextWriter.Null : output;
        var sender = new PointSender(client, new(target, report), types, report, isDry ? printed : null);
        failure = await report.RunAsync("write", !isJson && !isDry && terminal.CanDraw, async () =>
            await sender.SendAsync(Steps(parsed, file, types, report, cancellation), cancellation)
            ?? (sender.Databases.Count == 0 ? await sender.CreateAsync(name, cancellation) : null));

        var where = sender.Databases.Count > 0 ? Screen.Safe($" in {string.Join(", ", sender.Databases)}") : "";
        (isDry && !isJson ? error : output).WriteLine(isJson ? Json(name, sender, report)
            : $"{sender.Stored} {(sender.Stored == 1 ? "point" : "points")} {(isDry ? "to store" : "stored")}{where}, {report.Refused} refused");
        return failure ?? (report.Refused == 0 ? null : CliFailure.Failed(""));
    }

    private static Option<string[]> Columns(string name, string description) => new(name) { Description = description, HelpName = "COLUMN" };

    private static string Json(string database, PointSender sender, InputReport report) => JsonText.Object(json =>
    {
        json.WriteString("database", database);
        json.WriteNumber("bytes", sender.Bytes);
        json.Strings("refused", report.Refusals);
        json.WriteNumber("stored", sender.Stored);
        json.WriteNumber("refusedCount", report.Refused);
        json.Strings("databases", sender.Databases);
    });

    /// <summary>Null if the text is in neither format. Each line is then rejected as bad line protocol.</summary>
    private static bool? IsCsv(InputFile file, Lazy<CsvFile> csv) =>
        PointFile.Recognizes(file.Head) ? false
        : file.Head.AsSpan().TrimStart() is ['[' or '{', .. var rest] && rest.TrimStart() is ['{' or '"' or '[' or ']', ..]
            ? throw new IOException("It is JSON. Points are read from line protocol or CSV.")
        : csv.Value.Sample.Exists(row => row.Width > 1 && !row[0].StartsWith('#') && !row.Cells.Any(cell => cell.Contains('='))) ? true
        : null;

    private IEnumerable<FileStep> Steps(
        ParseResult parsed, InputFile file, ExportTypes types, InputReport report, CancellationToken cancellation)
    {
        var (name, settings) = (parsed.GetRequiredValue(database), _input.Settings(parsed));
        var csv = new Lazy<CsvFile>(() => new CsvFile(file, settings.Delimiter, cancellation));
        if (!_input.IsCsv(parsed, () => IsCsv(file, csv), Own))
        {
            var keepsDatabase = parsed.GetResult(database) is { Implicit: false };
            var unit = settings.Precision ?? TimePrecision.Nanoseconds;
            IEnumerable<FileStep> Read(Stream text, InputReport to) =>
                new PointFile(text, new(name, "", unit), keepsDatabase, to).Steps();
            if (!PointFile.IsExport(file.Head))
            {
                return Read(file.Text, report);
            }

            // The second pass reports the bad lines.
            types.Observe(Read(file.Rewind(), new(file, TextWriter.Null, TimeProvider.System)), cancellation);
            return Read(file.Rewind(), report);
        }

        var stem = Path.GetFileName(file.Name).Split('.')[0];
        var choices = new PointChoices(
            parsed.GetValue(_measurement), file.IsStdin || file.Length == 0 || stem.Length == 0 ? null : stem,
            parsed.GetValue(_times) ?? [], parsed.GetValue(_tags) ?? [], parsed.GetValue(_fields) ?? [],
            parsed.GetValue(_keepLast));
        return new CsvPoints(csv.Value, settings, choices, report).Steps(name, cancellation);
    }
}
