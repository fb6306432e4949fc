using System.Buffers.Binary;
using System.Numerics;
using Trefoil.Assertions.Model;
using Trefoil.Storage.Ordered;

namespace Trefoil.Assertions.Store;

/// <summary>A Bloom filter of the stored ids, which spares most new claims their lookup. Only the writer uses it.</summary>
/// <remarks>
/// Large commits pay for filling it from the store, a few ids for each record, so a node without such commits has none.
/// Ids are hashes already: one part of an id picks a word, and another the bits in it.
/// </remarks>
/// <param name="store">Where the ids are.</param>
/// <param name="mostBytes">At this size it stops growing, and lets more and more new ids through.</param>
internal sealed class IdFilter(IOrderedStore store, long mostBytes)
{
    /// <summary>A full filter has 8 bits for an id, and lets 3 % of the new ids through.</summary>
    private const int IdsPerWord = 8;

    private const int LeastRecords = 16;
    private const int IdsReadPerRecord = 8;

    private readonly long _mostWords = 1L << BitOperations.Log2((ulong)mostBytes / sizeof(ulong));
    private ulong[] _words = [];
    private long _added;

    /// <summary>The filter has all stored ids below this one; null once it has all.</summary>
    private AssertionId? _unread = default(AssertionId);

    public bool MayContain(AssertionId id)
    {
        if (id >= _unread)
        {
            return true;
        }

        var (word, bits) = PlaceOf(id);
        return (_words[word] & bits) == bits;
    }

    /// <summary>Call it for each id before its first row is stored.</summary>
    public void Add(AssertionId id)
    {
        if (_words.Length > 0)
        {
            var (word, bits) = PlaceOf(id);
            _added += (_words[word] & bits) == bits ? 0 : 1;
            _words[word] |= bits;
        }
    }

    /// <summary>Reads further ids after a commit of so many records. Nothing may be staged.</summary>
    public void Fill(int records, StoreCounts counts)
    {
        if (records < LeastRecords)
        {
            return;
        }

        if (_added >= _words.LongLength * IdsPerWord && _words.Length < _mostWords)
        {
            var ids = Math.Max(_added, counts.Claims + counts.Redactions) + records;
            _words = new ulong[Math.Min(_mostWords, (long)BitOperations.RoundUpToPowerOf2((ulong)(ids / IdsPerWord) + 1))];
            (_added, _unread) = (0, default(AssertionId));
        }

        if (_unread is { } from)
        {
            _unread = Read(from, records * IdsReadPerRecord);
        }
    }

    private AssertionId? Read(AssertionId from, int count)
    {
        using var ids = new IdWalk(store, from.ToArray(), withErased: true);
        while (ids.MoveNext())
        {
            if (count-- == 0)
            {
                return ids.Id;
            }

            Add(ids.Id);
        }

        return null;
    }

    private (int Word, ulong Bits) PlaceOf(AssertionId id)
    {
        Span<byte> bytes = stackalloc byte[AssertionId.Size];
        id.Write(bytes);
        var word = BinaryPrimitives.ReadInt32BigEndian(bytes) >>> 1;
        var bits = (1UL << bytes[^1]) | (1UL << bytes[^2]) | (1UL << bytes[^3]) | (1UL << bytes[^4]);

        // The word follows the order of the ids, so filling the filter walks through its memory in order.
        return ((int)(((long)word * _words.Length) >> 31), bits);
    }
}
