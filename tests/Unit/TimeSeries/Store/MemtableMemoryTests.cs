using Trefoil.Primitives;
using Trefoil.TimeSeries.Store;
using Trefoil.Unit.TimeSeries.Query;
using Xunit;

namespace Trefoil.Unit.TimeSeries.Store;

public sealed class MemtableMemoryTests
{
    [Fact]
    public void A_series_with_one_point_takes_44_bytes_until_it_is_sealed()
    {
        using var store = new AskedStore();
        store.Write(Enumerable.Range(0, 2000).Select(i => $"m,h={i} v=1 1"));
        Assert.InRange(store.Store.UnsealedBytes, 44 * 2000, 45 * 2000);
    }

    [Fact]
    public void Gauges_with_two_decimals_take_less_than_half_of_their_48_bytes()
    {
        using var store = new AskedStore();
        store.Write(Enumerable.Range(0, 20_000).Select(i =>
            $"m,h={i % 10} a={i % 97}.25,b=3.{i % 100},c={i}i,d=true {1_700_000_000 + (i / 10)}000000000"));
        Assert.InRange(store.Store.UnsealedBytes, 16 * 20_000, 20 * 20_000);
    }

    [Fact]
    public void Every_word_is_unpacked_to_its_own_bits()
    {
        var random = new Prng(31);
        double[] floats = [0.0, -0.0, 0.1, 1e-6, 1e-7, 9007199254.740992, 1e300, double.NaN, double.NegativeInfinity];
        long[] words =
        [
            long.MinValue, long.MaxValue, -1, 1, 9_000_000_000_000_000_000, -9_000_000_000_000_000_000,
            .. floats.Select(BitConverter.DoubleToInt64Bits),
            .. Enumerable.Range(0, 3000).Select(i => (long)random.Next() >> (i % 64)),
            .. Enumerable.Range(0, 3000).Select(i => (random.Below(2000) - 1000) * (long)Math.Pow(10, i % 16)),
            .. Enumerable.Range(0, 3000).Select(i =>
                BitConverter.DoubleToInt64Bits(((long)random.Next() >> (i % 64)) / Math.Pow(10, i % 9))),
        ];
        var (tags, bytes, at) = (new byte[words.Length + 8], new byte[8 * (words.Length + 1)], 0);
        foreach (var (i, word) in words.Index())
        {
            at += PackedWord.Length(tags[i] = PackedWord.Write(bytes.AsSpan(at), word));
        }

        Assert.Equal(words, words.Select((_, i) => PackedWord.Read(bytes.AsSpan(PackedWord.Length(tags, i)), tags[i])));
    }

    [Fact]
    public void Times_are_kept_however_far_they_are_from_the_first()
    {
        using var store = new AskedStore();
        long[] times = [long.MaxValue - 1, long.MinValue + 2, -1, 0, 1_700_000_000_000_000_001];
        store.Write(times.Select(time => $"m v={time}i {time}"));
        Assert.Equal(times.Order().Select(time => $"{time} {time}"), store.Ask("SELECT v FROM m").Skip(1));
    }

    [Fact]
    public void Memory_of_sealed_heads_is_reused_only_after_their_last_reader()
    {
        using var world = SeriesWorld.Open();
        world.Write("m f=1 1", "m f=2 2");
        world.Store.Read().Dispose();
        var twice = world.Store.Read();
        using var early = world.Store.Read();
        twice.Dispose();
        twice.Dispose();
        for (var time = 3; time < 6; time++)
        {
            world.Seal();
            world.Write($"other f=9 {time}", $"m f=9 {time}");
        }

        var measurement = early.Find(early.Find(SeriesWorld.Database)!.Default!, "m")!.Value;
        var series = early.Finder.Select(measurement, null, TimeBounds.All, null, TestContext.Current.CancellationToken)[0];
        using var column = early.Open(series, measurement.Fields[0], 0, 9);
        Assert.True(column.MoveNext());
        Assert.Equal([1, 2], column.Times.ToArray());
    }

    [Fact]
    public void A_flushed_memtable_is_counted_until_its_last_reader_has_ended()
    {
        using var world = SeriesWorld.Open();
        world.Write("m f=1 1", $"m s=\"{new string('x', 1 << 20)}\" 2");
        var reader = world.Store.Read();
        world.Seal();
        Assert.InRange(world.Host.Memtables.Taken, 1 << 20, 2 << 20);

        reader.Dispose();
        Assert.Equal(0, world.Host.Memtables.Taken);
    }

    [Fact]
    public void A_flush_is_due_sooner_when_memory_is_short()
    {
        using var world = SeriesWorld.Open();
        world.Write("m f=1 1");
        Assert.False(world.Store.WantsSeal);

        world.Host.MemtableLimit = 10;
        Assert.True(world.Store.WantsSeal);
    }

    [Fact]
    public void Released_heads_give_their_memory_to_the_next()
    {
        var space = new FlushSpace();
        var (first, second) = (new Memtable(space), new Memtable(space));
        first.Words[first.Words.Allocate(1)][0] = 42;
        first.Release();
        Assert.False(first.TryHold());
        Assert.Equal(42, second.Words[second.Words.Allocate(1)][0]);
    }

    [Fact]
    public void Texts_of_any_length_and_the_widest_row_are_kept()
    {
        using var store = new AskedStore();
        const int Chunk = 8 * MemtableArena.ChunkWords;
        int[] lengths = [0, 1, 8, 9, Chunk - 8, Chunk, Chunk + 1, 3];
        store.Write(lengths.Select((length, time) => $"m a=\"\",s=\"{new string('x', length)}\",z=\"z\" {time}"));
        var widest = string.Join(',', Enumerable.Range(1, ushort.MaxValue).Select(value => $"v={value}i"));
        store.Write(["wide v=2i 2"]);
        store.Write([$"wide {widest} 3", "wide v=4i 4"]);

        Assert.Equal(
            lengths.Select((length, time) => $"{time}  {new string('x', length)} z"),
            store.Ask("SELECT * FROM m").Skip(1));
        Assert.Equal(["2 2", "3 65535", "4 4"], store.Ask("SELECT v FROM wide").Skip(1));
    }
}
