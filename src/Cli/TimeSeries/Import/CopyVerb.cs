using System.CommandLine;
using Spectre.Console;
using Trefoil.Cli.Connections;
using Trefoil.Cli.Keys.Import;
using Trefoil.Cli.Output;
using Trefoil.Cli.Progress;
using Trefoil.Cli.TimeSeries.Moving;

namespace Trefoil.Cli.TimeSeries.Import;

/// <summary>import: copies from a running InfluxDB 1.x, or from another cluster.</summary>
internal sealed class CopyVerb(Terminal terminal)
{
    private const string Form = "http[s]://[user@]host:8086";

    private readonly Option<string> _from = new("--from")
    {
        Description = $"The source: {Form}. The user must be an admin.",
        HelpName = "URL",
        Required = true,
    };

    private readonly Option<string[]> _databases = new("--source-db")
    {
        Description = "Copy only this database. Repeatable. Default: all but _internal.",
        HelpName = "NAME",
    };

    private readonly Option<bool> _dryRun = new("--dry-run")
    {
        Description = "Compare both sides and report what would be copied, but write nothing.",
    };

    private readonly Option<bool> _all = new("--all")
    {
        Description = "Send every point. Default: skip periods in which each series is equal on both sides.",
    };

    private readonly SourceLogin _login = new();

    public Symbol[] Symbols => [_from, _databases, _dryRun, _all, _login.PasswordFile, _login.CaFile];

    public async Task<CliFailure?> RunAsync(ParseResult parsed, TsClient client, CancellationToken cancellation)
    {
        // The value is not quoted, since it may hold a password.
        _ = Uri.TryCreate(parsed.GetRequiredValue(_from), UriKind.Absolute, out var url);
        if (url is not { Scheme: "http" or "https", Query: "", Fragment: "" })
        {
            return CliFailure.Usage($"--from must be {Form}. To load an export, use `trefoil ts write FILE`.");
        }

        var words = Array.ConvertAll(url.UserInfo.Split(':', 2), Uri.UnescapeDataString);
        var (login, problem) = _login.Read(parsed, words[0], words.ElementAtOrDefault(1) ?? "", url.Scheme == "https");
        if (problem is not null)
        {
            return CliFailure.Usage(problem);
        }

        var address = new UriBuilder(url) { UserName = "", Password = "" }.Uri;
        var console = terminal.CanDraw && !parsed.WantsJson() ? AnsiConsole.Console : null;
        var display = new ProgressDisplay(parsed.InvocationConfiguration.Error, console, client.Time) { Clears = true };
        var report = new CopyReport(display, "import");
        using var source =
            new QueryStream(address, new(login), ServerRole.Source, client.Time, cancellation) { Warn = report.Warn };
        using var target =
            new QueryStream(client.Url, client.Access, ServerRole.Target, client.Time, cancellation)
            {
                Warn = report.Warn,
            };
        var session = new CopySession(
            source, client, target, report, parsed.GetValue(_dryRun), parsed.GetValue(_all), cancellation);
        var result = session.Result;
        if (await display.RunAsync(() => CopyAsync(session, parsed.GetValue(_databases) ?? [])) is { } failure)
        {
            var resume = result.Policies.Count > 0 ? " Run the command again to resume." : "";
            return failure with { Message = Screen.Safe($"{failure.Message.TrimEnd('.')}.{resume}") };
        }

        parsed.InvocationConfiguration.Output.WriteLine(parsed.WantsJson() ? result.Json() : result.Text());
        return report.HasProblems ? CliFailure.Failed("correct the errors above, and run the command again.") : null;
    }

    private static async Task<CliFailure?> CopyAsync(CopySession session, string[] databases)
    {
        try
        {
            await new ServerCopy(session).RunAsync(databases);
            return null;
        }
        catch (ImportStopped stopped)
        {
            return stopped.Failure;
        }
        catch (IOException error)
        {
            return CliFailure.Failed($"{error.Message}. Check that --from is the HTTP port of an InfluxDB 1.x.");
        }
        catch (Exception error) when (AnswerRow.IsMisread(error))
        {
            return CliFailure.Failed($"an answer has an unknown form ({error.Message.TrimEnd('.')}). The source's "
                + $"version is {session.Source.Version}. Load an export of it with `trefoil ts write`.");
        }
    }
}
