using Trefoil.Primitives;

namespace Trefoil.Assertions.Store;

/// <summary>How much is stored; kept with the data, so that it need not be counted.</summary>
/// <param name="Claims">Assertions that have a body.</param>
/// <param name="Records">Records of all kinds.</param>
/// <param name="Redactions">Of these, redactions.</param>
internal sealed record StoreCounts(long Claims, long Records, long Redactions)
{
    /// <summary>Of the keys and values in the ordered store. Another number is another layout.</summary>
    internal const byte Format = 2;

    internal void Write(ByteWriter writer)
    {
        writer.Byte(Format);
        writer.UInt64((ulong)Claims);
        writer.UInt64((ulong)Records);
        writer.UInt64((ulong)Redactions);
    }

    /// <summary>Returns the format that the bytes are in, 0 if they are none; the counts only if it is <see cref="Format"/>.</summary>
    internal static byte Read(ReadOnlySpan<byte> bytes, out StoreCounts counts)
    {
        var reader = new ByteReader(bytes);
        var format = reader.Byte();
        counts = format == Format ? new StoreCounts((long)reader.UInt64(), (long)reader.UInt64(), (long)reader.UInt64()) : new StoreCounts(0, 0, 0);
        return format == Format && !reader.Ended ? (byte)0 : format;
    }
}
