using System.CommandLine;
using System.CommandLine.Help;
using Trefoil.Cli.Assert;
using Trefoil.Cli.Backup;
using Trefoil.Cli.Bench;
using Trefoil.Cli.Cert;
using Trefoil.Cli.Cluster;
using Trefoil.Cli.Completion;
using Trefoil.Cli.Demo;
using Trefoil.Cli.Gateway;
using Trefoil.Cli.Keys;
using Trefoil.Cli.Keys.Import;
using Trefoil.Cli.Local;
using Trefoil.Cli.Output;
using Trefoil.Cli.Serve;
using Trefoil.Cli.Simulate;
using Trefoil.Cli.TimeSeries;
using Trefoil.Cli.Top;
using Trefoil.Cli.Users;

namespace Trefoil.Cli;

/// <summary>The whole command line as one tree: what <c>--help</c> prints and what dispatches.</summary>
internal static class CommandLine
{
    // The same text on every terminal and in a pipe.
    private const int HelpWidth = 120;

    // Stopping a node in good order takes longer than the two seconds the library would grant after Ctrl-C.
    private static readonly TimeSpan StopPatience = TimeSpan.FromSeconds(30);

    private static readonly Verb[] Verbs =
    [
        new("start", () => ServeCommand.Start(TimeProvider.System)),
        new("serve", () => ServeCommand.Serve(TimeProvider.System)),
        new("gateway", () => GatewayCommand.Build(TimeProvider.System)),
        new("health", () => HealthCommand.Build()),
        new("demo", () => DemoCommand.Build(TimeProvider.System)),
        new("local", () => LocalCommand.Build(TimeProvider.System)),
        new("cluster", () => ClusterCommand.Build(TimeProvider.System, Terminal.OfProcess)),
        new("top", () => TopCommand.Build(TimeProvider.System, Terminal.OfProcess)),
        new("backup", () => BackupCommand.Build(TimeProvider.System, Terminal.OfProcess)),
        new("cert", () => CertCommand.Build(TimeProvider.System)),
        new("user", () => UserCommand.Build(TimeProvider.System, Terminal.OfProcess)),
        new("kv", () => KvCommand.Build(TimeProvider.System, Terminal.OfProcess)),
        new("assert", () => AssertCommand.Build(TimeProvider.System, Terminal.OfProcess)),
        new("ts", () => TsCommand.Build(TimeProvider.System, Terminal.OfProcess)),
        new("bench", () => BenchCommand.Build(TimeProvider.System, Terminal.OfProcess)),
        new("sim", () => SimulateCommand.Build()),
        new("completion", () => CompletionCommand.Build()),
    ];

    /// <summary>Runs one command line and returns the exit code.</summary>
    public static Task<int> RunAsync(IReadOnlyList<string> arguments, TextWriter output, TextWriter error) =>
        RunUntilAsync(arguments, output, error, CancellationToken.None);

    /// <summary>As <see cref="RunAsync"/>; <paramref name="stop"/> has the effect of SIGTERM.</summary>
    public static async Task<int> RunUntilAsync(
        IReadOnlyList<string> arguments, TextWriter output, TextWriter error, CancellationToken stop)
    {
        var root = RootFor(arguments is [var first, ..] ? first : null);
        if (arguments is [Suggestions.Verb, ..])
        {
            await output.WriteAsync(Suggestions.For(root, [.. arguments.Skip(1)]));
            return ExitCodes.Ok;
        }

        var parser = new ParserConfiguration { EnablePosixBundling = false };
        if (arguments is [KvCommand.Name, ..])
        {
            // @alice and /h are data here, not a file of arguments and a call for help.
            parser.ResponseFileTokenReplacer = null;
            Array.ForEach(["/h", "/?"], alias => root.Options.OfType<HelpOption>().Single().Aliases.Remove(alias));
            arguments = KvCommand.SettleVerb(root.Subcommands.Single(verb => verb.Name == KvCommand.Name), arguments);
        }

        var parsed = root.Parse(arguments, parser);
        if (parsed.Errors.Count > 0 && parsed.Action is not HelpAction)
        {
            await error.WriteLineAsync("trefoil: " + SourceAddress.Redact(Complaint.About(parsed)));
            return ExitCodes.Usage;
        }

        return await parsed.InvokeAsync(new InvocationConfiguration
        {
            Output = output,
            Error = error,
            EnableDefaultExceptionHandler = false,
            ProcessTerminationTimeout = StopPatience,
        }, stop);
    }

    /// <summary>The tree.</summary>
    public static RootCommand Root() => RootFor(only: null);

    /// <summary>If <paramref name="only"/> names a verb, the others are left out, which starts faster.</summary>
    private static RootCommand RootFor(string? only)
    {
        var root = new RootCommand("Trefoil: a clustered server for key-value data, assertions and time series.");
        var isKnown = Array.Exists(Verbs, verb => verb.Name == only);
        foreach (var verb in Array.FindAll(Verbs, verb => !isKnown || verb.Name == only))
        {
            root.Add(verb.Build());
        }

        root.Options.OfType<VersionOption>().Single().Action = new PrintVersion();
        root.Options.OfType<HelpOption>().Single().Action = new HelpAction { MaxWidth = HelpWidth };
        return root;
    }

    private sealed record Verb(string Name, Func<Command> Build);

    private sealed class PrintVersion : System.CommandLine.Invocation.SynchronousCommandLineAction
    {
        public override int Invoke(ParseResult parseResult)
        {
            parseResult.InvocationConfiguration.Output.WriteLine($"trefoil {Sharding.Build.Version} "
                + $"(commit {Sharding.Build.Commit}, feature levels up to {Sharding.FeatureLevel.Newest})");
            return ExitCodes.Ok;
        }
    }
}
