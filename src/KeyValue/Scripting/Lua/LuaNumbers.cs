using System.Buffers.Text;
using System.Globalization;
using System.Text;

namespace Trefoil.KeyValue.Scripting.Lua;

/// <summary>Numbers to and from text, as C's <c>printf</c> and <c>strtod</c> convert them for Lua 5.1.</summary>
internal static class LuaNumbers
{
    /// <summary>Enough for <see cref="Format"/> with up to 17 digits.</summary>
    public const int MaxLength = 32;

    private static ReadOnlySpan<byte> Spaces => " \t\n\v\f\r"u8;

    /// <summary>Writes <c>%.14g</c>, or another precision, and returns the length.</summary>
    public static int Format(double value, Span<byte> text, int precision = 14)
    {
        var whole = (long)value;
        if (whole == value && precision >= 14 && Math.Abs(value) < 1e14 && (whole != 0 || !double.IsNegative(value)))
        {
            _ = Utf8Formatter.TryFormat(whole, text, out var digits);
            return digits;
        }

        if (!double.IsFinite(value))
        {
            var name = double.IsNaN(value) ? "-nan"u8 : "-inf"u8;
            name = double.IsNegative(value) ? name : name[1..];
            name.CopyTo(text);
            return name.Length;
        }

        // .NET's "g" chooses between the two notations by the same rule as C.
        ReadOnlySpan<char> format = ['g', (char)('0' + (precision / 10)), (char)('0' + (precision % 10))];
        _ = value.TryFormat(text, out var length, format, CultureInfo.InvariantCulture);
        return length;
    }

    /// <summary>
    /// As C casts to a 64-bit integer on x64: fractions are cut, and what does not fit is the minimum.
    /// </summary>
    public static long ToInteger(double value) =>
        Math.Abs(value) < 9223372036854775808.0 ? (long)value : long.MinValue;

    /// <summary>As C casts to an unsigned 64-bit integer on x64.</summary>
    public static ulong ToUnsigned(double value) =>
        value >= 18446744073709551616.0 ? 0 : value >= 0 ? (ulong)value : (ulong)ToInteger(value);

    public static bool TryParse(ReadOnlySpan<byte> text, out double value)
    {
        long whole = 0;
        var digits = 0;
        for (; digits < text.Length && digits < 18 && char.IsAsciiDigit((char)text[digits]); digits++)
        {
            whole = (whole * 10) + (text[digits] - '0');
        }

        value = whole;
        if (digits == text.Length)
        {
            return digits > 0;
        }

        text = BeforeZero(text).Trim(Spaces);
        return text.Length > 0 && ParsePrefix(text, out value) == text.Length;
    }

    /// <summary>As <c>strtoul</c>: a negative number wraps around, and one that is too large is the maximum.</summary>
    public static bool TryParseUnsigned(ReadOnlySpan<byte> text, int radix, out ulong value)
    {
        text = BeforeZero(text).Trim(Spaces);
        var isNegative = text is [(byte)'-', ..];
        text = text is [(byte)'-' or (byte)'+', ..] ? text[1..] : text;
        text = radix == 16 && StartsWith(text, "0x"u8) ? text[2..] : text;
        UInt128 total = value = 0;
        foreach (var symbol in text)
        {
            if (Digit(symbol) >= radix)
            {
                return false;
            }

            total = total > ulong.MaxValue ? total : (total * (uint)radix) + (uint)Digit(symbol);
        }

        value = total > ulong.MaxValue ? ulong.MaxValue : isNegative ? 0 - (ulong)total : (ulong)total;
        return !text.IsEmpty;
    }

    /// <summary>What C sees of a string.</summary>
    public static ReadOnlySpan<byte> BeforeZero(ReadOnlySpan<byte> text) =>
        text.IndexOf((byte)0) is >= 0 and var zero ? text[..zero] : text;

    /// <summary>Reads the longest number at the start of the text, and returns its length, or 0.</summary>
    public static int ParsePrefix(ReadOnlySpan<byte> text, out double value)
    {
        var sign = text is [(byte)'-' or (byte)'+', ..] ? 1 : 0;
        var rest = text[sign..];
        int length;
        if (rest is [(byte)'0', (byte)'x' or (byte)'X', ..] && ParseHex(rest[2..], out value) is > 0 and var hex)
        {
            length = hex + 2;
        }
        else if (rest.Length > 0 && (char.IsAsciiDigit((char)rest[0]) || rest[0] == '.'))
        {
            length = Utf8Parser.TryParse(rest, out value, out var used) ? used : 0;
        }
        else
        {
            value = StartsWith(rest, "nan"u8) ? Math.Abs(double.NaN) : double.PositiveInfinity;
            length = StartsWith(rest, "infinity"u8) ? 8 : StartsWith(rest, "inf"u8) || double.IsNaN(value) ? 3 : 0;
        }

        value = sign == 1 && text[0] == '-' ? -value : value;
        return length == 0 ? 0 : sign + length;
    }

    /// <summary>The value of a digit in bases up to 36, and 36 for other bytes.</summary>
    private static int Digit(byte symbol) =>
        char.IsAsciiDigit((char)symbol) ? symbol - '0' : char.IsAsciiLetter((char)symbol) ? (symbol | 32) - 'a' + 10 : 36;

    private static bool StartsWith(ReadOnlySpan<byte> text, ReadOnlySpan<byte> word) =>
        text.Length >= word.Length && Ascii.EqualsIgnoreCase(text[..word.Length], word);

    private static int ParseHex(ReadOnlySpan<byte> text, out double value)
    {
        ulong mantissa = 0;
        long exponent = 0;
        var (at, digits, hasPoint) = (0, 0, false);
        for (; at < text.Length && (Digit(text[at]) < 16 || (text[at] == '.' && !hasPoint)); at++)
        {
            if (text[at] == '.')
            {
                hasPoint = true;
                continue;
            }

            var fits = mantissa >> 60 == 0;
            var digit = (uint)Digit(text[at]);
            mantissa = fits ? (mantissa << 4) | digit : mantissa | Math.Min(digit, 1);
            exponent += (fits ? 0 : 4) - (hasPoint ? 4 : 0);
            digits++;
        }

        if (at < text.Length && (text[at] | 32) == 'p' && Utf8Parser.TryParse(text[(at + 1)..], out int power, out var used))
        {
            exponent += power;
            at += used + 1;
        }

        value = Math.ScaleB(mantissa, (int)Math.Clamp(exponent, -5000, 5000));
        return digits == 0 ? 0 : at;
    }
}
