namespace Trefoil.Assertions.Model;

/// <summary>An opinion as a client sent it: <c>{"id":"…","agent":"…","value":-0.5}</c>.</summary>
/// <param name="Id">The assertion voted on.</param>
/// <param name="Agent">Who votes; anonymous if not said.</param>
/// <param name="ValuePpm">−1..1 in parts per million.</param>
internal sealed record PostedVote(AssertionId Id, AgentKey Agent, int ValuePpm)
{
    /// <summary>The time that its verified signature covers, ms since 1970; null if it is not signed.</summary>
    internal long? SignedAtMs { get; init; }
}

/// <summary>A retraction as a client sent it: <c>{"id":"…","agent":"…"}</c>.</summary>
internal sealed record PostedRetraction(AssertionId Id, AgentKey Agent)
{
    /// <summary>The time that its verified signature covers, ms since 1970; null if it is not signed.</summary>
    internal long? SignedAtMs { get; init; }
}

/// <summary>What an administrator retracts or redacts, as a client sent it: <c>{"id":"…"}</c>.</summary>
internal sealed record PostedRemoval(AssertionId Id);

/// <summary>A step of the lifecycle as a client sent it: <c>{"id":"…","agent":"…","state":"Approved"}</c>.</summary>
internal sealed record PostedStep(AssertionId Id, AgentKey Agent, Lifecycle State)
{
    /// <summary>The time that its verified signature covers, ms since 1970; null if it is not signed.</summary>
    internal long? SignedAtMs { get; init; }
}
