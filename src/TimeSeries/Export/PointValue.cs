using Trefoil.TimeSeries.Model;

namespace Trefoil.TimeSeries.Export;

/// <summary>One field of one point. <paramref name="Text"/> is set for strings, whose bits are 0.</summary>
internal record struct PointValue(long TimeNs, Field Field, ulong Bits, byte[]? Text, ulong Version)
{
    /// <summary>By time, field name and type; 0 if one value replaces the other.</summary>
    public static int Compare(in PointValue left, in PointValue right) =>
        left.TimeNs != right.TimeNs ? left.TimeNs.CompareTo(right.TimeNs) : Compare(left.Field, right.Field);

    public static int Compare(Field left, Field right) =>
        string.CompareOrdinal(left.Name, right.Name) is not 0 and var order ? order : (int)left.Type - (int)right.Type;

    /// <summary>Last writer wins, as in a store: the higher version, then the greater value.</summary>
    public readonly bool Replaces(in PointValue other) =>
        Version != other.Version ? Version > other.Version
        : Text is null ? Bits > other.Bits
        : Text.AsSpan().SequenceCompareTo(other.Text) > 0;
}
