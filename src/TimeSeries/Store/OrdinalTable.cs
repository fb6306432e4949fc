using System.Diagnostics.CodeAnalysis;

namespace Trefoil.TimeSeries.Store;

/// <summary>A hash table of places in a <see cref="PagedList{T}"/>. The caller compares what is there.</summary>
/// <remarks>
/// It uses linear probing, in parts that grow separately, so no insertion moves more than a small share of it. An entry
/// is 32 bits of the hash and the ordinal plus one. One thread adds. Any thread may search, unless entries are removed.
/// </remarks>
/// <param name="partBits">It has 2 to this power of parts, at most 64.</param>
internal sealed class OrdinalTable(int partBits = 6)
{
    private static readonly long[] Empty = [0];

    private readonly long[][] _parts = [.. Enumerable.Repeat(Empty, 1 << partBits)];
    private readonly int[] _counts = new int[1 << partBits];

    /// <summary>The ordinals that were added with this hash, and rarely others.</summary>
    public Matches Find(ulong hash)
    {
        var (part, bits) = Split(hash);
        return new(Volatile.Read(ref _parts[part]), bits);
    }

    public void Add(ulong hash, int ordinal)
    {
        var (part, bits) = Split(hash);
        if (4L * ++_counts[part] > 3L * _parts[part].Length)
        {
            Volatile.Write(ref _parts[part], Doubled(_parts[part]));
        }

        Place(_parts[part], EntryOf(bits, ordinal));
    }

    /// <summary>Removes an entry that exists.</summary>
    public void Remove(ulong hash, int ordinal)
    {
        var (part, bits) = Split(hash);
        var entries = _parts[part];
        var mask = entries.Length - 1;
        var at = bits & mask;
        while (entries[at] != EntryOf(bits, ordinal))
        {
            at = (at + 1) & mask;
        }

        // A search ends at a gap, so an entry behind it moves up unless that is before its own start.
        for (var next = (at + 1) & mask; entries[next] != 0; next = (next + 1) & mask)
        {
            var distance = (next - BitsOf(entries[next])) & mask;
            if (distance >= ((next - at) & mask))
            {
                (entries[at], at) = (entries[next], next);
            }
        }

        entries[at] = 0;
        _counts[part]--;
    }

    /// <summary>The hash is mixed first, because the series of some shards have some of its bits in common.</summary>
    private (int Part, int Bits) Split(ulong hash)
    {
        var mixed = hash * 0x9E3779B97F4A7C15;
        return ((int)(mixed >> 58) & (_parts.Length - 1), (int)(mixed >> 26));
    }

    private static long EntryOf(int bits, int ordinal) => ((long)bits << 32) | (uint)(ordinal + 1);

    private static int BitsOf(long entry) => (int)(entry >> 32);

    private static long[] Doubled(long[] entries)
    {
        var larger = new long[Math.Max(4, 2 * entries.Length)];
        foreach (var entry in entries)
        {
            if (entry != 0)
            {
                Place(larger, entry);
            }
        }

        return larger;
    }

    private static void Place(long[] entries, long entry)
    {
        var mask = entries.Length - 1;
        var at = BitsOf(entry) & mask;
        while (entries[at] != 0)
        {
            at = (at + 1) & mask;
        }

        Volatile.Write(ref entries[at], entry);
    }

    [SuppressMessage("Performance", "CA1815", Justification = "nobody compares enumerators")]
    internal struct Matches(long[] entries, int bits)
    {
        private int _probes;

        public int Current { get; private set; }

        public readonly Matches GetEnumerator() => this;

        /// <summary>Puts another ordinal in the place of the current one.</summary>
        public readonly void Replace(int ordinal) =>
            Volatile.Write(ref entries[(bits + _probes - 1) & (entries.Length - 1)], EntryOf(bits, ordinal));

        public bool MoveNext()
        {
            while (Volatile.Read(ref entries[(bits + _probes++) & (entries.Length - 1)]) is not 0 and var entry)
            {
                if (BitsOf(entry) == bits)
                {
                    Current = (int)entry - 1;
                    return true;
                }
            }

            return false;
        }
    }
}
