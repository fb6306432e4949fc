namespace Trefoil.KeyValue.Commands;

/// <summary>Bytewise glob matching like Redis' <c>stringmatchlen</c>: <c>* ? [a-z] [^a] \x</c>.</summary>
/// <remarks>Users also depend on its handling of malformed patterns: an unclosed class ends with the pattern, and a
/// range may be reversed and compares signed bytes. <see cref="At"/> emulates Redis' read of the zero byte after the
/// pattern.</remarks>
internal static class GlobPattern
{
    /// <summary>Matching costs up to the longest part for each byte of a text.</summary>
    public const int MaxPartBytes = 1024;

    /// <summary>Whether a class is too long, or a run of stars together with all that follows up to the next.</summary>
    public static bool HasLongPart(ReadOnlySpan<byte> pattern)
    {
        var (stars, isInStars) = (-1, false);
        for (var at = 0; at < pattern.Length && pattern.Length > MaxPartBytes; at++)
        {
            var isStar = pattern[at] == '*';
            (stars, isInStars) = (isStar && !isInStars ? at : stars, isStar);
            var start = stars < 0 ? at : stars;
            MatchesOne(pattern, ref at, 0);
            if (at - start >= MaxPartBytes)
            {
                return true;
            }
        }

        return false;
    }

    /// <summary>True if the whole of <paramref name="text"/> matches.</summary>
    /// <remarks>Only the last star backtracks, because if it finds no match, no earlier one can. Many stars therefore
    /// cost neither exponential time (CVE-2022-36021) nor stack.</remarks>
    public static bool IsMatch(ReadOnlySpan<byte> pattern, ReadOnlySpan<byte> text)
    {
        var (at, afterStar) = (0, -1);
        var retry = text;
        while (at < pattern.Length || !text.IsEmpty)
        {
            if (!text.IsEmpty && At(pattern, at) == '*')
            {
                afterStar = ++at;
                retry = text;
                if (at == pattern.Length)
                {
                    return true;
                }
            }
            else if (at < pattern.Length && !text.IsEmpty && MatchesOne(pattern, ref at, text[0]))
            {
                text = text[1..];
                at++;
                while (text.IsEmpty && At(pattern, at) == '*')
                {
                    at++;
                }
            }
            else if (afterStar >= 0 && retry.Length > 1)
            {
                text = retry = retry[1..];
                at = afterStar;
            }
            else
            {
                return false;
            }
        }

        return true;
    }

    /// <summary>Matches a byte against the item at <paramref name="at"/>, advancing to the item's last byte.</summary>
    private static bool MatchesOne(ReadOnlySpan<byte> pattern, ref int at, byte symbol)
    {
        if (pattern[at] is (byte)'?' or (byte)'[')
        {
            return pattern[at] == '?' || MatchesClass(pattern, ref at, symbol);
        }

        at += pattern[at] == '\\' && at + 1 < pattern.Length ? 1 : 0;
        return pattern[at] == symbol;
    }

    /// <summary>Matches a byte against the class at <paramref name="at"/>, advancing to its last byte.</summary>
    private static bool MatchesClass(ReadOnlySpan<byte> pattern, ref int at, byte symbol)
    {
        at++;
        var negated = At(pattern, at) == '^';
        at += negated ? 1 : 0;
        var match = false;
        while (true)
        {
            var left = pattern.Length - at;
            if (left >= 2 && pattern[at] == '\\')
            {
                at++;
                match |= pattern[at] == symbol;
            }
            else if (At(pattern, at) == ']')
            {
                break;
            }
            else if (left <= 0)
            {
                at--;
                break;
            }
            else if (left >= 3 && pattern[at + 1] == '-')
            {
                match |= IsBetween((sbyte)symbol, (sbyte)pattern[at], (sbyte)pattern[at + 2]);
                at += 2;
            }
            else
            {
                match |= pattern[at] == symbol;
            }

            at++;
        }

        return match != negated;
    }

    private static bool IsBetween(sbyte symbol, sbyte first, sbyte second) =>
        symbol >= Math.Min(first, second) && symbol <= Math.Max(first, second);

    private static byte At(ReadOnlySpan<byte> pattern, int at) => at < pattern.Length ? pattern[at] : (byte)0;
}
