using System.Globalization;
using System.Text;
using Trefoil.KeyValue.Commands;
using Trefoil.KeyValue.Engine.Memory;
using Trefoil.KeyValue.Handlers.Data;
using Trefoil.Primitives;

namespace Trefoil.KeyValue.Handlers.Cluster;

/// <summary>CLUSTERSCAN: one cursor for the keys of all nodes.</summary>
/// <remarks>A cursor is <c>process-{tag}-hash</c>. The tag routes it like a key. The hash is valid only in the process
/// that issued it, so after a failover or migration the slot is rescanned from its start.</remarks>
internal static class ClusterScan
{
    private const string Letters = "0123456789ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz";

    private static readonly Lazy<string[]> Tags = new(ShortestTags);

    public static void Run(CommandContext context)
    {
        if (!ScanOptions.TryParse(context, 2, allowType: true, out var options))
        {
            return;
        }

        var (first, last) = options.Slot is { } only ? (only, only) : (0, HashSlot.Count - 1);
        if (options.HasPattern && SlotOfPattern(options.Pattern) is { } matched)
        {
            (first, last) = (Math.Max(first, matched), Math.Min(last, matched));
        }

        var (process, keys) = (context.Member.RunId[..8], new List<byte[]>());
        var (slot, from) = (first, 0UL);
        if (!context[1].SequenceEqual("0"u8))
        {
            if (Parse(context[1], process) is not { } given || given.Slot != (options.Slot ?? given.Slot))
            {
                context.Reply.Error(Parse(context[1], process) is null
                    ? "ERR Invalid cursor"u8
                    : "ERR Cursor slot mismatch with SLOT argument"u8);
                return;
            }

            var view = context.Member.View;
            (slot, from) = given.Slot < first ? (first, 0) : Collect(context, options, given, last, keys);
            if (!context.Member.IsCurrent(view))
            {
                // A slot that seemed empty may have migrated away with its keys.
                (slot, from) = given;
                keys.Clear();
            }
        }

        context.Reply.Array(2);
        context.Reply.Bulk(slot > last ? "0" : $"{(from == 0 ? "0" : process)}-{{{Tags.Value[slot]}}}-{from}");
        context.Reply.Array(keys.Count);
        keys.ForEach(key => context.Reply.Bulk(key));
    }

    /// <summary>Scans consecutive slots of the same owner. Returns the position for the next call.</summary>
    private static (int Slot, ulong From) Collect(
        CommandContext context, ScanOptions options, (int Slot, ulong From) start, int last, List<byte[]> keys)
    {
        var (view, found) = (context.Member.View, new List<Entry>());
        var (slot, from) = start;
        var owner = view.Topology.OwnerOf(slot)?.Id;
        context.ReadsAllTables = true;
        for (var left = options.Count; slot <= last; slot++, from = 0)
        {
            // A moving slot gets its own call, which is routed and admitted normally.
            var isEmpty = context.Store.CountIn(slot) == 0;
            if (slot != start.Slot && (view.Topology.OwnerOf(slot)?.Id != owner || view.MarkOf(slot) is not null
                || context.Store.ExistingTable(slot) is { IsBarred: true } || (left <= 0 && !isEmpty)))
            {
                break;
            }

            if (isEmpty)
            {
                continue;
            }

            found.Clear();
            var next = context.Locks!.Join(slot).Collect(from, left, found);
            foreach (var entry in found)
            {
                if (entry.ExpireAtMs > context.NowMs && options.Accepts(entry.Key) && options.Accepts(entry.Type))
                {
                    keys.Add(entry.Key.ToArray());
                }
            }

            if (next <= uint.MaxValue)
            {
                return (slot, next);
            }

            left -= found.Count;
        }

        return (slot, 0);
    }

    private static (int Slot, ulong From)? Parse(ReadOnlySpan<byte> cursor, string process)
    {
        var (open, close) = (cursor.IndexOf((byte)'{'), cursor.IndexOf((byte)'}'));
        return open > 0 && close > open + 1 && cursor[open - 1] == '-'
            && cursor[(close + 1)..] is [(byte)'-', .. var digits]
            && ulong.TryParse(digits, NumberStyles.None, CultureInfo.InvariantCulture, out var from)
            ? (HashSlot.Of(cursor), from <= uint.MaxValue && Ascii.Equals(cursor[..(open - 1)], process) ? from : 0)
            : null;
    }

    /// <summary>The slot of all keys that match, if the pattern spells out their hash tag or the whole key.</summary>
    private static int? SlotOfPattern(ReadOnlySpan<byte> pattern)
    {
        var wildcard = pattern.IndexOfAny("*?[\\"u8);
        var literal = wildcard < 0 ? pattern : pattern[..wildcard];
        var hasTag = literal.IndexOf((byte)'{') is >= 0 and var open && literal[open..].IndexOf((byte)'}') > 1;
        return wildcard < 0 || hasTag ? HashSlot.Of(literal) : null;
    }

    private static string[] ShortestTags()
    {
        var tags = new string[HashSlot.Count];
        IEnumerable<string> words = [""];
        while (Array.IndexOf(tags, null) >= 0)
        {
            words = words.SelectMany(word => Letters.Select(letter => word + letter));
            foreach (var word in words)
            {
                tags[HashSlot.Of(Encoding.ASCII.GetBytes(word))] ??= word;
            }
        }

        return tags;
    }
}
