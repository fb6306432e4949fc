using Trefoil.KeyValue.Engine.Effects;
using Trefoil.Primitives;

namespace Trefoil.KeyValue.Engine.Store;

/// <summary>Keys that this node stores but does not own (<see cref="HiddenSlots"/>).</summary>
internal sealed partial class Keyspace
{
    /// <summary>Draws that may hit a hidden slot before falling back to a scan of all slots. With few hidden keys, the
    /// first draw usually succeeds.</summary>
    private const int QuickDraws = 8;

    private volatile HiddenSlots? _hidden;

    /// <summary>Null if no slot is hidden, which is the usual case.</summary>
    internal HiddenSlots? Hidden
    {
        get => _hidden;
        set => _hidden = value;
    }

    internal bool IsHidden(int slot) => _hidden is { } hidden && hidden.Contains(slot);

    private long Visible(SlotCounts counts)
    {
        var sum = counts.Total;
        foreach (var slot in _hidden?.Slots ?? [])
        {
            sum -= counts[slot];
        }

        return sum;
    }

    /// <summary>A random slot that is not hidden, weighted by its count; -1 if there is none.</summary>
    private int Draw(SlotCounts counts, Prng random, int end = Tables.Count)
    {
        if (_hidden is not { } hidden)
        {
            return counts.Draw(random, end);
        }

        for (var draws = 0; draws < QuickDraws; draws++)
        {
            var slot = counts.Draw(random, end);
            if (slot < 0 || !hidden.Contains(slot))
            {
                return slot;
            }
        }

        return counts.DrawBut(hidden, random, end);
    }
}
