namespace Trefoil.TimeSeries.Store;

/// <summary>Packs series keys into shared arrays: one each would cost 28 bytes more. For the writer only.</summary>
/// <remarks>The chunks are small, since one series keeps its whole chunk alive.</remarks>
internal sealed class KeyChunks
{
    private const int ChunkBytes = 1024;
    private byte[] _chunk = [];
    private int _used;

    public ArraySegment<byte> Add(ReadOnlySpan<byte> key)
    {
        if (key.Length > _chunk.Length - _used)
        {
            (_chunk, _used) = (new byte[Math.Max(1, ChunkBytes / key.Length) * key.Length], 0);
        }

        key.CopyTo(_chunk.AsSpan(_used));
        _used += key.Length;
        return new(_chunk, _used - key.Length, key.Length);
    }
}
