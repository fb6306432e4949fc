using System.Runtime.InteropServices;
using Trefoil.KeyValue.Memory;

namespace Trefoil.KeyValue.Store;

/// <summary>A binary heap of (time, hash of the key): 12 bytes per expiry, the earliest on top.</summary>
/// <remarks>
/// Redis samples random keys and so keeps up to a quarter of what is expired; a heap finds exactly what is due and never looks at the
/// rest. Places are not removed when a key goes or gets another expiry: whoever dequeues one checks it against the key. It holds hashes
/// and not entries, because strings are replaced by new entries all the time.
/// </remarks>
internal sealed class ExpiryQueue
{
    /// <summary>Below this many places it is not worth looking for stale ones.</summary>
    public const int SmallestRebuild = 64;

    /// <summary>Bytes of a place.</summary>
    public const int PlaceSize = sizeof(long) + sizeof(uint);

    /// <summary>Managed bytes of this object.</summary>
    public const int ObjectSize = 32;

    private NativeArray<Place> _places;

    public int Count { get; private set; }

    /// <summary>The earliest time; <see cref="long.MaxValue"/> if empty.</summary>
    public long NextMs => Count == 0 ? long.MaxValue : _places[0].AtMs;

    /// <summary>Bytes of this object and its places, unused ones included.</summary>
    public long Bytes => ObjectSize + _places.Bytes;

    /// <summary>The hash at a place (0..<see cref="Count"/> − 1), in no order that means anything.</summary>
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

    /// <summary>Removes the earliest place and returns its hash.</summary>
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
