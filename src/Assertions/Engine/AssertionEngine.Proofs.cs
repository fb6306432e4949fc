using Trefoil.Assertions.Model;
using Trefoil.Assertions.Records;
using Trefoil.Assertions.Store;

namespace Trefoil.Assertions.Engine;

/// <summary>Proofs and provenance.</summary>
internal static partial class AssertionEngine
{
    /// <summary>Proves that an assertion is among the claims of its subject.</summary>
    /// <remarks>
    /// Over a subject and not over all arrivals: the set is the same on every node that owns the subject, where arrivals are each node's own,
    /// and it costs what the subject holds, where a root over the log would have to be kept up for every post.
    /// </remarks>
    public static Invalid? Prove(AssertionReader reader, AssertionId id, out InclusionProof? proof, EngineLimits? limits = null)
    {
        proof = null;
        if (FindClaim(reader, id, out var claim) is { } invalid)
        {
            return invalid;
        }

        var subject = claim!.Subject;
        var most = (limits ?? EngineLimits.Default).Proven;
        var ids = reader.Ids(subject, most + 1);
        if (ids.Count > most)
        {
            return new Invalid(
                RefusalCodes.TooManyClaims, "/id",
                $"{subject} has more than {most} claims, the limit for a proof (max_claims_per_proof)");
        }

        ids.Sort();
        var index = ids.BinarySearch(id);
        proof = new InclusionProof(subject, id, index, ids.Count, MerkleTree.Path([.. ids], index), MerkleTree.Root([.. ids]), reader.Through);
        return null;
    }

    /// <summary>Where an assertion comes from: its parents, theirs, and so on, the nearest first; and who refers to it.</summary>
    /// <param name="reader">What is known.</param>
    /// <param name="id">Of which assertion.</param>
    /// <param name="depth">How many steps up.</param>
    /// <param name="trace">What was found.</param>
    /// <param name="limits">How much is looked at.</param>
    public static Invalid? Trace(AssertionReader reader, AssertionId id, int depth, out Trace? trace, EngineLimits? limits = null) =>
        Trace(reader, id, depth, null, out trace, limits);

    /// <summary>The same, with parents and children whose subjects are not shown treated as unknown.</summary>
    internal static Invalid? Trace(
        AssertionReader reader, AssertionId id, int depth, SubjectRule? shown, out Trace? trace, EngineLimits? limits)
    {
        limits ??= EngineLimits.Default;
        trace = null;
        if (Find(reader, id, out var state) is { } invalid)
        {
            return invalid;
        }

        var (claims, isCut) = Ancestors(id, state!, depth, limits, parent => IsShown(parent) ? reader.State(parent) : null);
        var children = reader.Children(id, null, limits.Children + 1);
        trace = new Trace(
            claims, [.. children.Take(limits.Children).Where(child => IsShown(child.Id))],
            isCut || children.Count > limits.Children);
        return null;

        bool IsShown(AssertionId other) => shown is null || (reader.Claim(other) is { } claim && shown(claim.Subject.Span));
    }

    /// <summary>A claim and its ancestors by distance, as far as the limits allow.</summary>
    internal static (List<TracedClaim> Claims, bool IsCut) Ancestors(
        AssertionId id, ClaimState state, int depth, EngineLimits limits, Func<AssertionId, ClaimState?> find)
    {
        var found = new List<TracedClaim> { new(id, 0, state) };
        var seen = new HashSet<AssertionId> { id }; // asked, never walked
        var (isCut, bytes) = (false, (long)PageLimits.SizeOf(state));
        for (var i = 0; i < found.Count; i++)
        {
            foreach (var parent in found[i].State?.Assertion.Parents ?? [])
            {
                if (seen.Contains(parent.Id))
                {
                    continue;
                }

                if (found[i].Depth == depth || found.Count == limits.Traced || bytes >= limits.Bytes)
                {
                    isCut = true;
                    continue;
                }

                seen.Add(parent.Id);
                var traced = find(parent.Id);
                bytes += traced is null ? 0 : PageLimits.SizeOf(traced);
                limits.Hold?.Invoke(traced is null ? 0 : PageLimits.MemoryOf(traced));
                found.Add(new TracedClaim(parent.Id, found[i].Depth + 1, traced));
            }
        }

        return (found, isCut);
    }
}
