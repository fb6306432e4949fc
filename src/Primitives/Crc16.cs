namespace Trefoil.Primitives;

/// <summary>CRC16/XMODEM (polynomial 0x1021, initial 0, not reflected): the checksum Redis Cluster hashes keys with.</summary>
internal static class Crc16
{
    private const int Slices = 8;

    /// <summary>At 256 n + b: the checksum of the byte b followed by n zero bytes.</summary>
    private static readonly ushort[] Table = BuildTable();

    /// <summary>The checksum of <paramref name="bytes"/>; "123456789" gives 0x31C3.</summary>
    public static ushort Of(ReadOnlySpan<byte> bytes)
    {
        var table = Table;
        uint crc = 0;

        // Slicing by eight: of eight lookups only two wait for the bytes before them.
        for (; bytes.Length >= Slices; bytes = bytes[Slices..])
        {
            crc = (uint)(table[0x500 + bytes[2]] ^ table[0x400 + bytes[3]] ^ table[0x300 + bytes[4]]
                ^ table[0x200 + bytes[5]] ^ table[0x100 + bytes[6]] ^ table[bytes[7]]
                ^ table[0x700 + (byte)(bytes[0] ^ (crc >> 8))] ^ table[0x600 + (byte)(bytes[1] ^ crc)]);
        }

        foreach (var b in bytes)
        {
            crc = ((crc << 8) ^ table[((crc >> 8) ^ b) & 0xFF]) & 0xFFFF;
        }

        return (ushort)crc;
    }

    private static ushort[] BuildTable()
    {
        var table = new ushort[Slices * 256];
        for (var i = 0; i < 256; i++)
        {
            var crc = i << 8;
            for (var bit = 0; bit < 8; bit++)
            {
                crc = (crc & 0x8000) != 0 ? (crc << 1) ^ 0x1021 : crc << 1;
            }

            table[i] = (ushort)crc;
        }

        for (var i = 256; i < table.Length; i++)
        {
            table[i] = (ushort)((table[i - 256] << 8) ^ table[table[i - 256] >> 8]);
        }

        return table;
    }
}
