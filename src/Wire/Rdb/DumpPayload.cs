using System.Buffers.Binary;

namespace Trefoil.Wire.Rdb;

/// <summary>What DUMP answers and RESTORE takes: type byte and value, then the RDB version (2 bytes) and the CRC64 of all before it (8), little-endian.</summary>
internal static class DumpPayload
{
    /// <summary>Bytes behind the value.</summary>
    public const int FooterBytes = 10;

    /// <summary>Completes what the writer holds (type and value, nothing else) to a payload.</summary>
    /// <remarks>It gets the lowest version that has its type.</remarks>
    public static void Seal(RdbWriter writer)
    {
        var isValue = writer.Length > 0 && writer.Written[0] != RdbOpcode.Function;
        writer.UInt16((ushort)(isValue ? RdbVersion.OfType(writer.Written[0]) : RdbVersion.Plain));
        writer.UInt64(Crc64.Of(writer.Written));
    }

    /// <summary>The type and value of a payload; false if it is too short, of a later version, or damaged: Redis gives all three one error.</summary>
    public static bool TryOpen(ReadOnlySpan<byte> payload, out ReadOnlySpan<byte> value)
    {
        value = default;
        return payload.Length >= FooterBytes
            && RdbVersion.IsKnown(VersionOf(payload))
            && TryOpenAnyVersion(payload, out value);
    }

    /// <summary>The type and value of a payload; false if it is too short or damaged.</summary>
    internal static bool TryOpenAnyVersion(ReadOnlySpan<byte> payload, out ReadOnlySpan<byte> value)
    {
        value = default;
        if (payload.Length < FooterBytes
            || BinaryPrimitives.ReadUInt64LittleEndian(payload[^8..]) != Crc64.Of(payload[..^8]))
        {
            return false;
        }

        value = payload[..^FooterBytes];
        return true;
    }

    /// <summary>The dialect of a payload that opened.</summary>
    internal static RdbDialect DialectOf(ReadOnlySpan<byte> payload) => RdbVersion.DialectOf(VersionOf(payload));

    /// <summary>Fills in the last <see cref="FooterBytes"/> of a payload whose value is of another server's version.</summary>
    internal static void Seal(Span<byte> payload, int version)
    {
        BinaryPrimitives.WriteUInt16LittleEndian(payload[^FooterBytes..], (ushort)version);
        BinaryPrimitives.WriteUInt64LittleEndian(payload[^8..], Crc64.Of(payload[..^8]));
    }

    internal static int VersionOf(ReadOnlySpan<byte> payload) =>
        BinaryPrimitives.ReadUInt16LittleEndian(payload[^FooterBytes..]);
}
