namespace Trefoil.KeyValue.Handlers.HyperLogLog;

/// <summary>Registers of six bits each, lowest bit first: four in three bytes.</summary>
internal static class DenseForm
{
    public const int Bytes = Registers.Count / 4 * 3;

    public static int Get(ReadOnlySpan<byte> body, int index) =>
        (Group(body, index / 4 * 3) >> (index % 4 * 6)) & Registers.MaxValue;

    public static void Set(Span<byte> body, int index, int value)
    {
        var (at, shift) = (index / 4 * 3, index % 4 * 6);
        var group = (Group(body, at) & ~(Registers.MaxValue << shift)) | (value << shift);
        (body[at], body[at + 1], body[at + 2]) = ((byte)group, (byte)(group >> 8), (byte)(group >> 16));
    }

    /// <summary>Raises each of <paramref name="registers"/> to its value here.</summary>
    public static void MergeInto(ReadOnlySpan<byte> body, Span<byte> registers)
    {
        for (var (at, index) = (0, 0); at < Bytes; at += 3)
        {
            var group = Group(body, at);
            for (var end = index + 4; index < end; index++, group >>= 6)
            {
                registers[index] = (byte)Math.Max(registers[index], group & Registers.MaxValue);
            }
        }
    }

    private static int Group(ReadOnlySpan<byte> body, int at) => body[at] | (body[at + 1] << 8) | (body[at + 2] << 16);
}
