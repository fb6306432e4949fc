using Trefoil.KeyValue.Commands;
using Trefoil.KeyValue.Engine.Memory;
using Trefoil.KeyValue.Engine.Store;

namespace Trefoil.KeyValue.Handlers.Data;

/// <summary>The arguments that commands about field expiry share: <c>FIELDS count field ...</c>, and a time.</summary>
internal static class HashArguments
{
    private static ReadOnlySpan<byte> WrongCount =>
        "ERR numfields should be greater than 0 and match the provided number of fields"u8;

    /// <summary>A field is expired if its time is at or before this. For an import source, none is.</summary>
    public static long ExpiredByMs(this CommandContext context) =>
        context.Store.IsInImportMode && ImportMode.Expired == ExpiredKeys.Visible ? long.MinValue : context.NowMs;

    /// <summary>Finds the word FIELDS from an argument on; false after an error reply.</summary>
    public static bool TryFindFields(CommandContext context, int from, out int at)
    {
        for (at = from; at < context.Count - 1; at++)
        {
            if (context.Is(at, "FIELDS"u8))
            {
                return true;
            }
        }

        context.Reply.Error(WrongCount);
        return false;
    }

    /// <summary>Checks the count after FIELDS against the remaining arguments; false after an error reply.</summary>
    public static bool TryCount(
        CommandContext context, int fieldsAt, int wordsEach = 1, ReadOnlySpan<byte> error = default)
    {
        if (!context.TryInteger(fieldsAt + 1, out var count))
        {
            return false;
        }

        if (count is > 0 and <= int.MaxValue && count * wordsEach == context.Count - fieldsAt - 2)
        {
            return true;
        }

        context.Reply.Error(error.IsEmpty ? WrongCount : error);
        return false;
    }

    /// <summary>Parses a field expiry time; false after replying that it is invalid or not yet possible.</summary>
    public static bool TryTime(CommandContext context, int index, long startMs, int unit, out long expireAtMs)
    {
        expireAtMs = 0;
        if (!context.TryInteger(index, out var time))
        {
            return false;
        }

        if (time < 0 || time > (long.MaxValue - startMs) / unit)
        {
            context.InvalidExpireTime();
            return false;
        }

        expireAtMs = Math.Min((time * unit) + startMs, Entry.NoExpiry - 1);
        return true;
    }
}
