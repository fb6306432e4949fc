namespace Trefoil.KeyValue.Commands;

/// <summary>Refuses arguments whose cost would be their length times the size of something else.</summary>
internal static class ArgumentLimits
{
    /// <summary>The names of all parameters fit, and so do four times the rules that a user can have.</summary>
    private const int MaxListBytes = 16 << 10;

    /// <summary>Whether a pattern may be matched. False after an error reply.</summary>
    public static bool AcceptsPattern(this CommandContext context, ReadOnlySpan<byte> pattern)
    {
        if (!GlobPattern.HasLongPart(pattern))
        {
            return true;
        }

        context.Reply.Error($"ERR pattern too long: a [class], or a * with all that follows it up to the next *, "
            + $"may have {GlobPattern.MaxPartBytes} bytes");
        return false;
    }

    /// <summary>Whether the arguments from <paramref name="first"/> on are short. False after an error reply.</summary>
    public static bool AcceptsList(this CommandContext context, int first)
    {
        var bytes = 0L;
        for (var i = first; i < context.Count; i++)
        {
            bytes += Math.Max(1, context[i].Length);
        }

        if (bytes <= MaxListBytes)
        {
            return true;
        }

        context.Reply.Error($"ERR the arguments of '{context.Command.Name}' may have {MaxListBytes} bytes in all");
        return false;
    }
}
