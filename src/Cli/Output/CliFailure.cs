namespace Trefoil.Cli.Output;

/// <summary>Why a command could not do its work: what, where and what to do about it, in one sentence or a few lines.</summary>
/// <param name="ExitCode">What the process exits with; see <see cref="ExitCodes"/>.</param>
/// <param name="Message">Printed on stderr after <c>trefoil: </c>; empty if the verb has shown the error itself.</param>
internal sealed record CliFailure(int ExitCode, string Message)
{
    /// <summary>The message is in the log already, and is not printed again.</summary>
    public bool IsReported { get; init; }

    public static CliFailure Failed(string message) => new(ExitCodes.Failed, message);

    public static CliFailure Usage(string message) => new(ExitCodes.Usage, message);

    public static CliFailure Unreachable(string message) => new(ExitCodes.Unreachable, message);
}
