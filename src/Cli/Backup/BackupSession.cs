using System.CommandLine;
using Spectre.Console;
using Trefoil.Backup;
using Trefoil.Backup.Repository;
using Trefoil.Backup.Stores;
using Trefoil.Cli.Output;
using Trefoil.Cli.Progress;

namespace Trefoil.Cli.Backup;

/// <summary>One run of a backup verb: its open repository and its progress display.</summary>
internal sealed record BackupSession(ParseResult Parsed, BackupRepository Repository, ProgressDisplay Display)
{
    public BackupProgress Progress { get; } = new(Display);

    /// <summary>Opens the repository, runs <paramref name="work"/> and prints its outcome.</summary>
    /// <remarks>Verbs call it through <see cref="RepositoryOptions"/>.</remarks>
    public static async Task<CliFailure?> RunAsync(
        ParseResult parsed, string location, Terminal terminal, TimeProvider time,
        Func<BackupSession, Task<BackupOutcome>> work, RepositoryAccess access = default)
    {
        var error = parsed.InvocationConfiguration.Error;
        IObjectStore? store = null;
        try
        {
            var key = access.KeyFile is { } file ? RepositoryKey.Read(file) : null;
            store = ObjectStores.Open(location, access.UsesAwsChain);
            var console = terminal.CanDraw && !parsed.WantsJson() ? AnsiConsole.Console : null;
            var display = new ProgressDisplay(error, console, time) { Clears = true };
            var outcome = await display.RunAsync(() => work(new(parsed, new(store, time, display.Say, key), display)));
            return await outcome.PrintAsync(parsed);
        }
        catch (BackupFailure failure)
        {
            return FailureOf(failure) is var known && store is null ? known with { ExitCode = ExitCodes.Usage } : known;
        }
        finally
        {
            store?.Dispose();
        }
    }

    /// <summary>The same for work that needs no repository.</summary>
    public static async Task<CliFailure?> RunAsync(ParseResult parsed, Func<Task<BackupOutcome>> work)
    {
        try
        {
            return await (await work()).PrintAsync(parsed);
        }
        catch (BackupFailure failure)
        {
            return FailureOf(failure);
        }
    }

    public static CliFailure FailureOf(BackupFailure failure)
    {
        var exitCode = failure.IsMisconfigured || failure.Status == 401 ? ExitCodes.Usage
            : IsUnreachable(failure) ? ExitCodes.Unreachable
            : ExitCodes.Failed;
        return new(exitCode, SafeLines(failure.Message));
    }

    public static string SafeLines(string text) => string.Join('\n', text.Split('\n').Select(Screen.Safe));

    /// <summary>A transient failure without a cause is a refusal, such as that of a busy repository.</summary>
    private static bool IsUnreachable(Exception? error) =>
        error is BackupFailure { InnerException: { } cause } failure && (failure.IsTransient || IsUnreachable(cause));
}
