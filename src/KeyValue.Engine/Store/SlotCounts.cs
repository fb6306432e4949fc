using Trefoil.KeyValue.Engine.Effects;
using Trefoil.Primitives;

namespace Trefoil.KeyValue.Engine.Store;

/// <summary>A count per slot, plus a sum per block of 128 slots. An update is two additions, and a weighted draw reads
/// 256 numbers instead of 16384.</summary>
/// <remarks>A slot's count changes under its lock; the shared sums change atomically. Readers take no lock.</remarks>
internal sealed class SlotCounts
{
    private const int BlockBits = 7;
    private const int BlockSlots = 1 << BlockBits;
    private readonly int[] _slots = new int[Tables.Count];
    private readonly int[] _blocks = new int[(Tables.Count + BlockSlots - 1) >> BlockBits];

    public int this[int slot] => Volatile.Read(ref _slots[slot]);

    public long Total
    {
        get
        {
            var sum = 0L;
            foreach (var block in _blocks)
            {
                sum += block;
            }

            return sum;
        }
    }

    /// <summary>How many slots from this one are known to be zero from their block's sum; 0 if unknown.</summary>
    public int ZerosFrom(int slot) => Volatile.Read(ref _blocks[slot >> BlockBits]) == 0
        ? Math.Min(BlockSlots - (slot & (BlockSlots - 1)), Tables.Count - slot)
        : 0;

    /// <summary>The sum over the tables that are not hash slots. They form the last block.</summary>
    public long OtherDatabases => Volatile.Read(ref _blocks[^1]);

    public void Add(int slot, int delta)
    {
        _slots[slot] += delta;
        Interlocked.Add(ref _blocks[slot >> BlockBits], delta);
    }

    /// <summary>A random slot, weighted by its count; -1 if all counts are zero.</summary>
    /// <remarks><paramref name="end"/> is the number of all tables, or of the hash slots.</remarks>
    public int Draw(Prng random, int end = Tables.Count)
    {
        var total = Total - (end < Tables.Count ? OtherDatabases : 0);
        if (total <= 0)
        {
            return -1;
        }

        var left = (long)(random.Fraction() * total);
        var last = -1;
        for (var block = 0; block < _blocks.Length; block++)
        {
            if (left >= _blocks[block])
            {
                left -= _blocks[block];
                continue;
            }

            for (var slot = block << BlockBits; slot < Math.Min((block + 1) << BlockBits, end); slot++)
            {
                last = _slots[slot] > 0 ? slot : last;
                left -= _slots[slot];
                if (left < 0)
                {
                    return slot;
                }
            }
        }

        // Counts dropped while they were read, so fall back to any non-empty slot.
        return last >= 0 ? last : Array.FindIndex(_slots, 0, end, count => count > 0);
    }

    /// <summary>Like <see cref="Draw"/>, but excludes hidden slots. Scans every count.</summary>
    public int DrawBut(HiddenSlots hidden, Prng random, int end = Tables.Count)
    {
        var total = 0L;
        for (var slot = 0; slot < end; slot++)
        {
            total += hidden.Contains(slot) ? 0 : this[slot];
        }

        var (left, last) = ((long)(random.Fraction() * total), -1);
        for (var slot = 0; slot < end && left >= 0; slot++)
        {
            if (this[slot] > 0 && !hidden.Contains(slot))
            {
                last = slot;
                left -= this[slot];
            }
        }

        return last;
    }
}
