using Trefoil.KeyValue.Commands;
using Trefoil.KeyValue.Engine.Memory;

namespace Trefoil.KeyValue.Handlers.Data;

/// <summary>EXPIRE, PEXPIRE, EXPIREAT, PEXPIREAT: a time in the past deletes the key.</summary>
internal static class ExpireCommands
{
    private const int FirstOption = 3;

    [Flags]
    internal enum Condition
    {
        None = 0,
        Nx = 1,
        Xx = 2,
        Gt = 4,
        Lt = 8,
    }

    public static void Expire(CommandContext context) => Expire(context, context.NowMs, 1000);

    public static void PExpire(CommandContext context) => Expire(context, context.NowMs, 1);

    public static void ExpireAt(CommandContext context) => Expire(context, 0, 1000);

    public static void PExpireAt(CommandContext context) => Expire(context, 0, 1);

    private static void Expire(CommandContext context, long startMs, int unit)
    {
        if (!TryCondition(context, context.Count, out var condition) || !context.TryInteger(2, out var time))
        {
            return;
        }

        if (time > long.MaxValue / unit || time < long.MinValue / unit || time * unit > long.MaxValue - startMs)
        {
            context.InvalidExpireTime();
            return;
        }

        var expireAtMs = Math.Min((time * unit) + startMs, Entry.NoExpiry - 1);
        var entry = context.Find();
        if (!entry.Exists || !Holds(condition, entry.ExpireAtMs, expireAtMs))
        {
            context.Reply.Integer(0);
            return;
        }

        context.ChangeExpiry(expireAtMs);
        context.Reply.Integer(1);
    }

    /// <summary>No expiry counts as infinitely far in the future, which matches its numeric value.</summary>
    public static bool Holds(Condition condition, long before, long after)
    {
        var has = before != Entry.NoExpiry;
        return !((condition.HasFlag(Condition.Nx) && has)
            || (condition.HasFlag(Condition.Xx) && !has)
            || (condition.HasFlag(Condition.Gt) && after <= before)
            || (condition.HasFlag(Condition.Lt) && after >= before));
    }

    /// <summary>An argument as Redis quotes it: cut at a zero byte, without trailing line breaks.</summary>
    private static ReadOnlySpan<byte> AsCString(ReadOnlySpan<byte> argument)
    {
        var end = argument.IndexOf((byte)0);
        return (end < 0 ? argument : argument[..end]).TrimEnd("\r\n"u8);
    }

    /// <summary>Reads the options before argument <paramref name="end"/>; false after an error reply.</summary>
    public static bool TryCondition(CommandContext context, int end, out Condition condition)
    {
        condition = Condition.None;
        for (var i = FirstOption; i < end; i++)
        {
            var option = context.Is(i, "NX"u8) ? Condition.Nx
                : context.Is(i, "XX"u8) ? Condition.Xx
                : context.Is(i, "GT"u8) ? Condition.Gt
                : context.Is(i, "LT"u8) ? Condition.Lt
                : Condition.None;
            if (option == Condition.None)
            {
                context.Reply.Error([.. "ERR Unsupported option "u8, .. AsCString(context[i])]);
                return false;
            }

            condition |= option;
        }

        if (condition.HasFlag(Condition.Nx) && condition != Condition.Nx)
        {
            context.Reply.Error(DataErrors.ExpireNxAndOthers);
            return false;
        }

        if (condition.HasFlag(Condition.Gt) && condition.HasFlag(Condition.Lt))
        {
            context.Reply.Error(DataErrors.ExpireGtAndLt);
            return false;
        }

        return true;
    }
}
