using System.Diagnostics.CodeAnalysis;
using System.Numerics;
using System.Runtime.CompilerServices;
using Trefoil.KeyValue.Engine.Encodings;
using Trefoil.KeyValue.Engine.Memory;
using Trefoil.Primitives;

namespace Trefoil.KeyValue.Engine.Values;

/// <summary>Finds entries by key: extendible hashing (Fagin et al. 1979) over <see cref="BucketPage"/>s.</summary>
/// <remarks>The first bits of a hash select the page, and the next 16 are the tag. A page grows by about a quarter at a
/// time and splits at 16 KiB, so no step rehashes the whole index. Sparse pages merge again. Iteration in hash order
/// gives SCAN its guarantee: at any index size, a cursor means "every lower hash was returned". This is a mutable
/// struct, embedded in its owner. A copy takes ownership of its memory.</remarks>
internal struct HashIndex
{
    /// <summary>The cursor after the last entry.</summary>
    public const ulong End = 1UL << 32;

    /// <summary>Bytes that an entry takes in the index, on average.</summary>
    public const int PositionSize = 10;

    private const int SplitBuckets = 256;

    /// <summary>Two halves merge at this many entries, a quarter of the split threshold.</summary>
    private const int MergeCount = SplitBuckets * (BucketPage.BucketWords - 1) / 4;
    private const int DepthLimit = 32 - BucketPage.TagBits;

    /// <summary>The only page while there is no directory; default afterwards.</summary>
    private Page _root;
    private NativeArray<Page> _directory;
    private int _depth;

    public int Count { get; private set; }

    /// <summary>Bytes of the pages and the directory, without the entries.</summary>
    public long Bytes { get; private set; }

    /// <summary>True if there is no directory. Then prefetching needs no lock.</summary>
    public readonly bool IsFlat => _depth == 0;

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public readonly Location Find(uint hash, ReadOnlySpan<byte> key)
    {
        foreach (var word in Candidates(hash))
        {
            if (word.Entry.Key.SequenceEqual(key))
            {
                return new Location(word, hash);
            }
        }

        return default;
    }

    public readonly Location Find(ReadOnlySpan<byte> key) => Find(KeyHash.Of(key), key);

    /// <summary>Finds an entry with this key hash that expires no later than the given time.</summary>
    public readonly Location FindByHash(uint hash, long expiresByMs = Entry.NoExpiry)
    {
        foreach (var word in Candidates(hash))
        {
            if (word.Entry.ExpireAtMs <= expiresByMs && KeyHash.Of(word.Entry.Key) == hash)
            {
                return new Location(word, hash);
            }
        }

        return default;
    }

    /// <summary>Adds an entry whose key is not in the index yet.</summary>
    public void Insert(uint hash, Entry entry)
    {
        while (PageOf(hash) is var full && full.Count >= full.Buckets.Buckets * (BucketPage.BucketWords - 1))
        {
            if (full.Buckets.Buckets >= SplitBuckets && full.Depth < DepthLimit)
            {
                Split(hash);
            }
            else
            {
                Resize(hash);
            }
        }

        ref var page = ref FirstCopyOf(hash);
        page.Buckets.Insert(page.TagOf(hash), entry);
        page.Count++;
        Count++;
    }

    /// <summary>Removes an entry without freeing it.</summary>
    public void Remove(Location location)
    {
        ref var page = ref FirstCopyOf(location.Hash);
        page.Buckets.Remove(location.Word);
        page.Count--;
        if (--Count == 0)
        {
            Free();
        }
        else if (page.Buckets.Buckets > 1 && page.Count < page.Buckets.Buckets * 2)
        {
            Resize(location.Hash);
        }

        while (_depth > 0 && TryMerge(location.Hash))
        {
        }
    }

