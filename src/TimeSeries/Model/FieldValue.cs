using System.Globalization;

namespace Trefoil.TimeSeries.Model;

/// <summary>One value of a field that is not a text, with its type.</summary>
/// <param name="Type">What the bits are.</param>
/// <param name="Bits">A float's bits, an integer, an unsigned integer, or 0 and 1.</param>
internal readonly record struct FieldValue(FieldType Type, ulong Bits)
{
    /// <summary>The value of a float.</summary>
    public double Float => BitConverter.UInt64BitsToDouble(Bits);

    /// <summary>The value of a signed integer.</summary>
    public long Integer => (long)Bits;

    /// <summary>The value of an unsigned integer.</summary>
    public ulong Unsigned => Bits;

    /// <summary>The value of a boolean.</summary>
    public bool Boolean => Bits != 0;

    /// <inheritdoc/>
    public override string ToString() => Type switch
    {
        FieldType.Float => Float.ToString("R", CultureInfo.InvariantCulture),
        FieldType.Integer => Integer.ToString(CultureInfo.InvariantCulture),
        FieldType.Unsigned => Unsigned.ToString(CultureInfo.InvariantCulture),
        _ => Boolean ? "true" : "false",
    };
}
