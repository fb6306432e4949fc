using Trefoil.KeyValue.Engine.Memory;

namespace Trefoil.KeyValue.Engine.Values;

/// <summary>The fields of one hash that have an expiry, earliest first. A mutable struct, embedded in its
/// owner.</summary>
/// <remarks>It points to the entries of the hash's index, which store the times. The tree keeps subtree counts, so
/// expired fields can be counted without visiting them.</remarks>
internal struct FieldExpiries()
{
    private ScoreTree _order = new();

    public int Count { get; private set; }

    public readonly long Bytes => _order.Bytes;

    public readonly Entry At(int rank) => _order.Leaf(rank, out var position).Value.Items[position].Entry;

    public readonly int CountExpired(long nowMs) => _order.RankOf(ScoreBound.Above(nowMs));

    public void Add(Entry field)
    {
        _order.Insert(field.ExpireAtMs, field);
        Count++;
    }

    public void Remove(Entry field)
    {
        // Expiry always removes the first field, and a search among equal times would read many fields.
        _order.RemoveAt(At(0).Is(field) ? 0 : RankOf(field));
        Count--;
    }

    /// <summary>Defragments a field that is listed here, and returns its new address.</summary>
    public readonly Entry Defragment(Entry field)
    {
        ref var leaf = ref _order.Leaf(RankOf(field), out var position).Value;
        leaf.Defragment();
        return leaf.Items[position].Entry = field.Defragment();
    }

    /// <summary>Frees the tree, not the fields.</summary>
    public void Free() => _order.Free();

    private readonly int RankOf(Entry field) => _order.RankOf(ScoreBound.At(field.ExpireAtMs, field.Key));
}
