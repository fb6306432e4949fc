using Trefoil.KeyValue.Effects;
using Trefoil.Primitives;

namespace Trefoil.KeyValue.Store;

/// <summary>A number per slot, with sums of 128 slots each: counting is two additions, drawing a slot by its weight reads 256 numbers, not 16384.</summary>
/// <remarks>A slot's number is changed under the slot's lock; the sums are shared and changed atomically. Readers take no lock.</remarks>
internal sealed class SlotCounts
{
    private const int BlockBits = 7;
    private const int BlockSlots = 1 << BlockBits;
    private readonly int[] _slots = new int[Tables.Count];
    private readonly int[] _blocks = new int[(Tables.Count + BlockSlots - 1) >> BlockBits];

    public int this[int slot] => Volatile.Read(ref _slots[slot]);

    /// <summary>The sum over all slots.</summary>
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

    /// <summary>How many slots from this one on are known, by their block's sum, to have zero; 0 if that is not known.</summary>
    public int ZerosFrom(int slot) => Volatile.Read(ref _blocks[slot >> BlockBits]) == 0
        ? Math.Min(BlockSlots - (slot & (BlockSlots - 1)), Tables.Count - slot)
        : 0;

    /// <summary>The sum over the tables that are no hash slots. They are the last block.</summary>
    public long OtherDatabases => Volatile.Read(ref _blocks[^1]);

    public void Add(int slot, int delta)
    {
        _slots[slot] += delta;
        Interlocked.Add(ref _blocks[slot >> BlockBits], delta);
    }

    /// <summary>A slot with a chance in proportion to its number; -1 if all are zero.</summary>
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

        // Numbers fell while they were read: any slot that has something.
        return last >= 0 ? last : Array.FindIndex(_slots, 0, end, count => count > 0);
    }

    /// <summary>As <see cref="Draw"/> among the slots that are not hidden; looks at every number.</summary>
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
