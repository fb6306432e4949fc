namespace Trefoil.KeyValue.Relay;

/// <summary>The input that a relay has sent and that is not answered yet, up to a limit.</summary>
internal sealed class SentInput
{
    private readonly Queue<byte[]> _chunks = new();
    private long _first; // the offset of the oldest chunk

    /// <summary>The number of bytes that were sent.</summary>
    public long Length { get; private set; }

    public void Add(byte[] chunk)
    {
        _chunks.Enqueue(chunk);
        Length += chunk.Length;
        while (Length - _first > Session.MaxMovedBytes)
        {
            _first += _chunks.Dequeue().Length;
        }
    }

    public void DropBefore(long offset)
    {
        while (_chunks.TryPeek(out var chunk) && _first + chunk.Length <= offset)
        {
            _first += _chunks.Dequeue().Length;
        }
    }

    /// <summary>The input from this offset on; null if some of it is no longer kept.</summary>
    public byte[]? From(long offset)
    {
        if (offset < _first || offset > Length)
        {
            return null;
        }

        var (kept, at) = (new byte[Length - _first], 0);
        foreach (var chunk in _chunks)
        {
            chunk.CopyTo(kept, at);
            at += chunk.Length;
        }

        return kept[(int)(offset - _first)..];
    }
}
