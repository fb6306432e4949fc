using System.Buffers;
using Trefoil.Primitives;
using Trefoil.Storage.Files;

namespace Trefoil.KeyValue.Engine.Persistence;

/// <summary>The part of a streamed snapshot that has been written and not acknowledged yet. Thread-safe.</summary>
internal sealed class SnapshotBuffer : IDiskFile
{
    private const int ChunkBytes = 256 << 10;

    private readonly Lock _lock = new();
    private readonly List<byte[]> _chunks = [];
    private long _start; // of the first chunk
    private long _length;

    public long Length => Volatile.Read(ref _length);

    /// <summary>Appends; the offset is the length.</summary>
    public void Write(long offset, ReadOnlySpan<byte> source)
    {
        while (!source.IsEmpty)
        {
            lock (_lock)
            {
                var at = (int)(_length % ChunkBytes);
                if (at == 0)
                {
                    _chunks.Add(ArrayPool<byte>.Shared.Rent(ChunkBytes));
                }

                var count = Math.Min(source.Length, ChunkBytes - at);
                source[..count].CopyTo(_chunks[^1].AsSpan(at));
                source = source[count..];
                Volatile.Write(ref _length, _length + count);
            }
        }
    }

    /// <summary>Appends bytes from an offset on to <paramref name="target"/>, and returns their number.</summary>
    public int Read(long offset, int maxBytes, ByteWriter target)
    {
        lock (_lock)
        {
            var end = offset < _start ? offset : Math.Min(offset + maxBytes, _length);
            for (var at = offset; at < end;)
            {
                var (chunk, within) = Math.DivRem(at - _start, ChunkBytes);
                var count = (int)Math.Min(end - at, ChunkBytes - within);
                target.Raw(_chunks[(int)chunk].AsSpan((int)within, count));
                at += count;
            }

            return (int)Math.Max(0, end - offset);
        }
    }

    /// <summary>Frees what lies before an offset.</summary>
    public void Release(long offset)
    {
        lock (_lock)
        {
            for (; _chunks.Count > 0 && _start + ChunkBytes <= offset; _start += ChunkBytes)
            {
                ArrayPool<byte>.Shared.Return(_chunks[0]);
                _chunks.RemoveAt(0);
            }
        }
    }

    public int Read(long offset, Span<byte> destination) => throw new NotSupportedException("A stream is sent.");

    public void Truncate(long length) => throw new NotSupportedException("A stream only grows.");

    public void Sync()
    {
    }

    /// <summary>Frees everything. Nothing may be written afterwards.</summary>
    public void Dispose() => Release(long.MaxValue);
}
