using System.CommandLine;

namespace Trefoil.Cli.Output;

internal static class CommandActions
{
    /// <summary>Sets a command's action. A returned failure becomes text on stderr and an exit code.</summary>
    public static void Does(this Command command, Func<ParseResult, CancellationToken, Task<CliFailure?>> work) =>
        command.SetAction(async (parsed, cancellation) =>
        {
            CliFailure? failure;
            try
            {
                failure = await work(parsed, cancellation);
            }
            catch (OperationCanceledException) when (cancellation.IsCancellationRequested)
            {
                failure = CliFailure.Failed("interrupted.");
            }

            if (failure is null or { IsReported: true })
            {
                return failure?.ExitCode ?? ExitCodes.Ok;
            }

            if (failure.Message.Length > 0)
            {
                parsed.InvocationConfiguration.Error.WriteLine("trefoil: " + failure.Message);
            }

            return failure.ExitCode;
        });

    /// <summary>Adds arguments and options.</summary>
    public static Command With(this Command command, IReadOnlyList<Symbol> symbols)
    {
        symbols.OfType<Argument>().ToList().ForEach(command.Arguments.Add);
        symbols.OfType<Option>().ToList().ForEach(command.Options.Add);
        return command;
    }
}
