namespace Trefoil.Claims;

/// <summary>An immutable statement about a subject.</summary>
/// <param name="Subject">A path, such as <c>drug/aspirin</c>.</param>
/// <param name="Predicate">What is stated about it, such as <c>treats</c>.</param>
/// <param name="Value">The statement.</param>
/// <param name="Confidence">From 0 to 1; it is rounded to millionths.</param>
public sealed record Claim(string Subject, string Predicate, ClaimValue Value, double Confidence)
{
    /// <summary>Regulatory, PeerReviewed, Observational, Expert, Community or Anecdotal.</summary>
    public string? SourceClass { get; init; }

    /// <summary>A hash of the source, in hex.</summary>
    public string? SourceHash { get; init; }

    /// <summary>Where the statement was found.</summary>
    public string? SourceUri { get; init; }

    /// <summary>The author's public key, in hex. Signing sets it.</summary>
    public string? Agent { get; init; }

    /// <summary>When the source made the statement, in Unix milliseconds.</summary>
    public long? AssertedAt { get; init; }

    /// <summary>From when it holds, in Unix milliseconds.</summary>
    public long? ValidFrom { get; init; }

    /// <summary>Until when it holds, in Unix milliseconds.</summary>
    public long? ValidTo { get; init; }

    /// <summary>Up to eight claims that this one refines, refutes or supersedes.</summary>
    public IReadOnlyList<ClaimParent> Parents { get; init; } = [];

    /// <summary>Its first review state: Proposed, UnderReview, Approved, Deprecated or Rejected.</summary>
    public string? Lifecycle { get; init; }

    /// <summary>Any text that makes an otherwise equal claim a new one.</summary>
    public string? Nonce { get; init; }

    /// <summary>The author's time in Unix microseconds, which <c>SetAsync</c> fills in. A claim that has it replaces
    /// its author's earlier ones about the subject and predicate.</summary>
    public long? SetAt { get; init; }

    /// <summary>The agent's signature of the id, in hex.</summary>
    public string? Signature { get; init; }

    /// <summary>The hash of its content, in hex.</summary>
    /// <exception cref="ArgumentException">A member has no encoding.</exception>
    public string ComputeId() => Convert.ToHexStringLower(ClaimCodec.IdOf(this));

    /// <summary>Whether its agent has signed exactly this content. It needs no server.</summary>
    public bool Verify() => SigningKey.Verifies(Agent, Signature, ClaimCodec.IdOf(this));
}

/// <summary>A link to an earlier claim.</summary>
/// <param name="Id">The earlier claim.</param>
/// <param name="Kind">refines, refutes or supersedes.</param>
public sealed record ClaimParent(string Id, string Kind);
