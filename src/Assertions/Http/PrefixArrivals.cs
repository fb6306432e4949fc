using System.Collections.Concurrent;
using Trefoil.Assertions.Model;
using Trefoil.Assertions.Store;

namespace Trefoil.Assertions.Http;

/// <summary>Finds the arrivals under a prefix in the index of subjects, so that a feed can skip all others. It keeps
/// them for the feed's later pages. Any thread.</summary>
internal sealed class PrefixArrivals
{
    /// <summary>More could outlast a peer's timeout. The feed of such a prefix reads all arrivals.</summary>
    private const int MostArrivals = 50_000;

    private const int MostPrefixes = 16;

    private readonly ConcurrentDictionary<string, Listing> _known = [];

    /// <summary>As <see cref="AssertionReader.ArrivedAfter"/>, without some that are not under the prefix.</summary>
    public IReadOnlyList<Arrival> After(AssertionReader reader, Utf8Text prefix, ulong after, int limit)
    {
        var (numbers, through) = ListingOf(reader, prefix, after);
        var found = numbers.BinarySearch(after);

        // A record that has changed since the listing has left its arrival for a later one.
        var listed = numbers.Skip(found < 0 ? ~found : found + 1)
            .SelectMany(number => reader.ArrivedAfter(number - 1, 1).Where(arrival => arrival.Number == number))
            .Take(limit).ToList();
        return [.. listed, .. reader.ArrivedAfter(Math.Max(after, through), limit - listed.Count)];
    }

    private static Listing List(AssertionReader reader, Utf8Text prefix)
    {
        QueryRoutes.Under(prefix, default, out var selection);
        var ids = reader.IdsUnder(selection).Take(MostArrivals).ToList();
        var numbers = ids.SelectMany(claim => reader.ArrivalsOf(claim.Id)).Select(arrival => arrival.Number)
            .Where(number => number <= reader.Through).Take(MostArrivals).Order();
        return ids.Count < MostArrivals && numbers.ToList() is { Count: < MostArrivals } all
            ? new(all, reader.Through)
            : new([], 0);
    }

    /// <summary>Each feed begins with a new listing: an older one lacks the acts whose claims have come since.</summary>
    private Listing ListingOf(AssertionReader reader, Utf8Text prefix, ulong after)
    {
        var name = prefix.ToString();
        if (_known.TryGetValue(name, out var known) && (after > 0 || known.Through == reader.Through))
        {
            return known;
        }

        if (_known.Count >= MostPrefixes)
        {
            _known.Clear();
        }

        return _known[name] = List(reader, prefix);
    }

    /// <summary>The ascending arrivals under a prefix, up to one arrival of the store.</summary>
    private sealed record Listing(List<ulong> Numbers, ulong Through);
}
