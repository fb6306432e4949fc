using System.CommandLine;
using Trefoil.Cli.Cluster.Sessions;
using Trefoil.Cli.Connections;
using Trefoil.Cli.Output;
using Trefoil.Primitives;

namespace Trefoil.Cli.Cluster;

/// <summary>The options that the subcommands share, and the code that builds a session from them.</summary>
internal sealed class ClusterOptions(TimeProvider time, Terminal terminal)
{
    public delegate Task<CliFailure?> Work(ParseResult parsed, ClusterSession session, CancellationToken cancellation);

    public static Option<bool> Yes() => new("--yes") { Description = "Skip confirmation, even if data may be lost." };

    public static Argument<string> Node(string description = "Target node.") =>
        new("node") { Description = description + " Give its host:port, id or id prefix." };

    public static Argument<HostPort> Address(string name, string description) =>
        new(name) { Description = description, CustomParser = result => ConnectionOptions.ParseAddress(result, result.Tokens[0].Value) };

    public static Argument<HostPort[]> Addresses(string name, string description) =>
        new(name) { Description = description, HelpName = "host:port", CustomParser = result => [.. result.Tokens.Select(token => ConnectionOptions.ParseAddress(result, token.Value))], Arity = ArgumentArity.OneOrMore };

    /// <summary>Creates a read-only subcommand.</summary>
    public Command Looking(string name, string description, Func<ClusterSession, CancellationToken, Task<CliFailure?>> work) =>
        Make(name, description, [], (_, session, cancellation) => work(session, cancellation), dryRun: null, hasSeed: true);

    public Command Looking(string name, string description, IReadOnlyList<Symbol> own, Work work) =>
        Make(name, description, own, work, dryRun: null, hasSeed: true);

    /// <summary>Creates a subcommand that changes the cluster, or with --dry-run prints what it would do.</summary>
    public Command Changing(string name, string description, IReadOnlyList<Symbol> own, Work work, bool hasSeed = true) =>
        Make(name, description, own, work, new Option<bool>("--dry-run") { Description = "Print the plan without changing anything." }, hasSeed);

    private Command Make(string name, string description, IReadOnlyList<Symbol> own, Work work, Option<bool>? dryRun, bool hasSeed)
    {
        var command = new Command(name, description);
        foreach (var symbol in own.Concat(dryRun is null ? [] : [dryRun]))
        {
            if (symbol is Argument argument)
            {
                command.Arguments.Add(argument);
            }
            else
            {
                command.Options.Add((Option)symbol);
            }
        }

        ConnectionOptions.Does(command, async (parsed, access, cancellation) =>
        {
            await using var calls = new NodeCalls(time, access);
            return await work(
                parsed,
                new ClusterSession(calls, access.Node, parsed.InvocationConfiguration.Output, parsed.WantsJson(), dryRun is not null && parsed.GetValue(dryRun), Yes: false, terminal),
                cancellation);
        }, hasSeed);
        return command;
    }
}
