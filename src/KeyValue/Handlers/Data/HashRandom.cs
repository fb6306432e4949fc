using Trefoil.KeyValue.Commands;
using Trefoil.KeyValue.Engine.Encodings;
using Trefoil.KeyValue.Engine.Values;
using Trefoil.Primitives;

namespace Trefoil.KeyValue.Handlers.Data;

/// <summary>HRANDFIELD. A positive count returns distinct fields; a negative one allows repeats.</summary>
internal static class HashRandom
{
    /// <summary>Up to 1/DrawShare of the hash, distinct fields are drawn at random; above, all are shuffled.</summary>
    private const int DrawShare = 3;

    public static void HRandField(CommandContext context)
    {
        long count = 0;
        if (context.Count >= 3 && !context.TryRandomCount("WITHVALUES"u8, out count))
        {
            return;
        }

        var entry = context.Read();
        if (!context.IsHashOrNone(entry))
        {
            return;
        }

        var live = entry.Hash?.CountAt(context.ExpiredByMs()) ?? 0;
        if (context.Count > 2)
        {
            Many(context, live == 0 ? null : entry.Hash, count, withValues: context.Count == 4);
        }
        else if (live == 0)
        {
            context.Reply.Null();
        }
        else
        {
            context.Reply.Bulk(entry.Hash!.Value.Random(context.Store.ForkRandom(), context.ExpiredByMs()).Field);
        }
    }

    private static void Many(CommandContext context, HashValue? found, long count, bool withValues)
    {
        if (found is not { } hash || count == 0)
        {
            context.Reply.Array(0);
            return;
        }

        var (random, nowMs) = (context.Store.ForkRandom(), context.ExpiredByMs());
        var width = withValues && context.Reply.Protocol == 2 ? 2 : 1; // RESP3 nests each pair
        var live = hash.CountAt(nowMs);
        if (count < 0)
        {
            // A draw is slow among many expired fields. One pass over the hash bounds the cost of all draws.
            var all = live < hash.Count && -count >= live ? Selected(hash, live, random, nowMs) : null;
            RepeatedDraws.Write(context.Reply, -count, live, width, () =>
                Field(context, all?[random.Below(live)] ?? hash.Random(random, nowMs), withValues));
            return;
        }

        var fields = hash.IsPacked || count > live / DrawShare
            ? Selected(hash, (int)Math.Min(count, live), random, nowMs)
            : Drawn(hash, (int)count, random, nowMs);
        context.Reply.Array(fields.Count * width);
        foreach (var field in fields)
        {
            Field(context, field, withValues);
        }
    }

    private static List<HashField> Drawn(HashValue hash, int count, Prng random, long nowMs)
    {
        var drawn = new Dictionary<byte[], HashField>(ByteComparer.Instance);
        while (drawn.Count < count)
        {
            var field = hash.Random(random, nowMs);
            drawn[field.Field] = field;
        }

        return [.. drawn.Values];
    }

    /// <summary>Selection sampling (Knuth 3.4.2 S): keeps the hash's order, as Redis does for packed ones.</summary>
    private static List<HashField> Selected(HashValue hash, int count, Prng random, long nowMs)
    {
        var selected = new List<HashField>(count);
        var left = hash.CountAt(nowMs);
        foreach (var pair in hash)
        {
            if (pair.ExpireAtMs > nowMs && random.Below(left--) < count - selected.Count)
            {
                selected.Add(new HashField(pair.Field.ToArray(), pair.Value.ToArray()));
            }
        }

        return selected;
    }

    private static void Field(CommandContext context, HashField field, bool withValues)
    {
        if (withValues && context.Reply.Protocol == 3)
        {
            context.Reply.Array(2);
        }

        context.Reply.Bulk(field.Field);
        if (withValues)
        {
            context.Reply.Bulk(field.Value);
        }
    }
}
