using Trefoil.KeyValue.Commands;
using Trefoil.KeyValue.Engine.Encodings;

namespace Trefoil.KeyValue.Blocking;

/// <summary>Parses the timeout of a blocking command as Redis does.</summary>
internal static class BlockingTimeout
{
    /// <summary>The longest timer interval, about 49 days. A longer timeout is treated as infinite.</summary>
    private static readonly TimeSpan Longest = TimeSpan.FromMilliseconds(uint.MaxValue - 1);

    /// <summary>Parses fractional seconds, rounded up to milliseconds; 0 means no timeout.</summary>
    public static bool TryReadSeconds(CommandContext context, int index, out TimeSpan timeout)
    {
        timeout = Timeout.InfiniteTimeSpan;
        if (!LongDouble.TryParse(context[index], out var seconds))
        {
            context.Reply.Error("ERR timeout is not a float or out of range"u8);
            return false;
        }

        var milliseconds = seconds.CeilingOfProduct(1000) ?? (context[index][0] == '-' ? long.MinValue : long.MaxValue);
        return TryAccept(context, milliseconds, out timeout);
    }

    /// <summary>Parses whole milliseconds; 0 means no timeout.</summary>
    public static bool TryReadMilliseconds(CommandContext context, int index, out TimeSpan timeout)
    {
        timeout = Timeout.InfiniteTimeSpan;
        if (!IntegerText.TryParse(context[index], out var milliseconds))
        {
            context.Reply.Error("ERR timeout is not an integer or out of range"u8);
            return false;
        }

        return TryAccept(context, milliseconds, out timeout);
    }

    private static bool TryAccept(CommandContext context, long milliseconds, out TimeSpan timeout)
    {
        timeout = milliseconds <= 0 || milliseconds > Longest.TotalMilliseconds
            ? Timeout.InfiniteTimeSpan
            : TimeSpan.FromMilliseconds(milliseconds);
        if (milliseconds < 0 || milliseconds > long.MaxValue - context.NowMs)
        {
            context.Reply.Error(milliseconds < 0 ? "ERR timeout is negative"u8 : "ERR timeout is out of range"u8);
            return false;
        }

        return true;
    }
}
