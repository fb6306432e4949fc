using System.Globalization;
using System.Text;

namespace Trefoil.KeyValue.Engine.Encodings;

/// <summary>Reads doubles as Valkey does: decimal or infinity, with an optional sign and no spaces.</summary>
internal static class DoubleText
{
    /// <summary>A whole argument: no NaN, and neither overflow nor underflow to zero.</summary>
    public static bool TryParse(ReadOnlySpan<byte> text, out double value)
    {
        // Most scores are integers, and a double holds those of up to 15 digits exactly.
        if (text.Length is > 0 and <= 15 && !text.ContainsAnyExceptInRange((byte)'0', (byte)'9'))
        {
            var integer = 0L;
            foreach (var digit in text)
            {
                integer = (integer * 10) + (digit - '0');
            }

            value = integer;
            return true;
        }

        value = 0;
        return !text.IsEmpty && Prefix(text, out value, out var outOfRange) == text.Length && !outOfRange;
    }

    /// <summary>Parses a score range bound: empty is 0, overflow is infinity, and a zero byte ends it.</summary>
    public static bool TryParseBound(ReadOnlySpan<byte> text, out double value)
    {
        var end = text.IndexOf((byte)0);
        text = end < 0 ? text : text[..end];
        return Prefix(text, out value, out _) == text.Length;
    }

    /// <summary>Parses a SORT weight: as a range bound, but rejects empty text, overflow and underflow.</summary>
    public static bool TryParseWeight(ReadOnlySpan<byte> text, out double value)
    {
        var end = text.IndexOf((byte)0);
        return TryParse(end < 0 ? text : text[..end], out value);
    }

    /// <summary>Parses the longest numeric prefix. Returns its end, or 0 if there is none.</summary>
    private static int Prefix(ReadOnlySpan<byte> text, out double value, out bool outOfRange)
    {
        (value, outOfRange) = (double.PositiveInfinity, false);
        var at = text is [(byte)'-' or (byte)'+', ..] ? 1 : 0;
        var rest = text[at..];
        var length = StartsWith(rest, "infinity"u8) ? 8
            : StartsWith(rest, "inf"u8) ? 3
            : Decimal(rest, out value, out outOfRange);
        value = text is [(byte)'-', ..] ? -value : value;
        return length == 0 ? 0 : at + length;
    }

    private static int Decimal(ReadOnlySpan<byte> text, out double value, out bool outOfRange)
    {
        (value, outOfRange) = (0, false);
        var end = Digits(text, out var digits, out var significant);
        if (digits == 0)
        {
            return 0;
        }

        end = Exponent(text, end);
        value = double.Parse(text[..end], NumberStyles.AllowDecimalPoint | NumberStyles.AllowExponent, CultureInfo.InvariantCulture);
        outOfRange = double.IsInfinity(value) || (value == 0 && significant);
        return end;
    }

    /// <summary>Skips digits with at most one point. Reports their count and whether any is nonzero.</summary>
    private static int Digits(ReadOnlySpan<byte> text, out int digits, out bool significant)
    {
        (digits, significant, var at) = (0, false, 0);
        for (var point = false; at < text.Length; at++)
        {
            if (text[at] == '.' && !point)
            {
                point = true;
            }
            else if (char.IsAsciiDigit((char)text[at]))
            {
                digits++;
                significant |= text[at] != '0';
            }
            else
            {
                break;
            }
        }

        return at;
    }

    /// <summary>Skips an exponent if a complete one is present.</summary>
    private static int Exponent(ReadOnlySpan<byte> text, int at)
    {
        if (at >= text.Length || (text[at] | 0x20) != 'e')
        {
            return at;
        }

        var first = at + 1;
        first += first < text.Length && text[first] is (byte)'-' or (byte)'+' ? 1 : 0;
        var end = first;
        while (end < text.Length && char.IsAsciiDigit((char)text[end]))
        {
            end++;
        }

        return end == first ? at : end;
    }

    private static bool StartsWith(ReadOnlySpan<byte> text, ReadOnlySpan<byte> word) =>
        text.Length >= word.Length && Ascii.EqualsIgnoreCase(text[..word.Length], word);
}
