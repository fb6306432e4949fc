using System.Text;
using Trefoil.KeyValue.Engine.Persistence;
using Trefoil.KeyValue.Engine.Slices;
using Trefoil.KeyValue.Engine.Store;
using Trefoil.KeyValue.Engine.Streams;
using Trefoil.KeyValue.Engine.Values;
using Trefoil.KeyValue.SlotMigration;
using Trefoil.Primitives;
using Trefoil.Storage.Files;
using Trefoil.Unit.KeyValue.Engine.Memory;
using Trefoil.Unit.KeyValue.Engine.Values;
using Trefoil.Unit.KeyValue.Replication;
using Trefoil.Unit.KeyValue.SlotMigration;
using Trefoil.Unit.Testing;
using Trefoil.Wire.Rdb;
using Xunit;

namespace Trefoil.Unit.KeyValue.Slices;

/// <summary>A slot that is read in slices comes out as it was at the start, whatever is written between them.</summary>
public sealed class SlotReaderTests
{
    [Theory]
    [Trait(Soak.Trait, "yes")]
    [InlineData(1, 1)]
    [InlineData(2, 4)]
    [InlineData(3, 30)]
    public void Readers_that_overlap_each_give_the_slot_as_it_was_when_they_started(ulong seed, int writes) =>
        ReadWhileWriting(seed, writes, rounds: Soak.Times(12, 1000));

    [Theory]
    [InlineData(1, 1)]
    [InlineData(2, 5000)]
    [InlineData(3, 1 << 20)]
    public void A_snapshot_has_the_slot_at_its_lsn_and_with_the_log_gives_the_last_state(ulong seed, int sectionBytes)
    {
        var (disk, random) = (new MemoryDisk(), new Prng(seed));
        using var node = Start(disk, BusySlot.Tiny);
        var slot = new BusySlot(node, random);
        slot.Fill();
        var (before, lsn, slices) = (Contents(slot.Table), slot.Table.LastLsn, 0);
        disk.CreateDirectory(KeyStorageOptions.SnapshotDirectory);
        using (var file = disk.Open(SnapshotFiles.Current, create: true))
        {
            using var writer = new SnapshotWriter(file, node.Keys)
            {
                History = node.Log.History,
                SectionBytes = sectionBytes,
            };
            Assert.True(writer.Run(node.Log.LastLsn, node.Server.NowMs, () =>
            {
                if (slices > 0 || slot.Table.Readers is not null)
                {
                    slot.Write(++slices < 200 ? 4 : 0);
                }

                return false;
            }));
        }

        var loaded = new Keyspace();
        using var workers = new ReplayWorkers(inPlace: false);
        Assert.Null(SnapshotReader.Load(disk, SnapshotFiles.Current, loaded, workers).Refusal);
        Assert.Equal(lsn, loaded.Table(BusySlot.Slot).LastLsn);
        Assert.Equal(before, Contents(loaded.Table(BusySlot.Slot)));
        Assert.NotEqual(before, Contents(slot.Table));

        using var restarted = Copy.Open(disk.Clone());
        Assert.Equal(node.Contents(), restarted.Contents());
    }

