using Trefoil.Primitives;
using Trefoil.Sharding;
using Trefoil.Wire.Resp;

namespace Trefoil.KeyValue.Commands;

/// <summary>Parses slot arguments. Merges consecutive slots into ranges: redis-cli sends thousands singly.</summary>
internal static class SlotArguments
{
    /// <summary>Parses the slot at <paramref name="index"/>; null after an error reply.</summary>
    public static int? Slot(CommandContext context, int index)
    {
        if (RespNumber.TryParse(context[index], out var slot) && slot is >= 0 and < HashSlot.Count)
        {
            return (int)slot;
        }

        context.Reply.Error("ERR Invalid or out of range slot"u8);
        return null;
    }

    /// <summary>Parses slots from the third argument on, in order; null after an error reply.</summary>
    public static List<SlotRange>? Singles(CommandContext context)
    {
        var ranges = new List<SlotRange>();
        for (var i = 2; i < context.Count; i++)
        {
            if (Slot(context, i) is not { } slot)
            {
                return null;
            }

            if (ranges.Count > 0 && ranges[^1].End + 1 == slot)
            {
                ranges[^1] = ranges[^1] with { End = slot };
            }
            else
            {
                ranges.Add(new SlotRange(slot, slot));
            }
        }

        return ranges;
    }

    /// <summary>Parses start and end pairs from the third argument on; null after an error reply.</summary>
    public static List<SlotRange>? Ranges(CommandContext context)
    {
        if (context.Count % 2 != 0)
        {
            context.WrongArity();
            return null;
        }

        var ranges = new List<SlotRange>();
        for (var i = 2; i < context.Count; i += 2)
        {
            if (Slot(context, i) is not { } start || Slot(context, i + 1) is not { } end)
            {
                return null;
            }

            if (start > end)
            {
                context.Reply.Error($"ERR start slot number {start} is greater than end slot number {end}");
                return null;
            }

            ranges.Add(new SlotRange(start, end));
        }

        return ranges;
    }
}
