using System.Buffers;
using System.Globalization;

namespace Trefoil.Wire.LineProtocol;

/// <summary>Numbers as line protocol spells them. Most have few digits, and come from one multiplication or division.</summary>
internal static class Number
{
    private const string NotANumber = "invalid number: digits with one point and an exponent at most, 'i' or 'u' at the end of a whole number";
    private static readonly SearchValues<byte> InFloats = SearchValues.Create("0123456789.eE+-"u8);
    private const int DigitsInUInt64 = 19;
    private const ulong ExactInDouble = 1ul << 53;

    /// <summary>Powers of ten that a double holds exactly.</summary>
    private static ReadOnlySpan<double> Tens =>
        [1, 1e1, 1e2, 1e3, 1e4, 1e5, 1e6, 1e7, 1e8, 1e9, 1e10, 1e11, 1e12, 1e13, 1e14, 1e15, 1e16, 1e17, 1e18, 1e19, 1e20, 1e21, 1e22];

    /// <summary>Reads the number that a text begins with; what is wrong with it, or null.</summary>
    public static string? Read(ReadOnlySpan<byte> text, out int length, out ValueKind kind, out ulong bits)
    {
        var isNegative = text[0] == '-';
        var start = isNegative ? 1 : 0;
        var at = start;
        var digits = 0ul;
        for (; at < text.Length && (uint)(text[at] - '0') <= 9; at++)
        {
            digits = (digits * 10) + (uint)(text[at] - '0');
        }

        var count = at - start;
        var decimals = 0;
        if (at < text.Length && text[at] == '.')
        {
            for (at++; at < text.Length && (uint)(text[at] - '0') <= 9; at++, decimals++)
            {
                digits = (digits * 10) + (uint)(text[at] - '0');
            }

            count += decimals;
        }

        // Two numbers that a double holds exactly, one operation: the result is the nearest double (Clinger, 1990).
        if (count is > 0 and <= DigitsInUInt64 && digits <= ExactInDouble && (at == text.Length || text[at] is (byte)',' or (byte)' ' or (byte)'\n'))
        {
            var value = (long)digits / Tens[decimals]; // only a signed number converts in one instruction
            (length, kind, bits) = (at, ValueKind.Float, BitConverter.DoubleToUInt64Bits(isNegative ? -value : value));
            return null;
        }

        if (count is > 0 and < DigitsInUInt64 && at - start == count && at < text.Length && text[at] == 'i' && IsEnd(text, at + 1))
        {
            (length, kind, bits) = (at + 1, ValueKind.Integer, (ulong)(isNegative ? -(long)digits : (long)digits));
            return null;
        }

        return ReadRare(text, out length, out kind, out bits);
    }

    /// <summary>A whole number with a sign at most; false if there is none or it does not fit.</summary>
    public static bool TryReadInteger(ReadOnlySpan<byte> written, out long value) =>
        long.TryParse(written, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out value);

    private static bool IsEnd(ReadOnlySpan<byte> text, int at) => at == text.Length || text[at] is (byte)',' or (byte)' ' or (byte)'\r' or (byte)'\n';

    private static string? ReadRare(ReadOnlySpan<byte> text, out int length, out ValueKind kind, out ulong bits)
    {
        length = text.IndexOfAny(", \r\n"u8);
        length = length < 0 ? text.Length : length;
        var written = text[..length];
        var whole = written[..^1];
        (kind, bits) = (ValueKind.Float, 0);
        if (written.Contains((byte)0))
        {
            return NotANumber; // TryParse would ignore NUL bytes after the digits
        }

        switch (written[^1])
        {
            case (byte)'i':
                kind = ValueKind.Integer;
                var isInteger = TryReadInteger(whole, out var integer);
                bits = (ulong)integer;
                return isInteger ? null : IsWhole(whole) ? "this integer does not fit into 64 bits" : NotANumber;
            case (byte)'u':
                kind = ValueKind.Unsigned;
                return ulong.TryParse(whole, NumberStyles.None, CultureInfo.InvariantCulture, out bits) ? null
                    : IsWhole(whole) && whole[0] != '-' ? "this unsigned integer does not fit into 64 bits" : NotANumber;
            default:
                if (written.IndexOfAnyExcept(InFloats) >= 0
                    || !double.TryParse(written, NumberStyles.AllowLeadingSign | NumberStyles.AllowDecimalPoint | NumberStyles.AllowExponent, CultureInfo.InvariantCulture, out var value))
                {
                    return NotANumber;
                }

                bits = BitConverter.DoubleToUInt64Bits(value);
                return double.IsFinite(value) ? null : "this number does not fit into 64-bit floating point";
        }
    }

    private static bool IsWhole(ReadOnlySpan<byte> written)
    {
        var digits = written.StartsWith("-"u8) ? written[1..] : written;
        return !digits.IsEmpty && digits.IndexOfAnyExceptInRange((byte)'0', (byte)'9') < 0;
    }
}
