using Trefoil.KeyValue.Engine.Memory;
using Trefoil.Primitives;
using Trefoil.Unit.Testing;
using Xunit;

namespace Trefoil.Unit.KeyValue.Engine.Memory;

/// <summary>The allocator. Where totals matter or a fault is provoked, a test has a page heap of its own.</summary>
public sealed unsafe class SlabHeapTests
{
    [Fact]
    public void Every_size_has_a_class_that_wastes_at_most_a_sixteenth()
    {
        var (index, block) = (0, SizeClass.RoundUp(1));
        for (var size = 1; size <= SizeClass.Largest; size++)
        {
            (index, block) = size > block ? (index + 1, SizeClass.RoundUp(size)) : (index, block);
            if (SizeClass.IndexOf(size) != index || SizeClass.RoundUp(size) != block
                || block < size || block > Math.Max(8, size + Math.Max(1, size / 16)))
            {
                Assert.Fail($"{size} bytes: class {SizeClass.IndexOf(size)} of {SizeClass.RoundUp(size)} bytes");
            }
        }

        Assert.Equal(SizeClass.Largest + Segment.PageSize, SlabHeap.RoundUp(SizeClass.Largest + 1));
        Assert.Equal(1L << 32, SlabHeap.RoundUp(uint.MaxValue));
    }

    [Theory]
    [InlineData(8)]
    [InlineData(64)]
    public void A_block_whose_size_is_a_multiple_of_a_word_or_a_cache_line_is_aligned_to_it(int unit)
    {
        for (var size = unit; size <= 400 * unit; size += unit)
        {
            var first = SlabHeap.Allocate(size);
            var second = SlabHeap.Allocate(size);
            Assert.Equal(0, ((long)first | (long)second) % unit);
            SlabHeap.Free(first, size);
            SlabHeap.Free(second, size);
        }
    }

    [Fact]
    [Trait(Soak.Trait, "yes")]
    public void Blocks_never_overlap_while_threads_allocate_move_and_free_those_of_each_other()
    {
        var held = new Block?[2000];
        Parallel.For(0, 4, seed =>
        {
            var random = new Prng((ulong)seed);
            for (var step = 0; step < Soak.Times(25_000, 2_000_000); step++)
            {
                var size = 1 + random.Below(random.Below(5000) switch { 0 => 6 << 20, < 50 => 70_000, _ => 200 });
                var block = new Block((nint)SlabHeap.Allocate(size), size, (byte)random.Next());
                block.Bytes.Fill(block.Mark);
                block = block with { Address = (nint)SlabHeap.Defragment((byte*)block.Address, size) };
                Interlocked.Exchange(ref held[random.Below(held.Length)], block)?.Free();
            }
        });
        Array.ForEach(held, block => block?.Free());
    }

    [Theory]
    [InlineData(8)]
    [InlineData(86)]
    [InlineData(17_408)]
    [InlineData(SizeClass.Largest)]
    public void Empty_slabs_become_free_pages_and_those_go_back_to_the_system(int size)
    {
        var heap = new PageHeap();
        var blocks = new SizeClass(heap, size);
        var taken = Take(blocks, Math.Min(50_000, (36 << 20) / size));
        Assert.Equal((long)taken.Length * size, blocks.UsedBytes);
        Assert.InRange(heap.UsedBytes, blocks.UsedBytes, (blocks.UsedBytes * 16 / 15) + (256 << 10));
        Assert.All(taken.Order().Zip(taken.Order().Skip(1)), pair => Assert.True(pair.Second - pair.First >= size));

        new Prng(1).Shuffle(taken.AsSpan());
        Array.ForEach(taken, block => blocks.Free((byte*)block));

        Assert.Equal((0, 0, 0), (heap.UsedBytes, blocks.UsedBytes, blocks.ReclaimableBytes));
        Assert.InRange(heap.DirtyBytes, 0, 5 << 20);
        while (heap.Purge(keepReserve: false))
        {
        }

        Assert.Equal(0, heap.DirtyBytes);
        Assert.Contains(Take(blocks, 1)[0], taken);
    }

    [Fact]
    public void Purging_spares_the_pages_that_are_in_use()
    {
        var (heap, random) = (new PageHeap(), new Prng(2));
        var runs = new (nint Slab, byte Mark)[60];
        for (var step = 0; step < 1500; step++)
        {
            ref var run = ref runs[random.Below(runs.Length)];
            if (run.Slab != 0)
            {
                Assert.False(PagesOf((Slab*)run.Slab).ContainsAnyExcept(run.Mark));
                heap.Return((Slab*)run.Slab);
                _ = random.Chance(0.2) && heap.Purge(keepReserve: false);
            }

            var slab = heap.Take(1 + random.Below(8));
            run = ((nint)slab, (byte)(1 + random.Below(255)));
            PagesOf(slab).Fill(run.Mark);
            Assert.True(Segment.SlabOf(slab->Start + PagesOf(slab).Length - 1) == slab);
        }

        static Span<byte> PagesOf(Slab* slab) => new(slab->Start, slab->Pages * Segment.PageSize);
    }

    [Fact]
    public void A_second_free_is_caught()
    {
        var blocks = new SizeClass(new PageHeap(), 32);
        var taken = Take(blocks, 3);
        blocks.Free((byte*)taken[0]);
        blocks.Free((byte*)taken[1]);
        AssertFault("freed twice", () => blocks.Free((byte*)taken[0]));
        blocks.Free((byte*)taken[2]);
        AssertFault("freed twice", () => blocks.Free((byte*)taken[2]));
    }

    [Fact]
    public void A_free_with_another_size_or_address_is_caught()
    {
        var heap = new PageHeap();
        var blocks = new SizeClass(heap, 32);
        var block = Take(blocks, 1)[0];
        AssertFault("another size", () => new SizeClass(heap, 34).Free((byte*)block));
        AssertFault("another size", () => blocks.Free((byte*)block + 8));
    }

    [Theory]
    [InlineData(0)]
    [InlineData(31)]
    public void Using_a_freed_block_is_caught(int offset)
    {
        var blocks = new SizeClass(new PageHeap(), 32);
        var block = Take(blocks, 2)[0];
        blocks.Free((byte*)block);
        AssertFault("used after it was freed", () => _ = new Entry((byte*)block).Key);
        ((byte*)block)[offset] = 1;
        AssertFault("written after it was freed", () => blocks.Allocate());
    }

    [Fact]
    public void An_overrun_is_caught()
    {
        var block = (nint)SlabHeap.Allocate(129);
        ((byte*)block)[129]++;
        AssertFault("overrun", () => SlabHeap.Free((byte*)block, 129));
        ((byte*)block)[129]--;
        SlabHeap.Free((byte*)block, 129);
    }

    private static nint[] Take(SizeClass blocks, int count) =>
        [.. Enumerable.Range(0, count).Select(_ => (nint)blocks.Allocate())];

    private static void AssertFault(string fault, Action action) =>
        Assert.Contains(fault, Assert.Throws<InvalidOperationException>(action).Message, StringComparison.Ordinal);

    private sealed record Block(nint Address, int Size, byte Mark)
    {
        public Span<byte> Bytes => new((byte*)Address, Size);

        public void Free()
        {
            Assert.False(Bytes.ContainsAnyExcept(Mark));
            SlabHeap.Free((byte*)Address, Size);
        }
    }
}
