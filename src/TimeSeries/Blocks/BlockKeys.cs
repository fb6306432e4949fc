using System.Buffers.Binary;

namespace Trefoil.TimeSeries.Blocks;

/// <summary>Where blocks are in the ordered store: table, series u32, column u16, time of the group's first row; big-endian, so that they are in the order of time.</summary>
/// <remarks>From feature level 5 they follow the prefix of a <see cref="Partition"/>, which no checksum covers.</remarks>
internal static class BlockKeys
{
    public const byte Table = (byte)'B';

    /// <summary>Beside it: the versions of a group's values, under the key of its times.</summary>
    public const byte VersionTable = (byte)'V';

    public const int Size = 1 + sizeof(uint) + sizeof(ushort) + sizeof(long);

    /// <summary>The column of the times; that of a field is its number and one.</summary>
    public const int Times = 0;

    private const ulong Sign = 1ul << 63; // times before 1970 come first

    /// <summary>Writes a key into <paramref name="key"/>, which has <see cref="Size"/> bytes.</summary>
    public static void Write(Span<byte> key, int series, int column, long timeNs)
    {
        key[0] = Table;
        BinaryPrimitives.WriteInt32BigEndian(key[1..], series);
        BinaryPrimitives.WriteUInt16BigEndian(key[5..], (ushort)column);
        BinaryPrimitives.WriteUInt64BigEndian(key[7..], (ulong)timeNs ^ Sign);
    }

    /// <summary>Writes the key of a group's versions.</summary>
    public static void WriteVersions(Span<byte> key, int series, long timeNs)
    {
        Write(key, series, Times, timeNs);
        key[0] = VersionTable;
    }

    public static int SeriesOf(ReadOnlySpan<byte> key) => BinaryPrimitives.ReadInt32BigEndian(key[1..]);

    public static long TimeOf(ReadOnlySpan<byte> key) => (long)(BinaryPrimitives.ReadUInt64BigEndian(key[7..]) ^ Sign);

    /// <summary>Whether a key has the table, series and column of another.</summary>
    public static bool IsOfColumn(ReadOnlySpan<byte> key, ReadOnlySpan<byte> other) =>
        key.Length == Size && key.StartsWith(other[..(Size - sizeof(long))]);
}
