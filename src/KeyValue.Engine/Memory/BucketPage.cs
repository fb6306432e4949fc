using System.Numerics;
using System.Runtime.CompilerServices;
using System.Runtime.Intrinsics;

namespace Trefoil.KeyValue.Engine.Memory;

/// <summary>An open-addressing table of buckets. A bucket is a cache line of eight words, each a tag and an
/// address.</summary>
/// <remarks>A word's home bucket is its 16-bit tag scaled to the bucket count. Homes therefore ascend with tags, and a
/// page of any size can be rebuilt without reading an entry. A word is stored in its home or after it, with only full
/// buckets in between. Removal shifts words back to preserve this, so there are no tombstones. The owner keeps one word
/// free.</remarks>
internal readonly unsafe struct BucketPage
{
    public const int AddressBits = 48;
    public const int TagBits = 16;
    public const int BucketWords = 8;

    private const int BucketSize = BucketWords * sizeof(ulong);
    private const ulong AddressMask = (1UL << AddressBits) - 1;

    /// <summary>Bucket count and address in one word, so that a reader without the lock sees a matching pair.</summary>
    private readonly ulong _packed;

    /// <summary>Allocates at least this many empty buckets.</summary>
    public BucketPage(int buckets)
    {
        var size = (int)SlabHeap.RoundUp((long)buckets * BucketSize);
        var words = SlabHeap.Allocate(size);
        new Span<byte>(words, size).Clear();
        _packed = ((ulong)(size / BucketSize) << AddressBits) | (ulong)words;
    }

    private BucketPage(ulong packed) => _packed = packed;

    public int Buckets => (int)(_packed >> AddressBits);

    /// <summary>Number of words, free ones included.</summary>
    public int Length => Buckets * BucketWords;

    public long Bytes => (long)Buckets * BucketSize;

    private ulong* Words => (ulong*)(_packed & AddressMask);

    public Word this[int position] => (uint)position < (uint)Length
        ? new(Words + position)
        : throw new ArgumentOutOfRangeException(nameof(position));

    public int HomeOf(uint tag) => (int)((tag * (uint)Buckets) >> TagBits);

    /// <summary>The words with this tag; none in a default page.</summary>
    public Matches Find(uint tag) => new(this, tag);

    public void Insert(uint tag, Entry entry) => Insert(((ulong)tag << AddressBits) | (ulong)entry.Address);

    public void Remove(Word word)
    {
        var hole = word.Address;
        var holeBucket = (int)(hole - Words) / BucketWords;
        for (var (bucket, isFull) = (holeBucket, IsFull(holeBucket)); isFull;)
        {
            bucket = After(bucket);
            isFull = IsFull(bucket);
            for (var other = Words + (bucket * BucketWords); other < Words + ((bucket + 1) * BucketWords); other++)
            {
                if (*other != 0 && Distance(HomeOf(new Word(other).Tag), bucket) >= Distance(holeBucket, bucket))
                {
                    *hole = *other;
                    hole = other;
                    holeBucket = bucket;
                    break;
                }
            }
        }

        *hole = 0;
    }

    /// <summary>Moves the words into a new page and frees this one.</summary>
    public BucketPage Resize(int buckets)
    {
        var resized = new BucketPage(buckets);
        foreach (var word in new ReadOnlySpan<ulong>(Words, Length))
        {
            if (word != 0)
            {
                resized.Insert(word);
            }
        }

        Free();
        return resized;
    }

    public bool IsFull(int bucket) => FreeWords(Words + (bucket * BucketWords)) == 0;

    public int After(int bucket) => bucket + 1 == Buckets ? 0 : bucket + 1;

    /// <summary>Frees the buckets, not the entries.</summary>
    public void Free()
    {
        if (_packed != 0)
        {
            SlabHeap.Free((byte*)Words, Bytes);
        }
    }

    /// <summary>The same page, perhaps at a new address. This one is invalid afterwards.</summary>
    public BucketPage Defragment() => new((_packed & ~AddressMask) | (ulong)SlabHeap.Defragment((byte*)Words, Bytes));

    /// <summary>Safe on a stale page.</summary>
    public void PrefetchBucket(uint tag) => Prefetch.Line(Words + (HomeOf(tag) * BucketWords));

    /// <summary>Safe on a stale page: a segment stays readable, and a wrong address is only prefetched.</summary>
    public void PrefetchEntry(uint tag)
    {
        var bucket = Words + (HomeOf(tag) * BucketWords);
        if (_packed == 0)
        {
            return;
        }

        if (Tagged(bucket, tag) is not 0 and var matches)
        {
            var entry = (byte*)(bucket[BitOperations.TrailingZeroCount(matches)] & AddressMask);
            Prefetch.Line(entry);
            Prefetch.Line(entry + BucketSize);

            // Entries are not aligned, so one of up to 128 bytes may reach into a third line.
            Prefetch.Line(entry + (2 * BucketSize) - 1);
        }
        else
        {
            Prefetch.Line(bucket + BucketWords);
        }
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static uint FreeWords(ulong* bucket) =>
        Vector256.Equals(Vector256.Load(bucket), Vector256<ulong>.Zero).ExtractMostSignificantBits()
        | (Vector256.Equals(Vector256.Load(bucket + 4), Vector256<ulong>.Zero).ExtractMostSignificantBits() << 4);

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static uint Tagged(ulong* bucket, uint tag)
    {
        var wanted = Vector256.Create((ulong)tag);
        return Vector256.Equals(Vector256.Load(bucket) >>> AddressBits, wanted).ExtractMostSignificantBits()
            | (Vector256.Equals(Vector256.Load(bucket + 4) >>> AddressBits, wanted).ExtractMostSignificantBits() << 4);
    }

    private int Distance(int from, int to) => to >= from ? to - from : to + Buckets - from;

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private void Insert(ulong word)
    {
        for (var bucket = HomeOf((uint)(word >> AddressBits)); ; bucket = After(bucket))
        {
            if (FreeWords(Words + (bucket * BucketWords)) is not 0 and var free)
            {
                Words[(bucket * BucketWords) + BitOperations.TrailingZeroCount(free)] = word;
                return;
            }
        }
    }

    /// <summary>A position in a page, valid until the next insertion or removal.</summary>
    internal readonly struct Word(ulong* address)
    {
        public ulong* Address => address;

        public bool Exists => address != null;

        public uint Tag => (uint)(*address >> AddressBits);

        /// <summary>No entry if the word is free.</summary>
        public Entry Entry => new((byte*)(*address & AddressMask));

        public void Replace(Entry entry) => *address = (*address & ~AddressMask) | (ulong)entry.Address;
    }

    /// <summary>Walks the probe sequence of a tag.</summary>
    internal ref struct Matches(BucketPage page, uint tag)
    {
        private int _next = page.Buckets == 0 ? -1 : page.HomeOf(tag);
        private ulong* _bucket;
        private uint _matches;

        public readonly Word Current => new(_bucket + BitOperations.TrailingZeroCount(_matches));

        public readonly Matches GetEnumerator() => this;

        [MethodImpl(MethodImplOptions.AggressiveInlining)]
        public bool MoveNext()
        {
            for (_matches &= _matches - 1; _matches == 0 && _next >= 0;)
            {
                _bucket = page.Words + (_next * BucketWords);
                var free = FreeWords(_bucket);
                _matches = Tagged(_bucket, tag) & ~free;
                _next = free == 0 ? page.After(_next) : -1;
            }

            return _matches != 0;
        }
    }
}
