using Trefoil.KeyValue.Engine.Effects;

namespace Trefoil.KeyValue.Engine.Store;

/// <summary>An immutable set of slots stored here but not owned: incoming copies and migration leftovers.</summary>
/// <remarks>Only the owner may serve their keys. Only the migration changes them: no expiry or eviction.</remarks>
internal sealed class HiddenSlots
{
    private readonly bool[] _isHidden = new bool[Tables.Count];
    private readonly List<int> _slots = [];

    public HiddenSlots(IEnumerable<int> slots)
    {
        foreach (var slot in slots)
        {
            if (!_isHidden[slot])
            {
                _isHidden[slot] = true;
                _slots.Add(slot);
            }
        }
    }

    /// <summary>In the order given, without duplicates.</summary>
    public IReadOnlyList<int> Slots => _slots;

    public bool Contains(int slot) => _isHidden[slot];
}
