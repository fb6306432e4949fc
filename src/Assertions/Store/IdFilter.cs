using System.Buffers.Binary;
using System.Numerics;
using Trefoil.Assertions.Model;
using Trefoil.Storage.Ordered;

namespace Trefoil.Assertions.Store;

/// <summary>The writer's Bloom filter of the stored ids, which spares most new claims their lookup.</summary>
/// <remarks>
/// Large commits pay for filling it from the store, some ids for each record, so a node without such commits has none.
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

    /// <summary>After a start each new id is looked up, which in a large store costs as much as these.</summary>
    private const int FirstIdsReadPerRecord = 64;

    private readonly long _mostWords = 1L << BitOperations.Log2((ulong)mostBytes / sizeof(ulong));
    private ulong[] _words = [];
    private long _added;

    /// <summary>The smaller filter, which answers until this one has read the store; empty if there is none.</summary>
    private ulong[] _previous = [];

    /// <summary>The filter has all stored ids below this one; null once it has all.</summary>
    private AssertionId? _unread;

    public bool MayContain(AssertionId id)
    {
        var words = id >= _unread ? _previous : _words;
        return words.Length == 0 || (WordOf(words, id, out var bits) & bits) == bits;
    }

    /// <summary>Call it for each id before its first row is stored.</summary>
    public void Add(AssertionId id)
    {
        _added += TrySet(_words, id) ? 1 : 0;
        TrySet(_previous, id);
    }

    /// <summary>Reads further ids after a commit of so many records. Nothing may be staged.</summary>
    public void Fill(int records, StoreCounts counts)
    {
        if (records < LeastRecords)
        {
            return;
        }

        var isFull = _unread is null && _added >= _words.LongLength * IdsPerWord;
        if (isFull && _words.Length < _mostWords)
        {
            var ids = Math.Max(_added, counts.Claims + counts.Redactions) + records;
            var words = (long)BitOperations.RoundUpToPowerOf2((ulong)(ids / IdsPerWord) + 1);
            (_previous, _words) = (_words, new ulong[Math.Min(_mostWords, words)]);
            (_added, _unread) = (0, default(AssertionId));
        }

        if (_unread is { } from)
        {
            _unread = Read(from, records * (_previous.Length == 0 ? FirstIdsReadPerRecord : IdsReadPerRecord));
            _previous = _unread is null ? [] : _previous;
        }
    }

    /// <summary>False if the filter had all bits of the id.</summary>
    private static bool TrySet(ulong[] words, AssertionId id)
    {
        if (words.Length == 0)
        {
            return false;
        }

        ref var word = ref WordOf(words, id, out var bits);
        var isNew = (word & bits) != bits;
        word |= bits;
        return isNew;
    }

    /// <summary>The words follow the order of the ids, so reading the store walks through them in order.</summary>
    private static ref ulong WordOf(ulong[] words, AssertionId id, out ulong bits)
    {
        Span<byte> bytes = stackalloc byte[AssertionId.Size];
        id.Write(bytes);
        bits = (1UL << bytes[^1]) | (1UL << bytes[^2]) | (1UL << bytes[^3]) | (1UL << bytes[^4]);
        return ref words[(BinaryPrimitives.ReadUInt32BigEndian(bytes) * words.LongLength) >> 32];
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

            _added += TrySet(_words, ids.Id) ? 1 : 0;
        }

        return null;
    }
}