    /// <summary>Appends entries, starting at hash <paramref name="from"/>, until <paramref name="found"/> has
    /// <paramref name="count"/>, or a few more if no cursor can separate them. Returns the next cursor, or
    /// <see cref="End"/>.</summary>
    public readonly ulong Collect(ulong from, int count, List<Entry> found)
    {
        Span<BucketPage.Word> words = stackalloc BucketPage.Word[4 * BucketPage.BucketWords];
        for (; from < End; from = PageAt((uint)from).After(from))
        {
            var page = PageAt((uint)from);
            var lowest = page.TagOf((uint)from);
            for (var home = page.Buckets.HomeOf(lowest); home < page.Buckets.Buckets; home++)
            {
                var length = Gather(page.Buckets, home, lowest, ref words);
                for (var i = 0; i < length; i++)
                {
                    if (found.Count >= count && (i == 0 || words[i].Tag != words[i - 1].Tag))
                    {
                        return Math.Max(from, page.HashOf(from, words[i].Tag));
                    }

                    // A cursor from before a merge can point between the hashes of one tag.
                    if (page.HashOf(from, words[i].Tag) >= from || KeyHash.Of(words[i].Entry.Key) >= from)
                    {
                        words[i].Entry.Prefetch();
                        found.Add(words[i].Entry);
                    }
                }
            }
        }

        return End;
    }

    /// <summary>Enumerates all entries in unspecified order.</summary>
    public readonly Enumerator GetEnumerator() => new(this);

    /// <summary>A nearly uniform random entry. The index must not be empty.</summary>
    public readonly Entry Random(Prng random)
    {
        while (true)
        {
            var buckets = PageAt((uint)random.Next()).Buckets;
            if (buckets[random.Below(buckets.Length)].Entry is { Exists: true } entry)
            {
                return entry;
            }
        }
    }

    /// <summary>Needs the lock only if <paramref name="isLocked"/>. Without it, only a flat index benefits.</summary>
    public readonly void Prefetch(uint hash, bool entry, bool isLocked)
    {
        var page = isLocked ? PageAt(hash) : new Page { Buckets = _root.Buckets };
        if (entry)
        {
            page.Buckets.PrefetchEntry(page.TagOf(hash));
        }
        else
        {
            page.Buckets.PrefetchBucket(page.TagOf(hash));
        }
    }

    /// <summary>Defragments a few entries from a cursor on, and their pages; returns the next cursor. It calls
    /// <paramref name="move"/> for each entry and stores what that returns.</summary>
    public ulong Defragment(ulong from, Func<Entry, Entry> move)
    {
        if (Count == 0)
        {
            return End;
        }

        List<Entry> entries = [];
        var next = Collect(from, 64, entries);
        foreach (var entry in entries)
        {
            var found = Find(entry.Key);
            found.Entry = move(entry);
        }

        for (var at = from; at < next; at = PageAt((uint)at).After(at))
        {
            var page = PageOf((uint)at);
            Store((uint)at, page with { Buckets = page.Buckets.Defragment() });
        }

        _directory.Defragment();
        return next;
    }

    /// <summary>Frees the pages, not the entries, and leaves an empty index.</summary>
    public void Free()
    {
        for (var at = 0UL; at < End; at = PageAt((uint)at).After(at))
        {
            PageAt((uint)at).Buckets.Free();
        }

        _directory.Free();
        this = default;
    }

    /// <summary>The number of buckets for this many entries at a load factor of about 0.7.</summary>
    private static int BucketsFor(int count) => (count * 2 / 11) + 1;

