using Trefoil.Assertions.Model;
using Trefoil.Primitives;

namespace Trefoil.Assertions.Records;

/// <summary>Decides which claims of one subject and predicate their own authors have replaced.</summary>
/// <remarks>An update is a claim with <see cref="Assertion.SetAtMicros"/>. An author's current update is the one with
/// the highest such time that is not retracted. It replaces the author's updates with lower times, whenever they arrive,
/// and the author's other claims that were accepted before it.</remarks>
internal sealed class Updates
{
    private readonly SortedDictionary<AgentKey, ClaimState> _current = [];

    /// <summary>Removes the claims that others in the list replace.</summary>
    public static void RemoveReplaced(List<ClaimState> claims)
    {
        if (claims.Exists(claim => claim.Assertion.SetAtMicros is not null))
        {
            var updates = new Updates();
            claims.ForEach(claim => updates.TryAdd(claim));
            claims.RemoveAll(updates.Replace);
        }
    }

    /// <summary>True if the claim is now its author's current update.</summary>
    public bool TryAdd(ClaimState claim)
    {
        if (claim.Assertion.SetAtMicros is null || claim.IsRetracted || Replace(claim))
        {
            return false;
        }

        _current[claim.Assertion.Agent] = claim;
        return true;
    }

    /// <summary>Whether the updates that were added replace a claim. Of two with equal times, the lower id
    /// stays.</summary>
    public bool Replace(ClaimState claim)
    {
        if (claim.Assertion.SetAtMicros is not { } setAt)
        {
            return Replace(claim.Assertion.Agent, claim.Ingested);
        }

        return _current.TryGetValue(claim.Assertion.Agent, out var current)
            && (setAt, current.Id).CompareTo((current.Assertion.SetAtMicros!.Value, claim.Id)) < 0;
    }

    /// <summary>The same for a claim that is not an update.</summary>
    public bool Replace(AgentKey author, HybridTime accepted) =>
        _current.TryGetValue(author, out var current) && accepted < current.Ingested;
}
