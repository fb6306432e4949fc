namespace Trefoil.KeyValue.Commands;

/// <summary>Finds the keys of commands whose key specifications are incomplete.</summary>
internal static class MovableKeys
{
    /// <summary>Locates MIGRATE's keys without validating the other arguments (Redis' migrateGetKeys).</summary>
    public static (int First, int Count) OfMigrate(CommandArguments arguments, int offset)
    {
        const int KeyArgument = 3, FirstOption = 6;
        var count = arguments.Count - offset;
        for (var i = FirstOption; i < count; i++)
        {
            if (arguments.Is(i + offset, "KEYS"u8))
            {
                // KEYS with a non-empty key argument is a syntax error, which the handler reports.
                return arguments[KeyArgument + offset].IsEmpty ? (i + 1, count - i - 1) : (KeyArgument, 1);
            }

            i += arguments.Is(i + offset, "AUTH"u8) ? 1 : arguments.Is(i + offset, "AUTH2"u8) ? 2 : 0;
        }

        return count > KeyArgument ? (KeyArgument, 1) : (0, 0);
    }

    /// <summary>Command-relative position of the key after the last STORE, or 0. Unvalidated, as in Redis.</summary>
    public static int DestinationOfSort(CommandArguments arguments, int offset)
    {
        var destination = 0;
        var count = arguments.Count - offset;
        for (var i = 2; i < count; i++)
        {
            if (arguments.Is(i + offset, "LIMIT"u8))
            {
                i += 2;
            }
            else if (arguments.Is(i + offset, "GET"u8) || arguments.Is(i + offset, "BY"u8))
            {
                i++;
            }
            else if (arguments.Is(i + offset, "STORE"u8) && i + 1 < count)
            {
                destination = i + 1;
            }
        }

        return destination;
    }

    /// <summary>Finds STREAMS option by option, since a group or consumer may have that name.</summary>
    /// <returns>The position of the first key, counted from <paramref name="offset"/>; null if there is none.</returns>
    public static int? OfStreamRead(CommandArguments words, int offset, out bool blocks)
    {
        blocks = false;
        for (var at = offset + 1; at + 1 < words.Count; at++)
        {
            if (words.Is(at, "STREAMS"u8))
            {
                return at + 1 - offset;
            }

            blocks |= words.Is(at, "BLOCK"u8);
            at += words.Is(at, "GROUP"u8) ? 2 : 0;
        }

        return null;
    }

    /// <summary>Position of the key after the last STORE or STOREDIST of GEORADIUS[BYMEMBER]; 0 if none.</summary>
    /// <remarks>The key specifications name the first, so routing and ACLs would check the wrong key.</remarks>
    public static int DestinationOfGeoRadius(CommandArguments arguments, int offset, int firstOption)
    {
        var destination = 0;
        for (var at = firstOption; offset + at + 1 < arguments.Count; at++)
        {
            if (arguments.Is(offset + at, "STORE"u8) || arguments.Is(offset + at, "STOREDIST"u8))
            {
                destination = ++at;
            }
        }

        return destination;
    }
}
