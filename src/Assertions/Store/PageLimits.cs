using Trefoil.Assertions.Records;

namespace Trefoil.Assertions.Store;

/// <summary>How much one page of keys looks at. What reaches a limit ends the page; the next goes on behind it.</summary>
internal sealed record PageLimits
{
    /// <summary>Default of <see cref="Bytes"/>.</summary>
    public const int DefaultBytes = 32 << 20;

    /// <summary>Default of <see cref="Passed"/>.</summary>
    public const int DefaultPassed = 20_000;

    /// <summary>Each is above 0.</summary>
    public PageLimits(int keys, int claims)
    {
        ArgumentOutOfRangeException.ThrowIfNegativeOrZero(keys);
        ArgumentOutOfRangeException.ThrowIfNegativeOrZero(claims);
        (Keys, Claims) = (keys, claims);
    }

    /// <summary>How many keys at most.</summary>
    public int Keys { get; init; }

    /// <summary>How many claims of one key at most; a page ends with the key that brings it to as many in all.</summary>
    public int Claims { get; init; }

    /// <summary>As <see cref="Claims"/>, by the size of the claims: the one that reaches it is the last of its key.</summary>
    public int Bytes { get; init; } = DefaultBytes;

    /// <summary>How many keys of other predicates at most are passed over; a page that does may end without a key.</summary>
    public int Passed { get; init; } = DefaultPassed;

    /// <summary>Which claims of a key are read. Null reads its whole history.</summary>
    internal ClaimScope? Scope { get; init; }

    /// <summary>Is told the memory of each claim that is read. It may throw to end the read.</summary>
    internal Action<long>? Hold { get; init; }

    /// <summary>The memory of a claim that was read.</summary>
    internal static int MemoryOf(ClaimState claim) => SizeOf(claim) + PerClaim;

    /// <summary>What a claim counts for: the texts of its body, and its votes and signatures, which nodes merge without a limit.</summary>
    internal static int SizeOf(ClaimState claim) =>
        claim.Assertion.Subject.Span.Length + claim.Assertion.Predicate.Length + claim.Assertion.Object.Canonical.Length + claim.Assertion.SourceUri.Length
        + (PerVote * (claim.Votes.Count + claim.Signers.Count));

    private const int PerClaim = 800; // its objects, and its part of an answer
    private const int PerVote = 128; // a record in memory
}
