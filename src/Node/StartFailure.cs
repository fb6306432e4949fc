using Trefoil.Node.Lifetime;

namespace Trefoil.Node;

/// <summary>Why a node did not start and how to fix it, with the process's exit code.</summary>
/// <param name="ExitCode">1 for a failure, 2 for a usage or configuration error.</param>
/// <param name="Message">Human-readable text for standard error.</param>
public sealed record StartFailure(int ExitCode, string Message)
{
    /// <summary>The store whose damage is the cause, if any.</summary>
    internal ModelStore? Damaged { get; init; }

    /// <summary>True if the message concerns a file other than the node's configuration, and names it.</summary>
    internal bool HasPlace { get; init; }

    internal static StartFailure Configuration(string message) => new(2, message);

    internal static StartFailure Failed(string message) => new(1, message);
}
