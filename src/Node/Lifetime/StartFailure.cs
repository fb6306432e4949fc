using Trefoil.Node.Lifetime;

namespace Trefoil.Node;

/// <summary>Why a node did not start: what, where, and what to do; with the exit code of the process.</summary>
/// <param name="ExitCode">1 failed, 2 usage or configuration.</param>
/// <param name="Message">For people, on standard error.</param>
public sealed record StartFailure(int ExitCode, string Message)
{
    /// <summary>The store whose damage is the cause, if any.</summary>
    internal ModelStore? Damaged { get; init; }

    /// <summary>The message is about another file than the node's configuration, and says where.</summary>
    internal bool HasPlace { get; init; }

    internal static StartFailure Configuration(string message) => new(2, message);

    internal static StartFailure Failed(string message) => new(1, message);
}
