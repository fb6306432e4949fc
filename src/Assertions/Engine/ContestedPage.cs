using Trefoil.Assertions.Lenses;
using Trefoil.Assertions.Store;

namespace Trefoil.Assertions.Engine;

/// <summary>Contested keys, the most conflicting first, each with the skeptic's answer.</summary>
/// <param name="Items">The answer is null for a key with more claims than a query may read.</param>
/// <param name="Next">The place after which the next page begins; null at the end.</param>
internal sealed record ContestedPage(List<(KeyAnswer Found, uint ConflictPpm)> Items, byte[]? Next)
{
    /// <summary>The reader may be ahead of the index. A key that has changed meanwhile shows its new state.</summary>
    public static ContestedPage Read(
        AssertionReader reader, KeySelection selection, ReadOnlyMemory<byte> after, bool withLatent, long nowMs,
        PageRequest wanted)
    {
        var (items, limits) = (new List<(KeyAnswer, uint ConflictPpm)>(), wanted.Limits.Page(1));
        var (claims, bytes) = (0, 0L);
        byte[]? last = null, next = null;
        foreach (var place in ContestedIndex.Places(reader, selection, after, withLatent, wanted.Ended))
        {
            if (items.Count == wanted.Limit || claims >= limits.Claims || bytes >= limits.Bytes)
            {
                next = last;
                break;
            }

            last = place;
            var key = ContestedKeys.KeyOf(place.AsSpan(ContestedKeys.RankSize));
            foreach (var found in reader.Keys(KeySelection.Of(key.Subject, key.Predicate), null, limits).Keys)
            {
                claims += found.Claims.Count;
                bytes += found.Claims.Sum(claim => (long)PageLimits.SizeOf(claim));
                var answer = found.IsComplete ? Lens.Resolve(found.Claims, LensOptions.SkepticAt(nowMs)) : null;
                if (answer is null or { Verdict: Verdict.Contested })
                {
                    items.Add((new(key, answer), answer?.ConflictPpm ?? ContestedKeys.ConflictOf(place)));
                }
                else if (place.AsSpan().StartsWith(ContestedKeys.LatentRank))
                {
                    items.Add((new(key, answer), 0));
                }
            }
        }

        return new([.. items.OrderByDescending(item => item.ConflictPpm)], next);
    }
}
