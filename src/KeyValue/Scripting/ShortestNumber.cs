using System.Globalization;

namespace Trefoil.KeyValue.Scripting;

/// <summary>A Lua number as a command's argument or a double reply: the shortest text that reads back, in Valkey's notation.</summary>
internal static class ShortestNumber
{
    public const int MaxBytes = 32;

    /// <summary>Returns the number of bytes written.</summary>
    public static int Format(double value, Span<byte> into)
    {
        int length;
        if (Math.Abs(value) <= long.MaxValue / 2 && (long)value == value)
        {
            ((long)value).TryFormat(into, out length, default, CultureInfo.InvariantCulture);
            return length;
        }

        if (!double.IsFinite(value))
        {
            return Put(into, 0, double.IsNaN(value) ? "nan"u8 : value > 0 ? "inf"u8 : "-inf"u8);
        }

        Span<byte> text = stackalloc byte[MaxBytes];
        Math.Abs(value).TryFormat(text, out length, default, CultureInfo.InvariantCulture);
        var digits = Digits(text[..length], out var whole);
        var (at, exponent) = (value < 0 ? Put(into, 0, "-"u8) : 0, Math.Abs(whole - 1));
        if (whole >= digits.Length && exponent < digits.Length + 7)
        {
            return Zeros(into, Put(into, at, digits), whole - digits.Length);
        }

        if (whole < digits.Length && (digits.Length - whole < 7 || exponent < 4))
        {
            return whole > 0
                ? Put(into, Put(into, Put(into, at, digits[..whole]), "."u8), digits[whole..])
                : Put(into, Zeros(into, Put(into, at, "0."u8), -whole), digits);
        }

        at = Put(into, at, digits[..1]);
        at = digits.Length > 1 ? Put(into, Put(into, at, "."u8), digits[1..]) : at;
        at = Put(into, at, whole > 0 ? "e+"u8 : "e-"u8);
        exponent.TryFormat(into[at..], out length, default, CultureInfo.InvariantCulture);
        return at + length;
    }

    /// <summary>The significant digits of .NET's text, and how many places stand before the decimal point.</summary>
    private static ReadOnlySpan<byte> Digits(Span<byte> text, out int whole)
    {
        var mark = text.IndexOf((byte)'E');
        var exponent = mark < 0 ? 0 : int.Parse(text[(mark + 1)..], CultureInfo.InvariantCulture);
        text = mark < 0 ? text : text[..mark];
        var point = text.IndexOf((byte)'.');
        if (point >= 0)
        {
            text[(point + 1)..].CopyTo(text[point..]);
            text = text[..^1];
        }

        var digits = text.TrimStart((byte)'0');
        whole = (point < 0 ? text.Length : point) + exponent - (text.Length - digits.Length);
        return digits.TrimEnd((byte)'0');
    }

    private static int Put(Span<byte> into, int at, ReadOnlySpan<byte> text)
    {
        text.CopyTo(into[at..]);
        return at + text.Length;
    }

    private static int Zeros(Span<byte> into, int at, int count)
    {
        into.Slice(at, count).Fill((byte)'0');
        return at + count;
    }
}
