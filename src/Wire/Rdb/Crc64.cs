using System.Buffers.Binary;
using System.Runtime.InteropServices;
using System.Runtime.Intrinsics;
using System.Runtime.Intrinsics.X86;

namespace Trefoil.Wire.Rdb;

/// <summary>CRC-64 with Jones' polynomial 0xad93d23594c935a9, reflected, initial 0: the checksum of RDB files and DUMP payloads.</summary>
/// <remarks>Eight tables take eight bytes at a step ("slicing-by-8", Kounavis and Berry 2008). Where the processor
/// multiplies without carries, long inputs are first folded to 64 bytes (Gopal et al., Intel 2009).</remarks>
internal static class Crc64
{
    private const ulong ReflectedPolynomial = 0x95ac9329ac4bc9b5;
    private const int FoldBytes = 64;
    private static readonly ulong[] Tables = BuildTables();

    /// <summary>They move a lane's two halves 512 bits on. A reflected product is shifted by one, hence the odd powers.</summary>
    private static readonly Vector128<ulong> Folding = Vector128.Create(PowerOfX(512 + 63), PowerOfX(512 - 1));

    /// <summary>The checksum of <paramref name="bytes"/>; "123456789" gives 0xe9c6d914c4b8d9ca.</summary>
    public static ulong Of(ReadOnlySpan<byte> bytes) => Append(0, bytes);

    /// <summary>The checksum of what gave <paramref name="crc"/> followed by <paramref name="bytes"/>.</summary>
    public static ulong Append(ulong crc, ReadOnlySpan<byte> bytes)
    {
        if (Pclmulqdq.IsSupported && bytes.Length >= 4 * FoldBytes)
        {
            var whole = bytes.Length - (bytes.Length % FoldBytes);
            crc = Fold(crc, MemoryMarshal.Cast<byte, Vector128<ulong>>(bytes[..whole]));
            bytes = bytes[whole..];
        }

        ReadOnlySpan<ulong> t = Tables.AsSpan(0, 8 * 256);
        while (bytes.Length >= 8)
        {
            var x = crc ^ BinaryPrimitives.ReadUInt64LittleEndian(bytes);
            crc = t[(7 * 256) + (int)(x & 0xFF)] ^ t[(6 * 256) + (int)((x >> 8) & 0xFF)]
                ^ t[(5 * 256) + (int)((x >> 16) & 0xFF)] ^ t[(4 * 256) + (int)((x >> 24) & 0xFF)]
                ^ t[(3 * 256) + (int)((x >> 32) & 0xFF)] ^ t[(2 * 256) + (int)((x >> 40) & 0xFF)]
                ^ t[256 + (int)((x >> 48) & 0xFF)] ^ t[(int)(x >> 56)];
            bytes = bytes[8..];
        }

        foreach (var b in bytes)
        {
            crc = t[(int)((crc ^ b) & 0xFF)] ^ (crc >> 8);
        }

        return crc;
    }

    private static ulong Fold(ulong crc, ReadOnlySpan<Vector128<ulong>> blocks)
    {
        var (a, b, c, d) = (blocks[0] ^ Vector128.CreateScalar(crc), blocks[1], blocks[2], blocks[3]);
        var folding = Folding;
        for (var at = 4; at + 3 < blocks.Length; at += 4)
        {
            a = Moved(a, folding) ^ blocks[at];
            b = Moved(b, folding) ^ blocks[at + 1];
            c = Moved(c, folding) ^ blocks[at + 2];
            d = Moved(d, folding) ^ blocks[at + 3];
        }

        return Append(0, MemoryMarshal.AsBytes<Vector128<ulong>>([a, b, c, d]));

        static Vector128<ulong> Moved(Vector128<ulong> lane, Vector128<ulong> by) =>
            Pclmulqdq.CarrylessMultiply(lane, by, 0x00) ^ Pclmulqdq.CarrylessMultiply(lane, by, 0x11);
    }

    /// <summary>Modulo the polynomial, reflected.</summary>
    private static ulong PowerOfX(int exponent)
    {
        var power = 1UL << 63;
        for (; exponent > 0; exponent--)
        {
            power = (power & 1) != 0 ? (power >> 1) ^ ReflectedPolynomial : power >> 1;
        }

        return power;
    }

    private static ulong[] BuildTables()
    {
        var tables = new ulong[8 * 256];
        for (var i = 0; i < 256; i++)
        {
            var crc = (ulong)i;
            for (var bit = 0; bit < 8; bit++)
            {
                crc = (crc & 1) != 0 ? (crc >> 1) ^ ReflectedPolynomial : crc >> 1;
            }

            tables[i] = crc;
        }

        for (var i = 256; i < tables.Length; i++)
        {
            var shorter = tables[i - 256];
            tables[i] = tables[(int)(shorter & 0xFF)] ^ (shorter >> 8);
        }

        return tables;
    }
}
