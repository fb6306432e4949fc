using Trefoil.KeyValue.Engine.Effects;

namespace Trefoil.KeyValue.Engine.Store;

/// <summary>Maps database numbers to physical databases. SWAPDB changes only this mapping.</summary>
/// <param name="Bits">Four bits per database: its physical number XOR its own, so zero is the identity.</param>
internal readonly record struct DatabaseLayout(ulong Bits)
{
    /// <summary>Its key in the catalog, absent for the identity.</summary>
    public static ReadOnlySpan<byte> Key => "databases"u8;

    public bool IsIdentity => Bits == 0;

    public int Physical(int database) => (int)((Bits >> (4 * database)) & 15) ^ database;

    public int Logical(int physical)
    {
        var database = 0;
        while (Physical(database) != physical)
        {
            database++;
        }

        return database;
    }

    public DatabaseLayout Swapped(int first, int second)
    {
        var change = (ulong)(Physical(first) ^ Physical(second));
        return new(Bits ^ (change << (4 * first)) ^ (change << (4 * second)));
    }

    /// <summary>The stored form: the physical number of each database.</summary>
    public byte[] ToBytes() => [.. Enumerable.Range(0, Tables.Databases).Select(Physical).Select(number => (byte)number)];

    /// <summary>False unless the bytes name each physical database once.</summary>
    public static bool TryRead(ReadOnlySpan<byte> bytes, out DatabaseLayout layout)
    {
        var (bits, seen) = (0UL, 0);
        for (var i = 0; bytes.Length == Tables.Databases && i < bytes.Length && bytes[i] < Tables.Databases; i++)
        {
            bits |= (ulong)(bytes[i] ^ i) << (4 * i);
            seen |= 1 << bytes[i];
        }

        layout = seen == ushort.MaxValue ? new(bits) : default;
        return seen == ushort.MaxValue;
    }
}
