using Trefoil.KeyValue.Engine.Memory;

namespace Trefoil.KeyValue.Engine.Values;

/// <summary>A ring buffer of a long list's chunks. Adding or removing at either end moves no chunks.</summary>
internal struct ListChunks
{
    private NativeArray<PackedStrings> _ring;
    private int _first;

    public int Count { get; private set; }

    /// <summary>The number of elements in all chunks, maintained by the list.</summary>
    public int Elements { get; set; }

    /// <summary>The size of the chunks, maintained by the list.</summary>
    public long ChunkBytes { get; set; }

    /// <summary>Bytes of the ring and the chunks.</summary>
    public readonly long Bytes => _ring.Bytes + ChunkBytes;

    /// <summary>The chunk at a position; valid until the next insertion or removal.</summary>
    public readonly ref PackedStrings this[int position] => ref _ring[Wrap(_first + position)];

    /// <summary>Frees the ring, not the chunks.</summary>
    public void Free() => _ring.Free();

    public void Defragment() => _ring.Defragment();

    /// <summary>Inserts a chunk at a position (0..<see cref="Count"/>) by shifting the shorter side.</summary>
    public void Insert(int position, PackedStrings chunk)
    {
        if (Count == _ring.Length)
        {
            Resize(Count * 2);
        }

        Count++;
        if (position < Count / 2)
        {
            _first = Wrap(_first + _ring.Length - 1);
            for (var i = 0; i < position; i++)
            {
                this[i] = this[i + 1];
            }
        }
        else
        {
            for (var i = Count - 1; i > position; i--)
            {
                this[i] = this[i - 1];
            }
        }

        this[position] = chunk;
    }

    public void RemoveAt(int position)
    {
        if (position < Count / 2)
        {
            for (var i = position; i > 0; i--)
            {
                this[i] = this[i - 1];
            }

            _first = Wrap(_first + 1);
        }
        else
        {
            for (var i = position; i < Count - 1; i++)
            {
                this[i] = this[i + 1];
            }
        }

        Count--;
        if (Count < _ring.Length / 4)
        {
            Resize(_ring.Length / 2);
        }
    }

    private readonly int Wrap(int index) => index < _ring.Length ? index : index - _ring.Length;

    private void Resize(int capacity)
    {
        NativeArray<PackedStrings> ring = default;
        ring.Resize(Math.Max(capacity, 4));
        for (var i = 0; i < Count; i++)
        {
            ring[i] = this[i];
        }

        _ring.Free();
        _ring = ring;
        _first = 0;
    }
}
