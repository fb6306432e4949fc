using Trefoil.TimeSeries.Model;

namespace Trefoil.TimeSeries.Store;

/// <summary>Packs series keys into shared arrays. One thread adds, any thread reads.</summary>
internal sealed class KeyChunks
{
    private const int ChunkBytes = SeriesKey.MaxBytes;

    private readonly PagedList<byte[]> _chunks = new(pageBits: 7);
    private byte[] _last = [];
    private int _used;

    public ReadOnlySpan<byte> this[KeyPlace place] => _chunks[place.Chunk].AsSpan(place.Start, place.Length);

    public KeyPlace Add(ReadOnlySpan<byte> key)
    {
        if (key.Length > _last.Length - _used)
        {
            // Keys of equal length fill a chunk, however long they are.
            _last = GC.AllocateArray<byte>(ChunkBytes / key.Length * key.Length, pinned: _chunks.Count > 0);
            _used = 0;
            _chunks.Add(_last);
        }

        key.CopyTo(_last.AsSpan(_used));
        _used += key.Length;
        return new(_chunks.Count - 1, (ushort)(_used - key.Length), (ushort)key.Length);
    }
}

/// <summary>Where a key, or a part of it, is in the <see cref="KeyChunks"/>.</summary>
internal readonly record struct KeyPlace(int Chunk, ushort Start, ushort Length)
{
    public KeyPlace Slice(int start, int length) => new(Chunk, (ushort)(Start + start), (ushort)length);
}
