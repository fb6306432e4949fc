namespace Trefoil.TimeSeries.Store;

/// <summary>The words of a memtable. They never move. One thread allocates, any reads.</summary>
/// <remarks>An address is a chunk's number and an offset in it. 0 is no address.</remarks>
internal sealed class MemtableArena(ArrayStock<long> stock)
{
    public const int ChunkWords = 1 << ChunkBits;

    private const int AddressBits = 30;
    private const int ChunkBits = 14;

    private long[][] _chunks = new long[16][];
    private int _count = 1;
    private int _next;
    private int _free;

    /// <summary>Allocated, or left unused at the end of a chunk.</summary>
    public long Bytes { get; private set; }

    /// <summary>The words from an address to the end of its chunk.</summary>
    public Span<long> this[int address] =>
        Volatile.Read(ref _chunks)[address >> ChunkBits].AsSpan(address & (ChunkWords - 1));

    /// <summary>Returns the address of so many words, which may hold anything. One more may be read.</summary>
    public int Allocate(int words)
    {
        Bytes += sizeof(long) * (long)words;
        if (words >= ChunkWords)
        {
            return Add(stock.Take(words + 1));
        }

        if (words >= _free)
        {
            Bytes += sizeof(long) * _free;
            (_next, _free) = (Add(stock.Take()), ChunkWords);
        }

        _free -= words;
        return (_next += words) - words;
    }

    /// <summary>Gives the chunks back. Nobody reads them any more.</summary>
    public void Recycle()
    {
        foreach (var chunk in _chunks.Where(chunk => chunk is not null))
        {
            stock.Return(chunk);
        }

        _chunks = [];
    }

    private int Add(long[] chunk)
    {
        ArgumentOutOfRangeException.ThrowIfEqual(_count, 1 << (AddressBits - ChunkBits));
        if (_count == _chunks.Length)
        {
            var larger = _chunks;
            Array.Resize(ref larger, 2 * _count);
            Volatile.Write(ref _chunks, larger);
        }

        _chunks[_count] = chunk;
        return _count++ << ChunkBits;
    }
}
