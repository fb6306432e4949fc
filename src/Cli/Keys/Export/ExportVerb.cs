using System.CommandLine;
using Trefoil.Cli.Cluster.Printing;
using Trefoil.Cli.Connections;
using Trefoil.Cli.Keys.Import;
using Trefoil.Cli.Output;

namespace Trefoil.Cli.Keys.Export;

/// <summary>Defines <c>trefoil kv export</c> and its options.</summary>
internal sealed class ExportVerb(TimeProvider time)
{
    private readonly Argument<string> _file = new("file")
    {
        Description = "The RDB file to write, such as dump.rdb. With --follow, a Valkey instead: redis://host:port.",
    };

    private readonly Option<bool> _force = new("--force") { Description = "Replace the file if it exists." };

    private readonly Option<bool> _follow = new("--follow")
    {
        Description = "Copy a standalone cluster into an empty Valkey, and repeat its writes there until Ctrl-C.",
    };

    private readonly SourceLogin _login = new("target");

    public static Command Build(TimeProvider time)
    {
        var self = new ExportVerb(time);
        var command = new Command("export", "Write all keys and functions to one RDB file that Valkey loads.")
        {
            self._file, self._force, self._follow, self._login.PasswordFile, self._login.CaFile,
        };
        ConnectionOptions.Does(command, async (parsed, access, interrupt) => access.OneDatabase
            ?? await (parsed.GetValue(self._follow)
                ? self.FollowAsync(parsed, access, interrupt)
                : self.WriteAsync(parsed, access, interrupt)));
        return command;
    }

    private static string? Problem(string path, bool replaces) => RedisUrl.IsUrl(path)
        ? "a server as the target needs --follow. Without it, name a file, such as dump.rdb."
        : OutputFile.Problem(path, replaces, "dump.rdb");

    private async Task<CliFailure?> WriteAsync(ParseResult parsed, ServerAccess access, CancellationToken cancellation)
    {
        var path = parsed.GetRequiredValue(_file);
        if (Problem(path, parsed.GetValue(_force)) is { } problem)
        {
            return CliFailure.Usage(problem);
        }

        using var export = new ExportCommand(path, access, new(parsed.InvocationConfiguration.Error, time), time);
        return await export.RunAsync(parsed.InvocationConfiguration.Output, parsed.WantsJson(), cancellation);
    }

    private async Task<CliFailure?> FollowAsync(ParseResult parsed, ServerAccess access, CancellationToken interrupt)
    {
        if (RedisUrl.Parse(parsed.GetRequiredValue(_file)) is not { Database: null or 0 } url)
        {
            return CliFailure.Usage("--follow needs a Valkey's URL without a database, such as redis://host:6379.");
        }

        var (login, problem) = _login.Read(parsed, url.User, url.Password, url.UsesTls);
        if (problem is not null)
        {
            return CliFailure.Usage(problem);
        }

        var report = new ImportReport(parsed.InvocationConfiguration.Error, time);
        using var target = new ValkeyTarget(url.Node, login, time);
        if (await new FollowRun(target, access, report, time).RunAsync(interrupt) is { } failure)
        {
            return failure;
        }

        var (keys, writes) = (report[Tally.Stored], report[Tally.Commands]);
        parsed.InvocationConfiguration.Output.WriteLine(parsed.WantsJson()
            ? JsonText.Object(json =>
            {
                json.WriteNumber("keys", keys);
                json.WriteNumber("writes", writes);
            })
            : $"copied {keys} keys to {url.Node}, and then {writes} writes");
        return null;
    }
}
