using Trefoil.Assertions.Model;
using Trefoil.Assertions.Store;
using Trefoil.Sharding.Ranges;

namespace Trefoil.Assertions.Cluster;

/// <summary>Finds the claims of stray ranges that all their owners have confirmed, in bounded steps.</summary>
internal static class StrayScan
{
    private const int StepClaims = 500, StepKeys = 20_000;

    /// <summary>Each step reads the store anew. One that finds nothing gives an empty drop.</summary>
    public static IEnumerable<StrayDrop> Drops(AssertionStore store, MetaRange map, List<StrayRange> confirmed)
    {
        // In this order: if the digest is still the confirmed one, it includes every arrival up to this.
        var through = store.LastArrival;
        var ranges = confirmed.Where(stray => store.Ranges.SizeOf(stray.Range.Id)?.Root == stray.Root)
            .ToDictionary(stray => stray.Range.Id, stray => stray.Range);
        var order = Comparer<byte[]>.Create((left, right) => left.AsSpan().SequenceCompareTo(right));
        var to = ranges.Values.Select(range => range.End.IsEmpty ? [StoreKeys.Subjects + 1] : KeyOf(range.End)).Max(order);
        for (var from = ranges.Values.Select(range => KeyOf(range.Start)).Min(order); from is not null;)
        {
            var drop = new StrayDrop([], through);
            from = Step(from, drop.Ids);
            yield return drop;
        }

        byte[]? Step(byte[] from, List<AssertionId> found)
        {
            using var reader = store.Read();
            using var claims = reader.Pairs.Scan(from, to);
            for (var read = 0; claims.MoveNext(); read++)
            {
                if (found.Count == StepClaims || read == StepKeys)
                {
                    return claims.Key.ToArray();
                }

                if (map.Find(claims.Key[1..claims.Key.IndexOf((byte)0)]) is { } range && ranges.ContainsKey(range.Id))
                {
                    found.Add(AssertionId.Read(claims.Key[^AssertionId.Size..]));
                }
            }

            return null;
        }
    }

    private static byte[] KeyOf(ReadOnlyMemory<byte> subject) => [StoreKeys.Subjects, .. subject.Span];
}
