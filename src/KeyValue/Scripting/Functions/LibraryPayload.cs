using System.Buffers.Binary;
using Trefoil.Wire.Rdb;
using Trefoil.Wire.Resp;

namespace Trefoil.KeyValue.Scripting.Functions;

/// <summary>What FUNCTION DUMP answers: the RDB opcode and source of each library, sealed like a key's DUMP.</summary>
internal static class LibraryPayload
{
    /// <summary>The opcode of Redis 7.0's release candidates.</summary>
    private const byte PreReleaseFunction = 246;

    public static void Write(IEnumerable<Library> libraries, RespWriter reply)
    {
        using var writer = new RdbWriter();
        foreach (var library in libraries)
        {
            writer.Byte(RdbOpcode.Function);
            writer.String(library.Code);
        }

        DumpPayload.Seal(writer);
        reply.Bulk(writer.Written);
    }

    /// <summary>Null, or the error without its code. Any RDB version is accepted, since all store libraries alike.</summary>
    public static string? Read(ReadOnlySpan<byte> payload, List<byte[]> sources)
    {
        if (payload.Length < DumpPayload.FooterBytes
            || BinaryPrimitives.ReadUInt64LittleEndian(payload[^sizeof(ulong)..]) != Crc64.Of(payload[..^sizeof(ulong)]))
        {
            return "DUMP payload version or checksum are wrong";
        }

        var reader = new RdbReader(payload[..^DumpPayload.FooterBytes]);
        while (reader.Remaining > 0 && reader.TryByte(out var opcode))
        {
            if (opcode != RdbOpcode.Function)
            {
                return opcode == PreReleaseFunction ? "Pre-GA function format not supported" : "given type is not a function";
            }

            if (!reader.TryString(out var source))
            {
                return "Failed loading library payload";
            }

            sources.Add(source.ToArray());
        }

        return null;
    }
}
