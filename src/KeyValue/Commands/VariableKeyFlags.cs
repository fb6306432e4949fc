namespace Trefoil.KeyValue.Commands;

/// <summary>Key flags that depend on the arguments: COMMAND GETKEYSANDFLAGS for SET and BITFIELD.</summary>
internal static class VariableKeyFlags
{
    private const string Marker = "variable_flags";
    private static readonly string[] Overwrites = ["OW", "update"];
    private static readonly string[] Reads = ["RO", "access"];

    /// <summary>A key specification's actual flags for the command that starts at <paramref name="offset"/>.</summary>
    public static IReadOnlyList<string> Of(CommandArguments words, int offset, IReadOnlyList<string> flags)
    {
        if (!flags.Contains(Marker))
        {
            return flags;
        }

        var isSet = words.Is(offset, "SET"u8);
        if (isSet && !ReturnsOld(words, offset))
        {
            return Overwrites;
        }

        return !isSet && OnlyReads(words, offset) ? Reads : [.. flags.Where(flag => flag != Marker)];
    }

    private static bool ReturnsOld(CommandArguments words, int offset)
    {
        for (var i = offset + 3; i < words.Count; i++)
        {
            if (words.Is(i, "GET"u8))
            {
                return true;
            }
        }

        return false;
    }

    /// <summary>True if there are only complete GET steps and OVERFLOWs. Anything else may write.</summary>
    private static bool OnlyReads(CommandArguments words, int offset)
    {
        for (var i = offset + 2; i < words.Count;)
        {
            var left = words.Count - i - 1;
            if (words.Is(i, "GET"u8) && left >= 2)
            {
                i += 3;
            }
            else if (words.Is(i, "OVERFLOW"u8) && left >= 1)
            {
                i += 2;
            }
            else
            {
                return false;
            }
        }

        return true;
    }
}
