using System.Runtime.CompilerServices;
using Trefoil.Primitives;
using Trefoil.TimeSeries.Blocks;

namespace Trefoil.TimeSeries.Store;

/// <summary>The sum of the hashes of values, modulo 2^64: in whatever order they are added, and wherever they are stored.</summary>
internal struct DigestSum
{
    public ulong Digest { get; private set; }

    /// <summary>How many values.</summary>
    public long Count { get; private set; }

    /// <summary>The highest of their versions.</summary>
    public ulong Highest { get; private set; }

    /// <summary>All that was added has been subtracted again.</summary>
    public readonly bool IsZero => Count == 0 && Digest == 0;

    /// <summary>Adding it subtracts these values, but does not lower <see cref="Highest"/>.</summary>
    public readonly DigestSum Negated => this with { Digest = 0 - Digest, Count = -Count };

    /// <summary>That of several together.</summary>
    public static DigestSum Of(IEnumerable<DigestSum> parts)
    {
        var sum = new DigestSum();
        foreach (var part in parts)
        {
            sum.Add(part);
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

    public void Add(DigestSum other)
    {
        Digest += other.Digest;
        Count += other.Count;
        Highest = Math.Max(Highest, other.Highest);
    }

    /// <summary>Adds one value. <paramref name="hash"/> is its <see cref="PointHash.OfColumn"/>.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public void Add(ulong hash, RowColumn column, int row, long timeNs, ulong version)
    {
        var value = column.Texts is { } texts ? Hash64.Of(texts[(int)column.Values[row]]) : column.Values[row];
        Add(hash, timeNs, value, version);
    }

    /// <inheritdoc cref="PointHash.OfValue"/>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public void Add(ulong column, long timeNs, ulong value, ulong version)
    {
        Digest += PointHash.OfValue(column, timeNs, value, version);
        Highest = Math.Max(Highest, version);
        Count++;
    }

    /// <summary>Adds the values from a row on that have its version, up to a time. Returns how many.</summary>
    /// <remarks>The column must have a version and a value in each of the rows, and no texts.</remarks>
    public int AddRun(ulong hash, RowColumn column, ReadOnlySpan<long> times, int start, long lastNs)
    {
        var values = column.Values[..times.Length];
        var versions = column.Versions[..times.Length];
        var (row, version, digest) = (start, versions[start], 0ul);
        for (; row < times.Length && times[row] <= lastNs && versions[row] == version; row++)
        {
            digest += PointHash.OfValue(hash, times[row], values[row], version);
        }

        Add(new() { Digest = digest, Count = row - start, Highest = version });
        return row - start;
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
                    Add(hash, column, row, times[row], version);
                }
            }
        }
    }
}
