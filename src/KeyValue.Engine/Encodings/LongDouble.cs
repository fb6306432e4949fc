using System.Globalization;
using System.Numerics;
using System.Text;

namespace Trefoil.KeyValue.Engine.Encodings;

/// <summary>An 80-bit extended double in software, the type that Redis' INCRBYFLOAT uses on x86.</summary>
/// <remarks>The value is ± mantissa · 2^exponent with a 64-bit mantissa, rounded half to even. A C# double has 53 bits,
/// so 0.1 + 0.2 is 0.30000000000000004 there and 0.3 in Redis. With exact integers each step (parse, add, format) is
/// one division, and these commands can afford a microsecond each. NaN is rejected on parsing, so it cannot
/// occur.</remarks>
internal readonly struct LongDouble
{
    private const int MantissaBits = 64;
    private const int SmallestExponent = -16445;
    private const int LargestExponent = 16383 - 63;

    /// <summary>Digits after the point that Redis writes (<c>%.17Lf</c>, trailing zeros cut off).</summary>
    private const int FractionDigits = 17;

    private static readonly BigInteger FractionUnit = BigInteger.Pow(10, FractionDigits);

    /// <summary>Signed mantissa; with <see cref="_exponent"/> the exact value.</summary>
    private readonly BigInteger _mantissa;
    private readonly int _exponent;

    private LongDouble(BigInteger mantissa, int exponent, bool isFinite)
    {
        _mantissa = mantissa;
        _exponent = exponent;
        IsFinite = isFinite;
    }

    public static LongDouble Zero { get; } = new(0, 0, true);

    public static LongDouble Infinity { get; } = new(0, 0, false);

    public bool IsFinite { get; }

    public bool IsZero => IsFinite && _mantissa.IsZero;

    public static LongDouble operator +(LongDouble left, LongDouble right)
    {
        if (!left.IsFinite || !right.IsFinite)
        {
            return Infinity;
        }

        var exponent = Math.Min(left._exponent, right._exponent);
        return Round((left._mantissa << (left._exponent - exponent)) + (right._mantissa << (right._exponent - exponent)), 1, exponent);
    }

    /// <summary>Parses the whole text as C's strtold does: decimal, hexadecimal or infinity. False for anything else,
    /// for overflow, and for underflow to zero.</summary>
    public static bool TryParse(ReadOnlySpan<byte> text, out LongDouble value) => LongDoubleReader.TryRead(text, out value);

    /// <summary>The nearest value to numerator / denominator · 2^exponent.</summary>
    public static LongDouble Round(BigInteger numerator, BigInteger denominator, int exponent)
    {
        if (numerator.IsZero)
        {
            return Zero;
        }

        // Scale so that the quotient has one or two bits more than the mantissa, divide once, round off the excess.
        var magnitude = BigInteger.Abs(numerator);
        var shift = (int)(MantissaBits + 1 - magnitude.GetBitLength() + denominator.GetBitLength());
        exponent -= shift;
        var quotient = shift >= 0
            ? BigInteger.DivRem(magnitude << shift, denominator, out var rest)
            : BigInteger.DivRem(magnitude, denominator << -shift, out rest);
        var extra = (int)Math.Max(quotient.GetBitLength() - MantissaBits, SmallestExponent - exponent);
        var mantissa = RoundOff(quotient, extra, !rest.IsZero);
        exponent += extra;
        if (mantissa.GetBitLength() > MantissaBits)
        {
            mantissa >>= 1;
            exponent++;
        }

        return exponent > LargestExponent && !mantissa.IsZero
            ? Infinity
            : new LongDouble(numerator.Sign < 0 ? -mantissa : mantissa, exponent, true);
    }

    /// <summary>The value times the factor, rounded up; null if that does not fit a 64-bit integer.</summary>
    public long? CeilingOfProduct(int factor)
    {
        if (!IsFinite)
        {
            return null;
        }

        var product = _mantissa * factor;
        if (_exponent >= 0)
        {
            product = _exponent > 64 && !product.IsZero ? BigInteger.One << 64 : product << Math.Min(_exponent, 64);
        }
        else
        {
            product = -(-product >> -_exponent);
        }

        return product >= long.MinValue && product <= long.MaxValue ? (long)product : null;
    }

    /// <summary>Formats a finite value as Redis does: fixed point, up to 17 decimals, no trailing zeros.</summary>
    public byte[] ToText()
    {
        var magnitude = BigInteger.Abs(_mantissa) * FractionUnit;
        var scaled = _exponent >= 0 ? magnitude << _exponent : RoundOff(magnitude, -_exponent, false);
        var whole = BigInteger.DivRem(scaled, FractionUnit, out var fraction);
        var text = whole.ToString(CultureInfo.InvariantCulture);
        if (!fraction.IsZero)
        {
            text += "." + fraction.ToString("D17", CultureInfo.InvariantCulture).TrimEnd('0');
        }

        return Encoding.ASCII.GetBytes(_mantissa.Sign < 0 && !scaled.IsZero ? "-" + text : text);
    }

    /// <summary>Drops the low bits, rounding half to even. <c>sticky</c> means a nonzero remainder below.</summary>
    private static BigInteger RoundOff(BigInteger value, int bits, bool sticky)
    {
        if (bits <= 0)
        {
            return value;
        }

        var kept = value >> bits;
        var dropped = value - (kept << bits);
        var half = BigInteger.One << (bits - 1);
        var up = dropped > half || (dropped == half && (sticky || !kept.IsEven));
        return up ? kept + 1 : kept;
    }
}
