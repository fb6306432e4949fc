using Trefoil.Primitives;

namespace Trefoil.TimeSeries.Store;

/// <summary>The sum of the hashes of values, modulo 2^64: in whatever order they are added, and wherever they are stored.</summary>
internal struct DigestSum
{
    public ulong Digest { get; private set; }

    /// <summary>How many values.</summary>
    public long Count { get; private set; }

    /// <summary>The highest of their versions.</summary>
    public ulong Highest { get; private set; }

    /// <summary>That of several together.</summary>
    public static DigestSum Of(IEnumerable<DigestSum> parts)
    {
        var sum = new DigestSum();
        foreach (var part in parts)
        {
            sum.Digest += part.Digest;
            sum.Count += part.Count;
            sum.Highest = Math.Max(sum.Highest, part.Highest);
        }

        return sum;
    }

    public static DigestSum Read(ref ByteReader reader) =>
        new() { Count = (long)reader.Varint(), Digest = reader.UInt64(), Highest = reader.UInt64() };

    public readonly void Write(ByteWriter writer)
    {
        writer.Varint((ulong)Count);
        writer.UInt64(Digest);
        writer.UInt64(Highest);
    }

    /// <summary>Adds the values of some rows.</summary>
    /// <param name="series">Of <see cref="PointHash.OfSeries"/>.</param>
    /// <param name="slice">The rows.</param>
    /// <param name="through">Values with a higher version are left out.</param>
    public void Add(long series, RowSlice slice, ulong through)
    {
        var times = slice.Rows.Times;
        foreach (var column in slice.Rows.Columns)
        {
            if (column.Field.IsReplaced)
            {
                continue;
            }

            var hash = PointHash.OfColumn(series, column.Field);
            for (var row = slice.Start; row < slice.End; row++)
            {
                if (column.Has(row) && column.VersionAt(row) is var version && version <= through)
                {
                    var value = column.Texts is { } texts ? Hash64.Of(texts[(int)column.Values[row]]) : column.Values[row];
                    Digest += PointHash.OfValue(hash, times[row], value, version);
                    Highest = Math.Max(Highest, version);
                    Count++;
                }
            }
        }
    }
}
