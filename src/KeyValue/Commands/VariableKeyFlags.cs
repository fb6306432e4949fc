namespace Trefoil.KeyValue.Commands;

/// <summary>What is done with a key where the arguments decide it: COMMAND GETKEYSANDFLAGS of SET and BITFIELD.</summary>
internal static class VariableKeyFlags
{
    private const string Marker = "variable_flags";
    private static readonly string[] Overwrites = ["OW", "update"];
    private static readonly string[] Reads = ["RO", "access"];

    /// <summary>The flags of a key specification, as true of the command that begins at argument <paramref name="offset"/>.</summary>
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

    /// <summary>Only whole GET steps and OVERFLOWs: anything else may write.</summary>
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
