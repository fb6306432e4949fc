using System.Text.Json;
using Trefoil.Assertions.Model;
using Trefoil.Assertions.Store;

namespace Trefoil.Assertions.Cluster;

/// <summary>What one node said of a page: items in the order of their keys, and how far it has looked.</summary>
/// <param name="Items">JSON objects with a subject and a predicate.</param>
/// <param name="Through">The last key that it looked at; null: there is nothing more.</param>
internal sealed record PagePart(IReadOnlyList<JsonElement> Items, ClaimKey? Through);

/// <summary>Parts of a page from nodes that keep different ranges, as the one page that a node with all ranges would have given.</summary>
/// <remarks>
/// Subjects and predicates have one order everywhere, so where one range was left is where all were left: a cursor is the last key, and stays good when
/// ranges split, merge or change their owners between two pages.
/// </remarks>
internal static class PageMerge
{
    /// <summary>Merges parts whose keys are disjoint.</summary>
    /// <param name="parts">One or more.</param>
    /// <param name="limit">Items at most.</param>
    /// <returns>The items, and where the next page begins after; null at the end.</returns>
    public static (IReadOnlyList<JsonElement> Items, ClaimKey? Next) Merge(IReadOnlyList<PagePart> parts, int limit)
    {
        var (items, next) = Merge(
            [.. parts.Select(part => (part.Items, part.Through is { } key ? ContestedKeys.NamesOf(key) : null))],
            static _ => [], limit);
        return (items, next is null ? null : ContestedKeys.KeyOf(next));
    }

    /// <summary>The order of every page: subjects, then predicates, as bytes.</summary>
    public static int Compare(ClaimKey left, ClaimKey right) => ClaimKey.Compare(left, right);

    /// <summary>The same by places, which compare as bytes: an item's rank, subject, a zero and predicate.</summary>
    internal static (IReadOnlyList<JsonElement> Items, byte[]? Next) Merge(
        IReadOnlyList<(IReadOnlyList<JsonElement> Items, byte[]? Through)> parts, Func<JsonElement, byte[]> rankOf,
        int limit)
    {
        var order = Comparer<byte[]>.Create((left, right) => left.AsSpan().SequenceCompareTo(right));
        var through = parts.Select(part => part.Through).OfType<byte[]>().Min(order);

        // Beyond the key where one part ended, that part may have what the others do not.
        var found = new List<(byte[] Place, JsonElement Item)>();
        foreach (var item in parts.SelectMany(part => part.Items))
        {
            if (KeyOf(item) is { } key && (byte[])[.. rankOf(item), .. ContestedKeys.NamesOf(key)] is var place
                && (through is null || order.Compare(place, through) <= 0))
            {
                found.Add((place, item));
            }
        }

        found.Sort((left, right) => order.Compare(left.Place, right.Place));
        return ([.. found.Take(limit).Select(each => each.Item)],
            found.Count > limit ? found[limit - 1].Place : through);
    }

    private static ClaimKey? KeyOf(JsonElement item) =>
        item.TryGetProperty("subject", out var subject) && item.TryGetProperty("predicate", out var predicate)
        && ConceptPath.TryCreate(Utf8Text.Of(subject.GetString()!), out var path) is null
            ? new ClaimKey(path, Utf8Text.Of(predicate.GetString()!))
            : null;
}
