using Trefoil.Assertions.Lenses;
using Trefoil.Assertions.Model;
using Trefoil.Assertions.Store;

namespace Trefoil.Assertions.Engine;

/// <summary>The tree of concepts.</summary>
internal static partial class AssertionEngine
{
    /// <summary>What is at a path (empty: the roots) and directly below it.</summary>
    /// <param name="reader">What is known.</param>
    /// <param name="path">A concept, a scheme with its slashes, or nothing.</param>
    /// <param name="after">The last child of the page before; empty to begin.</param>
    /// <param name="limit">How many children at most.</param>
    /// <param name="nowMs">The time at which claims must be valid to conflict.</param>
    /// <param name="ended">Nobody waits for it any more: it throws.</param>
    /// <param name="limits">How much is looked at.</param>
    public static ConceptPage Browse(
        AssertionReader reader, Utf8Text path, Utf8Text after, int limit, long nowMs, CancellationToken ended,
        EngineLimits? limits = null)
    {
        limits ??= EngineLimits.Default;
        var (own, hasMoreOwn) = ConceptPath.TryCreate(path, out var concept) is null
            ? Look(reader, KeySelection.Of(concept), limits.Page(limits.KeysOfPlace), nowMs, ended)
            : ([], false);
        var children = reader.Concepts(path, after, limit + 1);
        var below = new List<ConceptSummary>();
        foreach (var child in children.Take(limit))
        {
            below.Add(Summarise(reader, child, limits, nowMs, ended));
        }

        return new ConceptPage(Count(reader, path, limits), own, hasMoreOwn, below, children.Count > limit ? children[limit - 1].Path : default);
    }

    private static ConceptSummary Summarise(
        AssertionReader reader, Concept child, EngineLimits limits, long nowMs, CancellationToken ended)
    {
        var (found, isPartial) = Look(reader, KeySelection.Under(child.Path), limits.Place, nowMs, ended);
        var (conflict, verdict) = (0u, (Verdict?)null);
        foreach (var (_, answer, isPart) in found)
        {
            isPartial |= isPart;
            if (answer.Verdict is not null && (verdict is null || answer.ConflictPpm > conflict || (answer.ConflictPpm == conflict && answer.Verdict > verdict)))
            {
                (conflict, verdict) = (answer.ConflictPpm, answer.Verdict);
            }
        }

        return new ConceptSummary(child.Path, child.HasOwn, child.HasBelow, Count(reader, child.Path, limits), conflict, verdict, isPartial);
    }

    /// <summary>The conflict of the first subjects and predicates of a selection, and whether there are more of them.</summary>
    private static (List<OwnPredicate> Found, bool HasMore) Look(
        AssertionReader reader, KeySelection selection, PageLimits limits, long nowMs, CancellationToken ended)
    {
        var found = new List<OwnPredicate>();
        var skeptic = LensOptions.SkepticAt(nowMs);
        var next = reader.Visit(selection, null, limits, key =>
        {
            // Groups have the claims in them, which nobody asks for here.
            found.Add(new OwnPredicate(key.Key.Predicate, Lens.Resolve(key.Claims, skeptic) with { Groups = [] }, !key.IsComplete));
            return true;
        }, ended);
        return (found, next is not null);
    }

    private static ClaimCount Count(AssertionReader reader, Utf8Text path, EngineLimits limits)
    {
        var count = reader.CountUnder(path, limits.Counted + 1);
        return new ClaimCount(Math.Min(count, limits.Counted), count > limits.Counted);
    }
}
