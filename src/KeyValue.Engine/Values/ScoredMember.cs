namespace Trefoil.KeyValue.Engine.Values;

/// <summary>A copy of a sorted set member and its score.</summary>
internal readonly record struct ScoredMember(byte[] Member, double Score);

/// <summary>A view of a stored member and its score, valid under the slot's lock until the next mutation.</summary>
internal readonly ref struct ScoredMemberView
{
    public required ReadOnlySpan<byte> Member { get; init; }

    /// <summary>Never NaN.</summary>
    public required double Score { get; init; }

    public ScoredMember Copy() => new(Member.ToArray(), Score);
}
