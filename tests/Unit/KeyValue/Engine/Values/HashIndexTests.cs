using Trefoil.KeyValue.Engine.Encodings;
using Trefoil.KeyValue.Engine.Memory;
using Trefoil.KeyValue.Engine.Values;
using Trefoil.Primitives;
using Trefoil.Unit.KeyValue.Engine.Memory;
using Trefoil.Unit.Testing;
using Xunit;

namespace Trefoil.Unit.KeyValue.Engine.Values;

public sealed class HashIndexTests
{
    /// <summary>Tags are drawn from a range. An index of one page never hashes a key, so hashes can be made up.</summary>
    [Theory]
    [InlineData(0, 1)] // A free word has this tag too.
    [InlineData(0xFFFF, 1)] // Every probe wraps around.
    [InlineData(0xF000, 0x1000)]
    [InlineData(0xE000, 0x4000)] // Words that wrapped lie among those that did not.
    [InlineData(0, 0x10000)]
    [Trait(Soak.Trait, "yes")]
    public void An_index_agrees_with_a_dictionary_however_its_tags_collide(int lowest, int tags)
    {
        using var heap = new HeapWatch();
        var (random, model) = (new Prng((ulong)(lowest + tags)), new Model());
        for (var round = 0; round < Soak.Times(12, 2000); round++)
        {
            for (var size = random.Below(random.Chance(0.5) ? 30 : 400); model.Count != size;)
            {
                if (model.Count == 0 || random.Chance(model.Count < size ? 0.8 : 0.2))
                {
                    model.Add(_ => (uint)(lowest + random.Below(tags)) << 16);
                }
                else
                {
                    model.Remove(random);
                }
            }

            model.Check(heap, random);
        }

        model.Free(heap);
    }

    /// <summary>With a mask, only keys with those bits of the hash set are used, so pages differ in depth.</summary>
    [Theory]
    [InlineData(0u)]
    [InlineData(0xA000_0000)]
    [Trait(Soak.Trait, "yes")]
    public void A_cursor_returns_each_lasting_entry_once_while_pages_split_merge_and_move(uint mask)
    {
        using var heap = new HeapWatch();
        var (random, model) = (new Prng(mask), new Model());
        model.Resize(100, mask, random);
        for (var round = 0; round < Soak.Times(2, 100); round++)
        {
            var (lasting, seen, step) = (model.Protect(), new List<int>(), 0);
            for (var cursor = 0UL; cursor != HashIndex.End; step++)
            {
                model.Resize(step % 2 == 0 ? 1000 + random.Below(9000) : 100 + random.Below(300), mask, random);
                cursor = model.Collect(cursor, model.Count / 5, seen);
                model.Defragment();
                if (step < 2)
                {
                    model.Check(heap, random);
                }
            }

            Assert.Equal(lasting.Order(), seen.Where(lasting.Contains).Order());
        }

        model.Free(heap);
    }

    [Fact]
    public void A_cursor_that_was_made_up_returns_exactly_the_hashes_from_it_on()
    {
        using var heap = new HeapWatch();
        var (random, model) = (new Prng(1), new Model());
        model.Resize(200, 0, random);
        var cursors = model.Hashes.SelectMany(hash => new ulong[] { hash, hash + 1UL })
            .Concat([uint.MaxValue, HashIndex.End, 1UL << 63, ulong.MaxValue]);
        foreach (var cursor in cursors)
        {
            var seen = new List<int>();
            Assert.Equal(HashIndex.End, model.Collect(cursor, int.MaxValue, seen));
            Assert.Equal(model.Hashes.Count(hash => hash >= cursor), seen.Count);
        }

        model.Free(heap);
    }

    [Fact]
    public void An_index_that_has_lost_most_entries_is_as_small_as_one_that_never_had_them()
    {
        using var heap = new HeapWatch();
        var (random, model) = (new Prng(1), new Model());
        model.Resize(30_000, 0, random);
        Assert.InRange(model.Index.Bytes, 30_000 * 9, 30_000 * 12);

        model.Resize(1, 0, random);

        Assert.Equal((true, 64), (model.Index.IsFlat, model.Index.Bytes));
        model.Free(heap);
    }

