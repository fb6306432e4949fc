using Trefoil.Assertions.Records;

namespace Trefoil.Assertions.Store;

/// <summary>Restricts a read to the claims that were known and not replaced at a time, or now.</summary>
internal sealed record ClaimScope(long? AsOfMs = null)
{
    public static ClaimScope Current { get; } = new();

    /// <summary>Whether a claim beats all earlier ones. If given, a key with too many claims is read from its
    /// end.</summary>
    public Func<ClaimState, bool>? Settles { get; init; }

    /// <summary>The first <see cref="StoreKeys.PlaceMs"/> that is too late, or that of an update.</summary>
    public long EndMs => Math.Clamp(AsOfMs ?? long.MaxValue, -1, StoreKeys.UpdateOffsetMs - 1) + 1;

    /// <summary>The state of a claim within the scope, at the scope's time.</summary>
    public ClaimState Then(ClaimState claim) => AsOfMs is { } ms ? claim.AsOf(ms)! : claim;
}