    /// <summary>Lists a home bucket's words, starting at a tag. They are ordered by tag, never by address.</summary>
    private static int Gather(BucketPage page, int home, uint lowest, ref Span<BucketPage.Word> words)
    {
        var length = 0;
        for (var bucket = home; ; bucket = page.After(bucket))
        {
            if (length + BucketPage.BucketWords > words.Length)
            {
                words = (BucketPage.Word[])[.. words, .. words];
            }

            for (var i = 0; i < BucketPage.BucketWords; i++)
            {
                var word = page[(bucket * BucketPage.BucketWords) + i];
                if (word.Entry.Exists && word.Tag >= lowest && page.HomeOf(word.Tag) == home)
                {
                    var at = length++;
                    for (; at > 0 && words[at - 1].Tag > word.Tag; at--)
                    {
                        words[at] = words[at - 1];
                    }

                    words[at] = word;
                }
            }

            if (!page.IsFull(bucket))
            {
                return length;
            }
        }
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private readonly BucketPage.Matches Candidates(uint hash)
    {
        var page = PageAt(hash);
        return page.Buckets.Find(page.TagOf(hash));
    }

    /// <summary>The page of a hash; its count may be out of date.</summary>
    private readonly Page PageAt(uint hash) => _depth == 0 ? _root : _directory[(int)(hash >> (32 - _depth))];

    private Page PageOf(uint hash) => FirstCopyOf(hash);

    [UnscopedRef]
    private ref Page FirstCopyOf(uint hash) => ref _depth == 0 ? ref _root : ref CopiesOf(hash, PageAt(hash).Depth)[0];

    /// <summary>The directory positions of the hashes that share their first bits with this one.</summary>
    private readonly Span<Page> CopiesOf(uint hash, int bits)
    {
        var copies = 1 << (_depth - bits);
        return _directory.Span.Slice((int)(hash >> (32 - _depth)) & -copies, copies);
    }

    private void Store(uint hash, Page page) =>
        (_depth == 0 ? new Span<Page>(ref _root) : CopiesOf(hash, page.Depth)).Fill(page);

    private void Resize(uint hash)
    {
        var page = PageOf(hash);
        var resized = page.Buckets.Resize(BucketsFor(page.Count));
        Bytes += resized.Bytes - page.Buckets.Bytes;
        Store(hash, page with { Buckets = resized });
    }

    /// <summary>The tags of the halves need one more bit of each hash, so this reads the page's keys.</summary>
    private void Split(uint hash)
    {
        var page = PageOf(hash);
        if (page.Depth == _depth)
        {
            DoubleDirectory();
        }

        Span<uint> hashes = stackalloc uint[page.Buckets.Length];
        var (bit, high) = (1u << (31 - page.Depth), 0);
        for (var i = 0; i < hashes.Length; i++)
        {
            page.Buckets[Math.Min(i + 16, hashes.Length - 1)].Entry.Prefetch();
            hashes[i] = page.Buckets[i].Entry is { Exists: true } entry ? KeyHash.Of(entry.Key) : 0;
            high += (hashes[i] & bit) == 0 ? 0 : 1;
        }

        Span<Page> halves = [Half(page.Count - high), Half(high)];
        for (var i = 0; i < hashes.Length; i++)
        {
            if (page.Buckets[i].Entry is { Exists: true } entry)
            {
                var half = halves[(hashes[i] & bit) == 0 ? 0 : 1];
                half.Buckets.Insert(half.TagOf(hashes[i]), entry);
            }
        }

        Store(hash & ~bit, halves[0]);
        Store(hash | bit, halves[1]);
        Bytes += halves[0].Buckets.Bytes + halves[1].Buckets.Bytes - page.Buckets.Bytes;
        page.Buckets.Free();

        Page Half(int count) => new() { Buckets = new(BucketsFor(count)), Count = count, Depth = page.Depth + 1 };
    }

    private void DoubleDirectory()
    {
        Bytes -= _directory.Bytes;
        _directory.Resize(2 << _depth);
        Bytes += _directory.Bytes;
        for (var i = (2 << _depth) - 1; i >= 0; i--)
        {
            _directory[i] = _depth == 0 ? _root : _directory[i >> 1];
        }

        _root = default;
        _depth++;
    }

    /// <summary>Undoes <see cref="Split"/> if both halves are sparse. Reads no keys: tags just lose a bit.</summary>
    private bool TryMerge(uint hash)
    {
        if (PageOf(hash) is not { Count: <= MergeCount, Depth: var depth })
        {
            return false;
        }

        var bit = 1u << (32 - depth);
        var (low, high) = (PageOf(hash & ~bit), PageOf(hash | bit));
        if (low.Depth != high.Depth || low.Count + high.Count > MergeCount)
        {
            return false;
        }

        var merged = new BucketPage(BucketsFor(low.Count + high.Count));
        Bytes += merged.Bytes - low.Buckets.Bytes - high.Buckets.Bytes;
        Absorb(low.Buckets, 0);
        Absorb(high.Buckets, 1u << BucketPage.TagBits);
        Store(hash, new Page { Buckets = merged, Count = low.Count + high.Count, Depth = depth - 1 });
        if (depth == _depth)
        {
            TryHalveDirectory();
        }

        return true;

        void Absorb(BucketPage half, uint side)
        {
            for (var i = 0; i < half.Length; i++)
            {
                if (half[i].Entry is { Exists: true } entry)
                {
                    merged.Insert((side | half[i].Tag) >> 1, entry);
                }
            }

            half.Free();
        }
    }

    private void TryHalveDirectory()
    {
        var half = 1 << (_depth - 1);
        for (var i = 0; i < half; i++)
        {
            if (_directory[2 * i].Depth == _depth)
            {
                return;
            }
        }

        for (var i = 0; i < half; i++)
        {
            _directory[i] = _directory[2 * i];
        }

        _root = --_depth == 0 ? _directory[0] : default;
        Bytes -= _directory.Bytes;
        _directory.Resize(_depth == 0 ? 0 : half);
        Bytes += _directory.Bytes;
    }

    /// <summary>The location of an entry, valid until the next insertion or removal.</summary>
    internal readonly record struct Location(BucketPage.Word Word, uint Hash)
    {
        public bool Found => Word.Exists;

        /// <summary>Only if it was found.</summary>
        public Entry Entry
        {
            get => Word.Entry;
            set => Word.Replace(value);
        }
    }

    /// <summary>Enumerates the entries. Valid until the next insertion or removal.</summary>
    /// <remarks>Each round visits one distant part of every page. In hash order, entries copied to another index would
    /// pile up in a few of its buckets.</remarks>
    internal struct Enumerator(HashIndex index)
    {
        private readonly int _rounds =
            index.IsFlat ? (int)BitOperations.RoundUpToPowerOf2((uint)index._root.Buckets.Buckets) : SplitBuckets;

        private BucketPage _page;
        private ulong _next;
        private int _round;
        private int _position;
        private int _end;

        public Entry Current { get; private set; }

        public bool MoveNext()
        {
            do
            {
                while (_position == _end)
                {
                    if (_round == _rounds)
                    {
                        return false;
                    }

                    NextPart();
                }

                Current = _page[_position++].Entry;
            }
            while (!Current.Exists);
            return true;
        }

        private void NextPart()
        {
            var page = index.PageAt((uint)_next);
            var part = (_round * ((_rounds * 5 / 8) | 1)) & (_rounds - 1);
            (_page, _next) = (page.Buckets, page.After(_next) % End);
            _position = part * _page.Buckets / _rounds * BucketPage.BucketWords;
            _end = (part + 1) * _page.Buckets / _rounds * BucketPage.BucketWords;
            _round += _next == 0 ? 1 : 0;
        }
    }

    /// <summary>The entries whose hashes share their first <see cref="Depth"/> bits.</summary>
    private struct Page
    {
        public BucketPage Buckets;

        /// <summary>Kept only in the first of the directory's copies.</summary>
        public int Count;
        public int Depth;

        public readonly uint TagOf(uint hash) => (hash << Depth) >> BucketPage.TagBits;

        /// <summary>The first hash after this page, given one in it.</summary>
        public readonly ulong After(ulong hash) => (hash | (uint.MaxValue >> Depth)) + 1;

        /// <summary>The lowest hash with this tag, given any hash in the page.</summary>
        public readonly ulong HashOf(ulong hash, uint tag) =>
            (hash & ~(ulong)(uint.MaxValue >> Depth)) | (tag << (DepthLimit - Depth));
    }
}
