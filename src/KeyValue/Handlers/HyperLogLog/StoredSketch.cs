using Trefoil.KeyValue.Commands;
using Trefoil.KeyValue.Engine.Values;

namespace Trefoil.KeyValue.Handlers.HyperLogLog;

/// <summary>Opens the string at a key as a <see cref="Sketch"/>, and writes back what changed.</summary>
internal static class StoredSketch
{
    /// <summary>Changes closer than this share an effect, which is shorter than naming the key again.</summary>
    private const int MaxGap = 16;

    /// <summary>An absent key is an empty sketch. False after replying that the key holds something else.</summary>
    public static bool TryOpen(CommandContext context, KeyEntry entry, out Sketch sketch)
    {
        var bytes = !entry.Exists ? Sketch.Empty
            : entry is { IsString: true, IsInteger: false } ? entry.Text(default)
            : default;
        sketch = new Sketch(bytes, context.Member.Settings.HllSparseMaxBytes);
        if (!context.IsStringOrNone(entry))
        {
            return false;
        }

        if (!Sketch.HasHeader(bytes))
        {
            context.Reply.Error("WRONGTYPE Key is not a valid HyperLogLog string value."u8);
            return false;
        }

        return true;
    }

    /// <summary>Stores a sketch that was opened over <paramref name="entry"/> at the key of an argument.</summary>
    /// <remarks>Unless the string shrinks or turns dense, only the changed bytes are written and logged.</remarks>
    public static void Save(CommandContext context, int index, KeyEntry entry, in Sketch sketch)
    {
        var table = context.Table(index);
        var before = entry.Exists ? entry.Text(default) : default;
        var after = sketch.Bytes;
        if (before.IsEmpty || after.Length < before.Length || (sketch.IsDense && after.Length != before.Length))
        {
            table.SetRaw(context[index], after, entry.ExpireAtMs);
            return;
        }

        // A write changes only bytes that were already compared, and a replaced entry lives until the command ends.
        for (var start = before.CommonPrefixLength(after); start < after.Length;)
        {
            var (end, same) = (start, 0);
            while (same < MaxGap && end + same < after.Length)
            {
                end += same + 1;
                same = end < before.Length ? before[end..].CommonPrefixLength(after[end..]) : 0;
            }

            table.WriteRange(context[index], start, after[start..end], context.NowMs);
            start = end + same;
        }
    }

    public static void ReplyCorrupt(CommandContext context) =>
        context.Reply.Error("INVALIDOBJ Corrupted HLL object detected"u8);
}
