using Trefoil.Assertions.Engine;
using Trefoil.Assertions.Model;
using static Trefoil.Assertions.Http.ConceptPart;

namespace Trefoil.Assertions.Http;

/// <summary>Merges the nodes' shares of a concept's children into the order of a node that has them all.</summary>
/// <remarks>
/// A child <c>a</c> stands at the place <c>a</c> on a node that has its own claims, and at <c>a/</c> on one that has only
/// its descendants. Any number of siblings can lie between the two, so the other place is looked up where it matters.
/// </remarks>
internal sealed class ConceptMerge(IReadOnlyList<ConceptPart> parts)
{
    private readonly Dictionary<Utf8Text, bool> _hasOwn = []; // looked up, never walked

    /// <summary>So many children that follow one, and whether there are more.</summary>
    public async Task<(List<ConceptSummary> Children, bool HasMore)> PageAsync(Utf8Text after, int limit)
    {
        // No subject has a control character, so this start is behind the child's own claims and before its siblings.
        var start = !after.IsEmpty && await HasOwnAsync(after) ? Utf8Text.Of($"{after}\u0001") : after;
        var size = Math.Min(limit + 1, ConceptRoutes.MaxLimit);
        await Task.WhenAll(parts.Select(part => part.ReadAsync(start, size)));
        var known = await KnownAsync(after);
        while (known.Count <= limit && parts.Where(part => part.Reach is not null).MinBy(part => part.Reach) is { } last)
        {
            await last.ReadAsync(last.Children[^1].Path, size);
            known = await KnownAsync(after);
        }

        var page = new List<ConceptSummary>();
        foreach (var child in known.Take(limit))
        {
            page.Add(await WithDescendantsAsync(child));
        }

        return (page, known.Count > limit);
    }

    private static ConceptSummary Unite(ConceptSummary left, ConceptSummary right)
    {
        var isRightWorse = right.Verdict is { } verdict
            && (left.Verdict is null || (right.ConflictPpm, verdict).CompareTo((left.ConflictPpm, left.Verdict.Value)) > 0);
        var worse = isRightWorse ? right : left;
        return new ConceptSummary(
            left.Path, left.HasOwn || right.HasOwn, left.HasBelow || right.HasBelow,
            new ClaimCount(left.Claims.Count + right.Claims.Count, left.Claims.HasMore || right.Claims.HasMore),
            worse.ConflictPpm, worse.Verdict, left.IsPartial || right.IsPartial);
    }

    /// <summary>The children up to the place that every part has reached, without those of earlier pages.</summary>
    private async Task<List<ConceptSummary>> KnownAsync(Utf8Text after)
    {
        var reach = parts.Min(part => part.Reach);
        var united = parts.SelectMany(part => part.Children).GroupBy(child => child.Path).Select(same => same.Aggregate(Unite));
        var known = new List<ConceptSummary>();
        foreach (var child in united.Where(child => reach is not { } end || PlaceOf(child) <= end).OrderBy(PlaceOf))
        {
            var wasListed = child.Path <= after && await HasOwnAsync(child.Path);
            if (!wasListed)
            {
                known.Add(child);
            }
        }

        return known;
    }

    private async Task<bool> HasOwnAsync(Utf8Text path)
    {
        if (!_hasOwn.TryGetValue(path, out var hasOwn))
        {
            var found = await Task.WhenAll(parts.Select(part => part.FindAsync(path)));
            _hasOwn[path] = hasOwn = found.Any(child => child is { HasOwn: true });
        }

        return hasOwn;
    }

    /// <summary>Adds what lies below a child on parts that have not been read that far.</summary>
    private async Task<ConceptSummary> WithDescendantsAsync(ConceptSummary child)
    {
        var below = PlaceOf(child with { HasOwn = false });
        var unread = parts.Where(part => part.Reach is { } reach && reach < below)
            .Where(part => !part.Children.Exists(each => each.Path == child.Path));
        var found = await Task.WhenAll(unread.Select(part => part.FindAsync(below)));
        return found.OfType<ConceptSummary>().Aggregate(child, Unite);
    }
}
