using System.CommandLine;
using Spectre.Console;
using Trefoil.Cli.Cluster.Printing;
using Trefoil.Cli.Keys.Import;
using Trefoil.Cli.Output;
using Trefoil.Cli.Progress;
using Trefoil.Cli.TimeSeries.Import;
using Trefoil.Cli.TimeSeries.Moving;
using Trefoil.Http;
using Trefoil.Security;
using Trefoil.TimeSeries.InfluxQl;

namespace Trefoil.Cli.TimeSeries.Export;

/// <summary>export: writes a database as line protocol, to stdout or to a file.</summary>
internal sealed class ExportVerb(Terminal terminal)
{
    private const string Stdout = "-";
    private const int BufferBytes = 64 << 10;

    private readonly Argument<string> _file = new("file")
    {
        Description = "The file to write; '-' is stdout.",
        DefaultValueFactory = _ => Stdout,
    };

    private readonly Option<string> _database =
        new("--db") { Description = "The database.", HelpName = "NAME", Required = true };

    private readonly Option<string[]> _policies = Names("--policy", "Only this retention policy. Repeatable.");
    private readonly Option<string[]> _measurements = Names("--measurement", "Only this measurement. Repeatable.");
    private readonly Option<long?> _start = Time("--start", "Only points from this time on, such as 2024-01-31.");
    private readonly Option<long?> _end = Time("--end", "Only points before this time.");
    private readonly Option<bool> _force = new("--force") { Description = "Replace the file if it exists." };

    public Symbol[] Symbols => [_file, _database, _policies, _measurements, _start, _end, _force];

    public async Task<CliFailure?> RunAsync(ParseResult parsed, TsClient client, CancellationToken cancellation)
    {
        var (path, streams) = (parsed.GetRequiredValue(_file), parsed.InvocationConfiguration);
        var choice = new ExportChoice(
            parsed.GetRequiredValue(_database), parsed.GetValue(_policies) ?? [], parsed.GetValue(_measurements) ?? [],
            PeriodOf(parsed));
        if (ProblemOf(parsed, path, choice) is { } problem)
        {
            return CliFailure.Usage(problem);
        }

        // This client explains a wrong address, a missing certificate and a refused login.
        if ((await client.QueryAsync("SHOW DATABASES", "", cancellation)).Failure is { } unreachable)
        {
            return unreachable;
        }

        var console = path != Stdout && terminal.CanDraw && !parsed.WantsJson() ? AnsiConsole.Console : null;
        var display = new ProgressDisplay(streams.Error, console, client.Time) { Clears = true };
        var report = new CopyReport(display, "export");
        using var node = new QueryStream(client.Url, client.Access, ServerRole.Node, client.Time, cancellation)
        {
            Warn = report.Warn,
            AllowsStale = client.Rule == ReadRule.Stale,
        };
        var export = new DatabaseExport(node, choice, report);
        if (await display.RunAsync(() => WriteAsync(export, path)) is { } failure)
        {
            return failure with { Message = Screen.Safe(failure.Message) };
        }

        (path == Stdout ? streams.Error : streams.Output).WriteLine(Summary(export, report, parsed));
        return report.HasProblems ? CliFailure.Failed("the export is incomplete: see the errors above.") : null;
    }

    private static Option<string[]> Names(string name, string description) =>
        new(name) { Description = description, HelpName = "NAME" };

    private static Option<long?> Time(string name, string description) => ParsedOption.Of(
        name, "TIME", description, "a date in UTC, or a time such as 2024-01-31T12:00:00Z",
        text => TimeText.Parse(text, zone: null));

    private static string Summary(DatabaseExport export, CopyReport report, ParseResult parsed) => !parsed.WantsJson()
        ? $"{export.Values} field values of {export.Measurements} measurements exported"
        : JsonText.Object(json =>
        {
            json.WriteNumber("values", export.Values);
            json.WriteNumber("measurements", export.Measurements);
            json.Strings("warnings", report.Warnings);
            json.Strings("errors", report.Problems);
        });

    private static async Task<CliFailure?> WriteAsync(DatabaseExport export, string path)
    {
        var outcome = "";
        try
        {
            await export.PrepareAsync();
            outcome = path == Stdout ? " The output is incomplete." : $" '{path}' was not written.";
            if (path == Stdout)
            {
                await export.WriteAsync(new BufferedStream(OutputFile.OpenStdout(), BufferBytes));
            }
            else
            {
                PrivateFile.Write(
                    path, file => export.WriteAsync(new BufferedStream(file, BufferBytes)).GetAwaiter().GetResult());
            }

            return null;
        }
        catch (Exception error) when (FailureOf(error) is { } failure)
        {
            return failure with { Message = failure.Message + outcome };
        }
    }

    private static CliFailure? FailureOf(Exception error) => error switch
    {
        ImportStopped stopped => stopped.Failure,
        IOException or UnauthorizedAccessException => CliFailure.Failed($"{error.Message.TrimEnd('.')}."),
        _ when AnswerRow.IsMisread(error) =>
            CliFailure.Failed($"an answer has an unknown form ({error.Message.TrimEnd('.')}). Check --url."),
        _ => null,
    };

    private Period PeriodOf(ParseResult parsed)
    {
        var period = parsed.GetValue(_start) is { } start ? Period.All.From(start) : Period.All;
        return parsed.GetValue(_end) is { } end ? period.Before(end) : period;
    }

    private string? ProblemOf(ParseResult parsed, string path, ExportChoice choice) => path switch
    {
        _ when choice.Period.IsEmpty => "--end must be after --start.",
        Stdout => null,
        _ => OutputFile.Problem(path, parsed.GetValue(_force), "points.lp"),
    };
}