    [Theory]
    [InlineData("HSET {a}k f# #")]
    [InlineData("SADD {a}k m#")]
    [InlineData("ZADD {a}k # m#")]
    [InlineData("RPUSH {a}k element#")]
    [InlineData("SETRANGE {a}k #00 x")]
    [InlineData("SET {a}# v")]
    public void A_slice_is_small_however_large_the_slot_is_also_after_a_flush(string command)
    {
        const int Items = 20_000;
        using var node = Start(new MemoryDisk(), SliceLimits.Default with { Pauses = false }, appendOnly: false);
        for (var i = Items; i > 0; i--)
        {
            node.Session.Call(command.Replace("#", $"{i}", StringComparison.Ordinal));
        }

        using var reader = new SlotReader(node.Keys.Table(BusySlot.Slot));
        var slices = new List<CountingSink>();
        do
        {
            slices.Add(new CountingSink());
            node.Session.Call(slices.Count == 3 ? "FLUSHALL" : "PING");
        }
        while (reader.Read(slices[^1]));

        Assert.All(slices, slice => Assert.True(slice is { Items: <= 1500, Bytes: <= 270_000 }));
        Assert.True(slices.Sum(slice => slice.Items) == Items || slices.Sum(slice => slice.Bytes) == (Items * 100) + 1);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_slice_is_small_however_many_entries_a_stream_has_and_has_pending(bool takesRdb)
    {
        using var node = Start(new MemoryDisk(), SliceLimits.Default with { Pauses = false }, appendOnly: false);
        var table = node.Keys.Table(BusySlot.Slot);
        var stream = table.CreateStream("{a}k"u8);
        var packer = FieldPacker.Start();
        packer.Add("field"u8, "value"u8);
        var fields = packer.Pack();
        for (var i = 1UL; i <= 50_000; i++)
        {
            table.AddEntry("{a}k"u8, stream, new StreamId(i, 0), fields, StreamLimits.Default);
        }

        table.SetGroup(stream, "g"u8, default, 0);
        table.Deliver(stream, "g"u8, "c"u8, stream.LastId, stream.Length, 1, noAck: false);
        using var reader = new SlotReader(table);
        var slices = new List<CountingSink>();
        do
        {
            slices.Add(new CountingSink { TakesRdb = takesRdb });
            node.Session.Call(slices.Count == 2 ? "XTRIM {a}k MAXLEN 0" : slices.Count == 3 ? "XGROUP DESTROY {a}k g" : "PING");
        }
        while (reader.Read(slices[^1]));

        Assert.All(slices, slice => Assert.True(slice is { Items: <= 1500, Bytes: <= 100_000 }));
        Assert.InRange(slices.Sum(slice => slice.Bytes), 50_000 * 20, 50_000 * 70);
    }

    [Theory]
    [InlineData(1, false)]
    [InlineData(256, false)]
    [InlineData(257, true)]
    public void A_large_string_is_renamed_and_moved_in_place_while_it_is_read(int nameLength, bool isCopied)
    {
        var keys = new Keyspace { SliceLimits = BusySlot.Tiny };
        var (table, other, name) = (keys.Table(0), keys.Table(1), Encoding.ASCII.GetBytes(new string('n', nameLength)));
        var value = Encoding.ASCII.GetBytes(string.Concat(Enumerable.Range(0, 30_000)));
        table.SetString("key"u8, value, 5000);
        table.SetString(name, value.AsSpan(1), 6000);
        var before = AddressOf(table.Find("key"u8, 0));
        using var reading = new Reading(table);
        Assert.True(reading.Step());

        table.Rename("key"u8, name, 0);
        Assert.Equal(isCopied, AddressOf(table.Find(name, 0)) != before);
        table.WriteRange(name, 100_000, "renamed"u8, 0);
        Assert.True(reading.Step());
        table.MoveTo(name, other, "moved"u8);
        other.WriteRange("moved"u8, 120_000, "moved"u8, 0);
        while (reading.Step())
        {
        }

        "renamed"u8.CopyTo(value.AsSpan(100_000));
        "moved"u8.CopyTo(value.AsSpan(120_000));
        var moved = other.Find("moved"u8, 0);
        Assert.True(moved.Text(default).SequenceEqual(value));
        Assert.True(isCopied || AddressOf(moved) == before);
        Assert.Equal((1, 0, 0), (keys.ExpireCycle(5000, TimeSpan.MaxValue), keys.Count, keys.Bytes));

        static unsafe nint AddressOf(KeyEntry entry)
        {
            fixed (byte* first = entry.Text(default))
            {
                return (nint)first;
            }
        }
    }

    [Fact]
    public void A_reader_outlasts_the_slot_being_replaced_by_a_full_copy()
    {
        using var node = Start(new MemoryDisk(), BusySlot.Tiny);
        var slot = new BusySlot(node, new Prng(1));
        slot.Fill();
        using var reading = new Reading(slot.Table);
        Assert.True(reading.Step());
        node.Keys.Adopt(new Keyspace());
        while (reading.Step())
        {
            slot.Write(2);
        }
    }

    [Fact]
    public void Readers_free_what_they_kept_whether_they_finish_or_not()
    {
        var random = new Prng(1);
        using var node = Start(new MemoryDisk(), BusySlot.Tiny, appendOnly: false);
        var slot = new BusySlot(node, random);
        using var heap = new HeapWatch();
        using var copy = new SlotCopy();
        for (var round = 0; round < 8; round++)
        {
            slot.Fill();
            using SlotReader finishing = new(slot.Table), stopping = new(slot.Table);
            var sink = new RecordSink(copy, BusySlot.Slot, new ByteWriter());
            for (var step = 0; sink.Write(finishing); step++)
            {
                slot.Write(step < 20 ? 20 : 0);
                node.Session.Call(step == 10 && round % 4 == 0 ? "FLUSHALL" : "PING");
            }
        }

        heap.AssertAccountedBy(slot.Table);
    }

    private static void ReadWhileWriting(ulong seed, int writes, int rounds)
    {
        var random = new Prng(seed);
        using var node = Start(new MemoryDisk(), BusySlot.Tiny, appendOnly: false);
        var slot = new BusySlot(node, random);
        for (var round = 0; round < rounds; round++)
        {
            slot.Fill();
            List<Reading> readings = [new(slot.Table)];
            for (var step = 0; readings.Count > 0; step++)
            {
                slot.Write(step < 600 / writes ? writes : 0);
                if (step is 3 or 20)
                {
                    readings.Add(new Reading(slot.Table));
                }

                var reading = readings[random.Below(readings.Count)];
                if (!reading.Step() || random.Below(1000) == 0)
                {
                    reading.Dispose();
                    readings.Remove(reading);
                }
            }

            Assert.Null(slot.Table.Readers);
        }
    }

    private static Copy Start(MemoryDisk disk, SliceLimits limits, bool appendOnly = true)
    {
        var node = Copy.Open(disk, appendOnly: appendOnly);
        node.Lead(new ClusterId(7, 7), 1);
        node.Keys.SliceLimits = limits;
        return node;
    }

    private static string Contents(SlotTable table) => string.Join('\n', table.Entries()
        .Select(entry => $"{Encoding.Latin1.GetString(entry.Key)} {entry.ExpireAtMs} {ValueText.Of(entry)}")
        .Order(StringComparer.Ordinal));

    /// <summary>A reader whose records build the slot again, which is checked after the last slice.</summary>
    private sealed class Reading(SlotTable table) : IDisposable
    {
        private readonly string _expected = Contents(table);
        private readonly SlotReader _reader = new(table);
        private readonly SlotCopy _copy = new();
        private readonly ByteWriter _frames = new();
        private RecordSink? _sink;

        public bool Step()
        {
            _sink ??= new RecordSink(_copy, table.Slot, _frames) { KeepsStringsWhole = _reader.Lsn % 2 == 0 };
            if (_sink.Write(_reader))
            {
                return true;
            }

            var (keys, lsn) = (new Keyspace(), 0UL);
            Assert.All(TwoShards.Records(_frames), record => Assert.True(keys.Apply(++lsn, record)));
            Assert.Equal(_expected, Contents(keys.Table(table.Slot)));
            keys.Clear();
            return false;
        }

        public void Dispose()
        {
            _reader.Dispose();
            _copy.Dispose();
        }
    }

    private sealed class CountingSink : ISlotSink
    {
        public bool TakesRdb { get; init; }

        public int Items { get; private set; }

        public int Bytes { get; private set; }

        public void Write(KeyEntry entry) => Items += entry.IsString ? 1 : throw new InvalidOperationException("whole");

        public void Begin(ValueHead head) => Assert.Equal("{a}k"u8, head.Key);

        public void Add(ValueHead head, ReadOnlySpan<byte> element, ReadOnlySpan<byte> value, long expireAtMs) =>
            (Items, Bytes) = (Items + 1, Bytes + element.Length + value.Length);

        public void End(ValueHead head) => Assert.Equal("{a}k"u8, head.Key);
    }
}
