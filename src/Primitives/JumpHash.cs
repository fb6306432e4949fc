namespace Trefoil.Primitives;

/// <summary>Jump consistent hash (Lamping, Veach, 2014): a bucket for a number, so that one more bucket moves only what goes into it.</summary>
internal static class JumpHash
{
    /// <summary>The bucket (0..<paramref name="buckets"/> − 1) of <paramref name="key"/>. O(log buckets).</summary>
    /// <exception cref="ArgumentOutOfRangeException">There is no bucket.</exception>
    public static int Of(ulong key, int buckets)
    {
        ArgumentOutOfRangeException.ThrowIfNegativeOrZero(buckets);
        long bucket = -1;
        for (long next = 0; next < buckets;)
        {
            bucket = next;
            key = unchecked((key * 2862933555777941757UL) + 1);
            next = (long)((bucket + 1) * ((double)(1L << 31) / ((key >> 33) + 1)));
        }

        return (int)bucket;
    }
}
