using Trefoil.KeyValue.Commands;
using Trefoil.KeyValue.Engine.Encodings;

namespace Trefoil.KeyValue.Handlers.Data;

/// <summary>HINCRBY, HINCRBYFLOAT. The field keeps its expiry.</summary>
internal static class HashCounters
{
    public static void HIncrBy(CommandContext context)
    {
        if (!context.TryInteger(3, out var delta))
        {
            return;
        }

        if (!HashEdit.TryOpen(context, out var hash))
        {
            return;
        }

        long before = 0;
        if (hash.TryGet(context[2], out var text, out var expireAtMs) && !IntegerText.TryParse(text, out before))
        {
            context.Reply.Error(DataErrors.HashValueNotInteger);
            return;
        }

        var sum = unchecked(before + delta);
        if (((before ^ sum) & (delta ^ sum)) < 0)
        {
            context.Reply.Error(DataErrors.IncrementOverflow);
            return;
        }

        Span<byte> digits = stackalloc byte[IntegerText.MaxLength];
        hash.Set(context[2], digits[..IntegerText.Format(sum, digits)], expireAtMs);
        hash.Notify("hincrby"u8);
        context.Reply.Integer(sum);
    }

    public static void HIncrByFloat(CommandContext context)
    {
        if (!LongDouble.TryParse(context[3], out var delta))
        {
            context.Reply.Error(DataErrors.NotFloat);
            return;
        }

        if (!delta.IsFinite)
        {
            context.Reply.Error(DataErrors.NotFiniteIncrement);
            return;
        }

        if (!HashEdit.TryOpen(context, out var hash))
        {
            return;
        }

        var before = LongDouble.Zero;
        if (hash.TryGet(context[2], out var text, out var expireAtMs) && !LongDouble.TryParse(text, out before))
        {
            context.Reply.Error(DataErrors.HashValueNotFloat);
            return;
        }

        var sum = before + delta;
        if (!sum.IsFinite)
        {
            context.Reply.Error(DataErrors.NotFinite);
            return;
        }

        var written = sum.ToText();
        hash.Set(context[2], written, expireAtMs);
        hash.Notify("hincrbyfloat"u8);
        context.Reply.Bulk(written);
    }
}
