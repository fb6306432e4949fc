namespace Trefoil.KeyValue.Handlers.HyperLogLog;

/// <summary>One sparse code: <c>Length</c> registers of the same value, encoded in <c>Bytes</c> bytes.</summary>
/// <remarks><c>00llllll</c> is up to 64 zeros, <c>01llllll llllllll</c> up to 16 384 zeros, and <c>1vvvvvll</c> up to
/// four registers with a value up to 32. Lengths and values are stored minus one.</remarks>
internal readonly record struct SparseRun(int Value, int Length, int Bytes)
{
    public const int MaxValue = 32;
    public const int MaxValueLength = 4;

    private const int MaxShortLength = 64;

    /// <summary>Reads the code at a position; false at the end, or if the code is cut off.</summary>
    public static bool TryRead(ReadOnlySpan<byte> body, int at, out SparseRun run)
    {
        run = at >= body.Length ? default : body[at] switch
        {
            >= 0x80 and var code => new(((code >> 2) & 0x1f) + 1, (code & 3) + 1, 1),
            < 0x40 and var code => new(0, code + 1, 1),
            var code => at + 1 < body.Length ? new(0, (((code & 0x3f) << 8) | body[at + 1]) + 1, 2) : default,
        };
        return run.Bytes > 0;
    }

    /// <summary>Writes the shortest code, nothing for an empty run; returns the number of bytes.</summary>
    public static int Write(Span<byte> into, int value, int length)
    {
        if (length == 0)
        {
            return 0;
        }

        if (value > 0 || length <= MaxShortLength)
        {
            into[0] = (byte)(value > 0 ? 0x80 | ((value - 1) << 2) | (length - 1) : length - 1);
            return 1;
        }

        (into[0], into[1]) = ((byte)(0x40 | ((length - 1) >> 8)), (byte)(length - 1));
        return 2;
    }

    /// <summary>Merges a body into the registers by maximum; false unless its runs cover them exactly.</summary>
    public static bool TryMergeInto(ReadOnlySpan<byte> body, Span<byte> registers)
    {
        var (at, index) = (0, 0);
        for (; TryRead(body, at, out var run) && index + run.Length <= Registers.Count;
            at += run.Bytes, index += run.Length)
        {
            for (var i = index; run.Value > 0 && i < index + run.Length; i++)
            {
                registers[i] = (byte)Math.Max(registers[i], run.Value);
            }
        }

        return at == body.Length && index == Registers.Count;
    }
}
