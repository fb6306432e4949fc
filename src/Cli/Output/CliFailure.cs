namespace Trefoil.Cli.Output;

/// <summary>Why a command failed: what went wrong, where, and the remedy, in a few lines at most.</summary>
/// <param name="ExitCode">The process's exit code; see <see cref="ExitCodes"/>.</param>
/// <param name="Message">Printed on stderr after <c>trefoil: </c>; empty if the verb already showed the error.</param>
internal sealed record CliFailure(int ExitCode, string Message)
{
    /// <summary>The message is in the log already, and is not printed again.</summary>
    public bool IsReported { get; init; }

    /// <summary>The node that was asked is not in a cluster yet, which waiting may mend.</summary>
    public bool IsJoining { get; init; }

    public static CliFailure Failed(string message) => new(ExitCodes.Failed, message);

    public static CliFailure Usage(string message) => new(ExitCodes.Usage, message);

    public static CliFailure Unreachable(string message) => new(ExitCodes.Unreachable, message);
}
