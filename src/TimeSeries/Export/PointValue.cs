using Trefoil.TimeSeries.Blocks;
using Trefoil.TimeSeries.Model;
using Trefoil.TimeSeries.Store;

namespace Trefoil.TimeSeries.Export;

/// <summary>One field of one point. <paramref name="Text"/> is set for strings, whose bits are 0.</summary>
internal record struct PointValue(long TimeNs, Field Field, ulong Bits, byte[]? Text, ulong Version)
{
    /// <summary>By time, field name and type; 0 if one value replaces the other.</summary>
    public static int Compare(in PointValue left, in PointValue right) =>
        left.TimeNs != right.TimeNs ? left.TimeNs.CompareTo(right.TimeNs) : Compare(left.Field, right.Field);

    public static int Compare(Field left, Field right) =>
        string.CompareOrdinal(left.Name, right.Name) is not 0 and var order ? order : (int)left.Type - (int)right.Type;

    /// <summary>Appends what some columns have in some rows, row by row.</summary>
    public static void AddRows(List<PointValue> values, RowSlice slice, ReadOnlySpan<RowColumn> columns)
    {
        for (var row = slice.Start; row < slice.End; row++)
        {
            foreach (var column in columns)
            {
                if (column.Has(row))
                {
                    var (timeNs, bits) = (slice.Rows.Times[row], column.Values[row]);
                    var text = column.Texts is { } texts ? texts[(int)bits].ToArray() : null;
                    values.Add(new(timeNs, column.Field, text is null ? bits : 0, text, column.VersionAt(row)));
                }
            }
        }
    }

    /// <summary>Last writer wins, as in a store: the higher version, then the greater value.</summary>
    public readonly bool Replaces(in PointValue other) =>
        Version != other.Version ? Version > other.Version
        : Text is null ? Bits > other.Bits
        : Text.AsSpan().SequenceCompareTo(other.Text) > 0;
}
