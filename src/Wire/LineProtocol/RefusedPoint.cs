namespace Trefoil.Wire.LineProtocol;

/// <summary>
/// Finds the end of a point that cannot be parsed, so that none of its lines is taken for another point.
/// </summary>
internal static class RefusedPoint
{
    /// <summary>Up to the first line break that is neither behind a backslash nor in a string field.</summary>
    public static int LengthOf(ReadOnlySpan<byte> text)
    {
        var isInFields = false;
        for (var at = 0; at < text.Length; at++)
        {
            switch (text[at..])
            {
                case [(byte)'\n', ..]:
                    return at;
                case [(byte)'\\', (byte)'\r', (byte)'\n', ..]:
                    at += 2;
                    break;
                case [(byte)'\\', ..]:
                    at++;
                    break;
                case [(byte)' ', ..]:
                    isInFields = true;
                    break;
                case [(byte)'=', (byte)'"', .. var rest] when isInFields:
                    at += ClosingQuoteIn(rest) is >= 0 and var quote ? quote + 2 : 0;
                    break;
            }
        }

        return text.Length;
    }

    private static int ClosingQuoteIn(ReadOnlySpan<byte> text)
    {
        for (var at = 0; at < text.Length; at += text[at] == '\\' ? 2 : 1)
        {
            if (text[at] == '"')
            {
                return at;
            }
        }

        return -1;
    }
}
