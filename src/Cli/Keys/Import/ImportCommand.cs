using System.CommandLine;
using Trefoil.Cli.Connections;
using Trefoil.Cli.Output;
using Trefoil.Client;

namespace Trefoil.Cli.Keys.Import;

/// <summary>Defines <c>trefoil kv import</c> and its options.</summary>
internal sealed class ImportCommand
{
    private readonly Argument<string> _source = new("source")
    {
        Description = $"An RDB file, - for stdin, or a running server: {RedisUrl.Form}. Any node of a cluster "
            + "stands for all its primaries.",
    };

    private readonly Option<bool> _follow = Flag(
        "--follow", "After the copy, apply the source's writes until Ctrl-C. The target must be empty.");

    private readonly Option<bool> _dryRun = Flag(
        "--dry-run",
            "Count the keys and list every problem, but write nothing. The target is checked only with --node.");

    private readonly Option<bool> _replace = Flag(
        "--replace", "Overwrite keys and libraries that the target has. Default: keep them, and exit 1.");

    private readonly Option<bool> _skip = Flag(
        "--skip-unsupported",
            "Leave out keys of types that Trefoil does not have. Default: write nothing, and exit 1.");

    private readonly Option<int?> _database = new("--source-db")
    {
        Description = "Import only this database, into database 0. Default: all, each under its own number.",
        HelpName = "N",
    };

    private readonly SourceLogin _login = new();

    private readonly Option<string> _spool = ConnectionOptions.Text(
        "--spool-dir", "DIR", "Where the source's snapshot and writes wait. Default: the temporary directory.");

    public static Command Build(TimeProvider time)
    {
        var self = new ImportCommand();
        var command = new Command(
            "import", "Load keys and functions from an RDB file, or from a running Redis or Valkey.")
        {
            self._source, self._follow, self._dryRun, self._replace, self._skip, self._database,
            self._login.PasswordFile, self._login.CaFile, self._spool,
        };
        ConnectionOptions.Does(command, async (parsed, access, interrupt) =>
            access.OneDatabase ?? await self.RunAsync(parsed, access, time, interrupt));
        return command;
    }

    private static Option<bool> Flag(string name, string description) => new(name) { Description = description };

    private async Task<CliFailure?> RunAsync(
        ParseResult parsed, ServerAccess access, TimeProvider time, CancellationToken interrupt)
    {
        var source = parsed.GetRequiredValue(_source);
        var address = RedisUrl.Parse(source);
        var plan = new ImportPlan
        {
            Follows = parsed.GetValue(_follow),
            IsDryRun = parsed.GetValue(_dryRun),
            Replaces = parsed.GetValue(_replace),
            SkipsUnsupported = parsed.GetValue(_skip),
            SourceDatabase = parsed.GetValue(_database) ?? address?.Database,
            SpoolDirectory = parsed.GetValue(_spool) ?? Path.GetTempPath(),
        };
        var (login, unusable) = address is null
            ? (new ClusterClientOptions(), null)
            : _login.Read(parsed, address.User, address.Password, address.UsesTls);
        if ((Problem(plan, source, address) ?? unusable) is { } problem)
        {
            return CliFailure.Usage(problem);
        }

        var report = new ImportReport(parsed.InvocationConfiguration.Error, time);
        using var run = new ImportRun(plan, access, report, time);
        var failure = await run.RunAsync(source, address is null ? null : (address.Node, login), interrupt);
        if (report.HasCounts)
        {
            parsed.InvocationConfiguration.Output.WriteLine(
                parsed.WantsJson() ? report.Json(plan, failure is null) : report.Text(plan));
        }

        return failure;
    }

    private static string? Problem(ImportPlan plan, string source, RedisUrl? address) =>
        address is null && RedisUrl.IsUrl(source) ? $"the source's URL is not valid. Use {RedisUrl.Form}."
        : plan.Follows && address is null ? "--follow needs a running server as its source, such as redis://host:6379."
        : plan.Follows && plan.Replaces ? "--follow needs an empty target, so it cannot be used with --replace."
        : plan.SourceDatabase < 0 ? "--source-db must be 0 or more."
        : address?.Database is { } named && named != plan.SourceDatabase
            ? "the URL and --source-db name different databases."
        : !Directory.Exists(plan.SpoolDirectory) ? $"'{plan.SpoolDirectory}' is not a directory. Check --spool-dir."
        : null;
}
