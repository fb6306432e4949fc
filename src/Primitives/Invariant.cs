using System.Diagnostics.CodeAnalysis;

namespace Trefoil.Primitives;

/// <summary>Checks a rule that this process's own state must keep. The checks are on in every build.</summary>
/// <remarks>Never check input from a client or a peer with it: refuse, count and log that instead.</remarks>
internal static class Invariant
{
    /// <exception cref="InvariantViolation">The rule does not hold.</exception>
    public static void Check([DoesNotReturnIf(false)] bool holds, string rule)
    {
        if (!holds)
        {
            throw new InvariantViolation(rule);
        }
    }

    /// <summary>For a rule that compares two numbers, which the message then shows.</summary>
    /// <exception cref="InvariantViolation">The rule does not hold.</exception>
    public static void Check<T>([DoesNotReturnIf(false)] bool holds, string rule, T first, T second)
        where T : struct
    {
        if (!holds)
        {
            Fail(rule, first, second);
        }
    }

    [DoesNotReturn]
    private static void Fail(string rule, object first, object second) =>
        throw new InvariantViolation($"{rule} ({first}, {second})");
}

/// <summary>This process's state is broken. It must stop before it stores or acknowledges anything more.</summary>
internal sealed class InvariantViolation(string rule) : InvalidOperationException(
    $"An internal rule is broken: {rule}. This is a bug in Trefoil. Restart the process, and report this message.");
