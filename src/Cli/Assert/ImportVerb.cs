using System.CommandLine;
using System.Globalization;
using Trefoil.Assertions.Model;
using Trefoil.Claims;
using Trefoil.Cli.Cluster.Printing;
using Trefoil.Cli.Input;
using Trefoil.Cli.Output;
using Trefoil.Wire.LineProtocol;

namespace Trefoil.Cli.Assert;

/// <summary>import: a file of claims.</summary>
internal sealed class ImportVerb(Terminal terminal)
{
    private readonly Argument<string> _file = new("file")
    {
        Description = "Claims as JSON lines, a JSON array or CSV, also in gzip; '-' is stdin.",
        CustomParser = PathSymbols.ParseInput,
    };
    private readonly InputOptions _input = new("json", $"CSV: unit of times that are numbers: {TimePrecisions.Names}. Default: detected.");
    private readonly Option<SigningKey?> _key =
        KeyFile.Option(
            "Sign the claims that name this key's agent or none. The latter get the agent, and so a new id.");

    private readonly Option<bool> _set = new("--set")
    {
        Description =
            "Each claim replaces the earlier ones of --key about its subject and predicate, also those in the file.",
    };

    private readonly Option<bool> _claimsOnly = new("--claims-only")
    {
        Description = "Of an export, store no times, votes or reviews, and no claims that are retracted or rejected.",
    };

    private readonly Option<string?> _type = ParsedOption.Of(
        "--type", "TYPE", $"CSV: type of values whose row names none: {string.Join(", ", ClaimObject.All)}.",
        $"one of {string.Join(", ", ClaimObject.All)}", CsvClaims.TypeOf);

    private readonly Option<decimal?> _confidence = ParsedOption.Of<decimal?>(
        "--confidence", "C", "CSV: confidence of rows that have none.", "a number from 0 to 1",
        text => decimal.TryParse(text, NumberStyles.AllowDecimalPoint, CultureInfo.InvariantCulture, out var value) && value <= 1 ? value : null);

    public Symbol[] Symbols => [_file, _key, _set, _claimsOnly, .. _input.Common, .. Own, .. _input.Csv];

    private Option[] Own => [_type, _confidence, _input.Precision];

    public async Task<CliFailure?> RunAsync(ParseResult parsed, AssertClient client, CancellationToken cancellation)
    {
        if (parsed.GetValue(_set) && parsed.GetValue(_key) is null)
        {
            return CliFailure.Usage("assert import: --set needs the author's --key, from `trefoil assert keygen FILE`.");
        }

        var (opened, failure) = _input.Open(parsed, "assert import", parsed.GetRequiredValue(_file));
        using var file = opened;
        if (file is null)
        {
            return failure;
        }

        var (output, error) = (parsed.InvocationConfiguration.Output, parsed.InvocationConfiguration.Error);
        var (isJson, isDry) = (parsed.WantsJson(), _input.IsDryRun(parsed));
        var report = new InputReport(file, error, client.Time);
        var run = new ImportRun(client, report)
        {
            Key = parsed.GetValue(_key),
            Updates = parsed.GetValue(_set) ? new(client.Time) : null,
            IsClaimsOnly = parsed.GetValue(_claimsOnly),
            DryRun = !isDry ? null : isJson ? TextWriter.Null : output,
        };
        failure = await report.RunAsync(
            "import", !isJson && !isDry && terminal.CanDraw, () => run.RunAsync(Claims(parsed, file, report, cancellation), cancellation));
        (isDry && !isJson ? error : output).WriteLine(isJson ? Json(run, report) : run.ToString());
        return failure ?? (report.Refused == 0 ? null : CliFailure.Failed(""));
    }

    private static string Json(ImportRun run, InputReport report) => JsonText.Object(json =>
    {
        json.WriteNumber("stored", run.Created);
        json.WriteNumber("known", run.Known);
        json.WriteNumber("retracted", run.Retracted);
        json.WriteNumber("replaced", run.Replaced);
        json.WriteNumber("leftOut", run.LeftOut);
        json.WriteNumber("refused", report.Refused);
    });

    private IEnumerable<ClaimLine> Claims(ParseResult parsed, InputFile file, InputReport report, CancellationToken cancellation)
    {
        var settings = _input.Settings(parsed);
        var csv = new Lazy<CsvFile>(() => new CsvFile(file, settings.Delimiter, cancellation));
        bool? IsCsv() => file.Head.AsSpan().TrimStart() is [] or ['{' or '[', ..] ? false
            : CsvClaims.HeaderOf(csv.Value) is not null || (!file.Head.Contains('{') && csv.Value.Sample.Exists(row => row.Width > 2)) ? true
            : null;
        return _input.IsCsv(parsed, IsCsv, Own)
            ? new CsvClaims(csv.Value, settings, parsed.GetValue(_type), parsed.GetValue(_confidence), report).Read()
            : JsonClaims.Read(file, report);
    }
}
