namespace Trefoil.KeyValue.Handlers.Data;

/// <summary>The bit range that BITCOUNT and BITPOS examine. <c>End</c> is exclusive.</summary>
internal readonly record struct BitRange(long First, long End)
{
    public bool IsEmpty => First >= End;

    /// <summary>Converts inclusive byte or bit positions. Negative ones count from the end of <paramref name="length"/>
    /// bytes. As in Redis, a position before the start is clamped to the start, even the last position.</summary>
    public static BitRange Of(long first, long last, int length, bool inBits)
    {
        var all = inBits ? length * 8L : length;
        first = Math.Max(first < 0 ? first + all : first, 0);
        last = Math.Min(Math.Max(last < 0 ? last + all : last, 0), all - 1);
        if (first > last)
        {
            return default;
        }

        return inBits ? new BitRange(first, last + 1) : new BitRange(first * 8, (last + 1) * 8);
    }
}