    /// <summary>An index, and the hashes of the numbers that are its keys.</summary>
    private sealed class Model
    {
        public HashIndex Index;

        private readonly Dictionary<int, uint> _hashes = [];
        private readonly List<int> _removable = [];
        private int _next;

        public int Count => _hashes.Count;

        public IEnumerable<uint> Hashes => _hashes.Values;

        public void Add(Func<byte[], uint?> hashOf)
        {
            var key = BitConverter.GetBytes(++_next);
            if (hashOf(key) is { } hash)
            {
                Index.Insert(hash, Entry.Create(key, []));
                _hashes.Add(_next, hash);
                _removable.Add(_next);
            }
        }

        public void Remove(Prng random)
        {
            var at = random.Below(_removable.Count);
            var number = _removable[at];
            _removable[at] = _removable[^1];
            _removable.RemoveAt(_removable.Count - 1);
            _hashes.Remove(number, out var hash);
            var found = Index.Find(hash, BitConverter.GetBytes(number));
            Assert.True(found.Found);
            var entry = found.Entry;
            Index.Remove(found);
            entry.Free();
            Assert.False(Index.Find(hash, BitConverter.GetBytes(number)).Found);
        }

        public void Resize(int count, uint mask, Prng random)
        {
            while (Count < count)
            {
                Add(key => KeyHash.Of(key) is var hash && (hash & mask) == mask ? hash : null);
            }

            while (Count > count)
            {
                Remove(random);
            }
        }

        /// <summary>The keys that are never removed: those that were there at the first call.</summary>
        public HashSet<int> Protect()
        {
            if (_removable.Count == Count)
            {
                _removable.Clear();
            }

            return [.. _hashes.Keys.Except(_removable)];
        }

        /// <summary>Asserts that what comes back lies between the two cursors.</summary>
        public ulong Collect(ulong cursor, int count, List<int> seen)
        {
            var entries = new List<Entry>();
            var next = Index.Collect(cursor, count, entries);
            var numbers = entries.ConvertAll(NumberOf);
            Assert.True(next == HashIndex.End || numbers.Count >= count);
            Assert.True(numbers.TrueForAll(number => _hashes[number] >= cursor && _hashes[number] < next));
            seen.AddRange(numbers);
            return next;
        }

        public void Defragment()
        {
            for (var cursor = 0UL; cursor != HashIndex.End;)
            {
                cursor = Index.Defragment(cursor, entry => entry.Defragment());
            }
        }

        public void Check(HeapWatch heap, Prng random)
        {
            var (walked, collected, bytes) = (new List<int>(), new List<int>(), Index.Bytes);
            foreach (var entry in Index)
            {
                walked.Add(NumberOf(entry));
                bytes += entry.Bytes;
                Assert.True(Index.Find(_hashes[NumberOf(entry)], entry.Key).Entry.Is(entry));
            }

            for (var cursor = 0UL; cursor != HashIndex.End;)
            {
                cursor = Collect(cursor, 1 + random.Below(20), collected);
            }

            Assert.Equal((Count, heap.Bytes), (Index.Count, bytes));
            Assert.True(_hashes.Keys.Order().SequenceEqual(walked.Order()));
            Assert.True(_hashes.Keys.Order().SequenceEqual(collected.Order()));
            Assert.True(Count == 0 || _hashes.ContainsKey(NumberOf(Index.Random(random))));
        }

        public void Free(HeapWatch heap)
        {
            foreach (var entry in Index)
            {
                entry.Free();
            }

            Index.Free();
            Assert.Equal(0, heap.Bytes);
        }

        private static int NumberOf(Entry entry) => BitConverter.ToInt32(entry.Key);
    }
}
