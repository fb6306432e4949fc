using System.Runtime.InteropServices;
using Trefoil.KeyValue.Engine.Memory;

namespace Trefoil.KeyValue.Engine.Store;

/// <summary>A binary min-heap of (time, key hash), 12 bytes per expiry.</summary>
/// <remarks>Redis samples random keys and so retains up to a quarter of the expired ones; a heap finds exactly the due
/// keys and never visits the rest. An item stays when its key is removed or gets another expiry, so the caller checks
/// each dequeued item against the key. Items hold hashes, not entries, because string entries are replaced
/// often.</remarks>
internal sealed class ExpiryQueue
{
    /// <summary>Below this many items, removing stale ones is not worthwhile.</summary>
    public const int SmallestRebuild = 64;

    /// <summary>Bytes per heap item.</summary>
    public const int PlaceSize = sizeof(long) + sizeof(uint);

    /// <summary>Managed bytes of this object.</summary>
    public const int ObjectSize = 32;

    private NativeArray<Place> _places;

    public int Count { get; private set; }

    /// <summary>The earliest time; <see cref="long.MaxValue"/> if empty.</summary>
    public long NextMs => Count == 0 ? long.MaxValue : _places[0].AtMs;

    /// <summary>Bytes of this object and its items, including spare capacity.</summary>
    public long Bytes => ObjectSize + _places.Bytes;

    /// <summary>The hash of an item (0..<see cref="Count"/> − 1). The order is arbitrary.</summary>
    public uint HashAt(int place) => _places[place].Hash;

    public void Enqueue(long atMs, uint hash)
    {
        if (Count == _places.Length)
        {
            _places.Resize(Count + Math.Max(4, Count >> 2));
        }

        var places = _places.Span;
        var place = Count++;
        while (place > 0 && places[(place - 1) >> 1].AtMs > atMs)
        {
            places[place] = places[(place - 1) >> 1];
            place = (place - 1) >> 1;
        }

        places[place] = new Place(atMs, hash);
    }

    /// <summary>Removes the earliest item and returns its hash.</summary>
    public uint Dequeue()
    {
        var places = _places.Span;
        var (hash, last) = (places[0].Hash, places[--Count]);
        var place = 0;
        for (var child = 1; child < Count; child = (2 * place) + 1)
        {
            if (child + 1 < Count && places[child + 1].AtMs < places[child].AtMs)
            {
                child++;
            }

            if (places[child].AtMs >= last.AtMs)
            {
                break;
            }

            places[place] = places[child];
            place = child;
        }

        places[place] = last;
        return hash;
    }

    public void Free() => _places.Free();

    public void Defragment() => _places.Defragment();

    [StructLayout(LayoutKind.Sequential, Pack = 4)]
    private readonly record struct Place(long AtMs, uint Hash);
}
