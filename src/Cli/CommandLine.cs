using System.CommandLine;
using System.CommandLine.Help;
using Trefoil.Cli.Assert;
using Trefoil.Cli.Backup;
using Trefoil.Cli.Bench;
using Trefoil.Cli.Cert;
using Trefoil.Cli.Cluster;
using Trefoil.Cli.Completion;
using Trefoil.Cli.Connections;
using Trefoil.Cli.Demo;
using Trefoil.Cli.Gateway;
using Trefoil.Cli.Help;
using Trefoil.Cli.Input;
using Trefoil.Cli.Keys;
using Trefoil.Cli.Local;
using Trefoil.Cli.Mcp;
using Trefoil.Cli.Output;
using Trefoil.Cli.Serve;
using Trefoil.Cli.Simulate;
using Trefoil.Cli.Standby;
using Trefoil.Cli.TimeSeries;
using Trefoil.Cli.Top;
using Trefoil.Cli.Users;

namespace Trefoil.Cli;

/// <summary>The command tree, used both for <c>--help</c> and for dispatch.</summary>
internal static class CommandLine
{
    // A graceful shutdown takes longer than the two seconds that the library allows after Ctrl-C.
    private static readonly TimeSpan StopPatience = TimeSpan.FromSeconds(30);

    private static readonly Verb[] Verbs =
    [
        new("Try it on this machine", "demo", () => DemoCommand.Build(TimeProvider.System)),
        new("Try it on this machine", "local", () => LocalCommand.Build(TimeProvider.System)),
        new("Run a server", "start", () => ServeCommand.Start(TimeProvider.System)),
        new("Run a server", "serve", () => ServeCommand.Serve(TimeProvider.System)),
        new("Run a server", "gateway", () => GatewayCommand.Build(TimeProvider.System)),
        new("Use the data", "kv", () => KvCommand.Build(TimeProvider.System, Terminal.OfProcess)),
        new("Use the data", "assert", () => AssertCommand.Build(TimeProvider.System, Terminal.OfProcess)),
        new("Use the data", "ts", () => TsCommand.Build(TimeProvider.System, Terminal.OfProcess)),
        new("Use the data", "mcp", () => McpCommand.Build(TimeProvider.System)),
        new("Operate a cluster", "cluster", () => ClusterCommand.Build(TimeProvider.System, Terminal.OfProcess)),
        new("Operate a cluster", "top", () => TopCommand.Build(TimeProvider.System, Terminal.OfProcess)),
        new("Operate a cluster", "health", () => HealthCommand.Build()),
        new("Operate a cluster", "backup", () => BackupCommand.Build(TimeProvider.System, Terminal.OfProcess)),
        new("Operate a cluster", "standby", () => StandbyCommand.Build(TimeProvider.System, Terminal.OfProcess)),
        new("Secure it", "user", () => UserCommand.Build(TimeProvider.System, Terminal.OfProcess)),
        new("Secure it", "cert", () => CertCommand.Build(TimeProvider.System)),
        new("Tools", "bench", () => BenchCommand.Build(TimeProvider.System, Terminal.OfProcess)),
        new("Tools", "sim", () => SimulateCommand.Build()),
        new("Tools", "completion", () => CompletionCommand.Build()),
    ];

    /// <summary>Runs one command line and returns the exit code.</summary>
    public static Task<int> RunAsync(IReadOnlyList<string> arguments, TextWriter output, TextWriter error) =>
        RunUntilAsync(arguments, output, error, CancellationToken.None);

    /// <summary>As <see cref="RunAsync"/>; <paramref name="stop"/> has the effect of SIGTERM.</summary>
    public static async Task<int> RunUntilAsync(
        IReadOnlyList<string> arguments, TextWriter output, TextWriter error, CancellationToken stop)
    {
        arguments = arguments switch
        {
            ["help", ..] => [.. arguments.Skip(1), "--help"],
            ["version"] => ["--version"],
            _ => arguments,
        };
        var root = RootFor(arguments is [var first, ..] ? first : null);
        if (arguments is [Suggestions.Verb, ..])
        {
            output.Write(Suggestions.For(root, [.. arguments.Skip(1)]));
            return ExitCodes.Ok;
        }

        var parser = new ParserConfiguration { EnablePosixBundling = false };
        if (arguments is [KvCommand.Name, ..])
        {
            // Here @alice and /h are data, not a response file and a help option.
            parser.ResponseFileTokenReplacer = null;
            Array.ForEach(["/h", "/?"], alias => root.Options.OfType<HelpOption>().Single().Aliases.Remove(alias));
            arguments = KvCommand.SettleVerb(root.Subcommands.Single(verb => verb.Name == KvCommand.Name), arguments);
        }

        var parsed = root.Parse(arguments, parser);
        if (parsed.Errors.Count > 0 && parsed.Action is not HelpPage)
        {
            error.WriteLine("trefoil: " + RedisUrl.Redact(Complaint.About(parsed)));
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

        PathSymbols.Attach(root);
        root.Options.OfType<VersionOption>().Single().Action = new PrintVersion();
        root.Options.OfType<HelpOption>().Single().Action = new HelpPage(Verbs, showsAll: false);
        root.Options.Add(new Option<bool>("--help-all")
        {
            Arity = ArgumentArity.Zero,
            Action = new HelpPage(Verbs, showsAll: true),
            Recursive = true,
            Hidden = true,
        });
        return root;
    }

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
