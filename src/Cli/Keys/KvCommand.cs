using System.CommandLine;
using System.CommandLine.Parsing;
using System.Text;
using Microsoft.Win32.SafeHandles;
using Trefoil.Admin.Snapshots;
using Trefoil.Cli.Connections;
using Trefoil.Cli.Keys.Export;
using Trefoil.Cli.Keys.Import;
using Trefoil.Cli.Output;
using Trefoil.Client;
using Trefoil.Primitives;
using Trefoil.Security;

namespace Trefoil.Cli.Keys;

/// <summary><c>trefoil kv</c>: one command, the commands on stdin, or a REPL.</summary>
internal static class KvCommand
{
    public const string Name = "kv";

    private const int BrokenPipe = 32; // EPIPE

    public static Command Build(TimeProvider time, Terminal terminal)
    {
        var words = new Argument<string[]>("command")
        {
            Description = "A Redis command and its arguments. After -- nothing is an option. Default: read commands "
                + "from stdin, with line editing on a terminal.",
            Arity = ArgumentArity.ZeroOrMore,
        };
        var database = new Option<int>("--db") { Description = "The database, in standalone mode. Default: 0.", HelpName = "N" };
        var local = new Option<bool>("--local")
        {
            Description = "In standalone mode, talk to the node itself and not to the primary: for CONFIG, INFO or CLUSTER.",
        };
        var command = new Command(Name, "Run key-value commands, following redirects. Exits 1 on an error reply.")
        {
            words, database, local, ImportCommand.Build(time), ExportVerb.Build(time),
        };
        ConnectionOptions.Does(command, async (parsed, access, cancellation) =>
        {
            if (MistypedOption(parsed) is { } mistyped)
            {
                return mistyped;
            }

            var format = parsed.WantsJson() ? ReplyFormat.Json
                : parsed.WantsTable() || terminal.CanDraw ? ReplyFormat.Table
                : ReplyFormat.Raw;

            // RESP3 distinguishes maps from arrays, which JSON can show.
            var options = access.Options with
            {
                Protocol = format == ReplyFormat.Json ? 3 : 2,
                ConnectTimeout = Timeouts.Reply,
                IsLocal = parsed.GetValue(local),
            };
            await using var output = OpenOutput(terminal);
            var printer = new ReplyPrinter(format, output, parsed.InvocationConfiguration.Error);
            var given = parsed.GetValue(words) ?? [];
            await using var link =
                new RoamingConnection(access.Node, options, time) { LearnsNodes = given.Length == 0 };
            if ((parsed.GetResult(database) is null ? access.Database : parsed.GetValue(database)) is not 0 and var chosen)
            {
                await link.RememberAsync(new("SELECT", Say.Number(chosen)), cancellation);
            }

            var session = new KvSession(link, printer, time);
            try
            {
                return await link.ConnectAsync(access.Node, cancellation) ?? await (
                    given.Length > 0 ? OneAsync(session, link, new(given), cancellation)
                    : terminal is { CanAsk: true, CanDraw: true } && Environment.GetEnvironmentVariable("TERM") != "dumb"
                        ? new Repl(session, link, printer).RunAsync(cancellation)
                        : LinesAsync(session, printer, cancellation));
            }
            catch (IOException error)
            {
                return error.HResult == BrokenPipe ? null : CliFailure.Failed(error.Message);
            }
        });
        return command;
    }

    /// <summary>Returns the arguments to parse. Only the first word can be a verb: <c>kv get import</c> reads a key. A
    /// verb is moved before the options, so that they bind to it and none is silently ignored.</summary>
    public static IReadOnlyList<string> SettleVerb(Command kv, IReadOnlyList<string> arguments)
    {
        var at = 1;
        while (at < arguments.Count && arguments[at] is ['-', ..] and not "--" and var name)
        {
            at += kv.Options.Any(option => option.Arity.MinimumNumberOfValues > 0
                && (option.Name == name || option.Aliases.Contains(name))) ? 2 : 1;
        }

        if (at < arguments.Count && kv.Subcommands.Any(verb => verb.Name == arguments[at]))
        {
            kv.Arguments.Clear();
            return [Name, arguments[at], .. arguments.Take(1..at), .. arguments.Skip(at + 1)];
        }

        if (at < arguments.Count)
        {
            kv.Subcommands.Clear();
        }

        return arguments;
    }

    /// <summary>Arguments may start with a dash, but a misspelt --node must not misroute a command.</summary>
    private static CliFailure? MistypedOption(ParseResult parsed)
    {
        var known = parsed.CommandResult.Command.Options.Select(option => option.Name).ToList();
        var arguments =
            parsed.CommandResult.Children.OfType<ArgumentResult>().SelectMany(result => result.Tokens).ToHashSet();
        var words = parsed.Tokens.TakeWhile(token => token.Type != TokenType.DoubleDash).Where(arguments.Contains);
        foreach (var (index, word) in words.Select(token => token.Value).Index())
        {
            var meant = word.StartsWith("--", StringComparison.Ordinal) ? NearestKey.Of(word.Split('=')[0], known) : null;
            if (meant is not null || (index == 0 && word.StartsWith('-')))
            {
                return CliFailure.Usage($"unknown option '{word}'.{(meant is null ? "" : $" Did you mean '{meant}'?")} "
                    + "Put -- before a command that has such an argument. See `trefoil kv --help`.");
            }
        }

        return null;
    }

    private static async Task<CliFailure?> OneAsync(
        KvSession session, RoamingConnection link, RespCommand command, CancellationToken cancellation)
    {
        var (error, failure) = await session.RunAsync(command, cancellation);
        return failure ?? (error is null ? null
            : ServerAccess.Explain(link.Node, error) is { ExitCode: ExitCodes.Usage } login ? login
            : CliFailure.Failed(""));
    }

    /// <summary>Continues after an error reply. Stops if a command may not have run: the next may need it.</summary>
    private static async Task<CliFailure?> LinesAsync(
        KvSession session, ReplyPrinter printer, CancellationToken cancellation)
    {
        try
        {
            var text = await Task.Run(() => TextFile.Decode(Console.OpenStandardInput(), allowsBinary: true))
                .WaitAsync(cancellation);
            using var input = new StreamReader(text, Encoding.Latin1, false); // Keeps every byte.
            return await LinesAsync(input, session, printer, cancellation);
        }
        catch (IOException error) when (error.InnerException is InvalidDataException or DecoderFallbackException)
        {
            return CliFailure.Failed($"stdin cannot be read: {error.Message} Later lines were not run.");
        }
    }

    private static async Task<CliFailure?> LinesAsync(
        StreamReader input, KvSession session, ReplyPrinter printer, CancellationToken cancellation)
    {
        var (number, failed, first) = (0, 0, 0);
        while (await input.ReadLineAsync(CancellationToken.None).AsTask().WaitAsync(cancellation) is { } line)
        {
            number++;
            var command = CommandWords.Split(Encoding.Latin1.GetBytes(line));
            if (command?.Word(0) is "quit" or "exit")
            {
                break;
            }

            var (error, failure) = command is null ? (null, CliFailure.Usage(CommandWords.Unbalanced))
                : command.Arguments.Count == 0 ? default
                : await session.RunAsync(command, cancellation);
            if (failure is not null)
            {
                return failure with { Message = $"line {number}: {failure.Message} Later lines were not run." };
            }

            (failed, first) = error is null ? (failed, first) : (failed + 1, failed == 0 ? number : first);
        }

        if (session.IsInTransaction)
        {
            printer.Note("The input ended before EXEC, so the transaction did not run.");
        }

        return failed > 0
            ? CliFailure.Failed($"{Say.Some(failed, "command", "commands")} failed, the first in line {first}.")
            : session.IsInTransaction ? CliFailure.Failed("")
            : null;
    }

    /// <summary>The console's own stream ignores a closed pipe, so <c>kv monitor | head</c> would never end.</summary>
    private static Stream OpenOutput(Terminal terminal)
    {
        if (!OperatingSystem.IsWindows() && !terminal.CanDraw)
        {
            var pipe = new FileStream(new SafeFileHandle(1, ownsHandle: false), FileAccess.Write, bufferSize: 0);
            if (!pipe.CanSeek)
            {
                return pipe;
            }

            pipe.Dispose();
        }

        return Console.OpenStandardOutput();
    }
}
