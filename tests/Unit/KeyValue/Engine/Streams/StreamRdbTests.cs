using Trefoil.KeyValue.Engine.Memory;
using Trefoil.KeyValue.Engine.Store;
using Trefoil.KeyValue.Engine.Values;
using Trefoil.Primitives;
using Trefoil.Unit.KeyValue.Engine.Memory;
using Trefoil.Unit.Testing;
using Trefoil.Wire.Rdb;
using Xunit;

namespace Trefoil.Unit.KeyValue.Engine.Streams;

/// <summary>The forms of streams that no peer in these tests writes, and malformed ones.</summary>
public sealed class StreamRdbTests
{
    private const string One = "00000000000000010000000000000001";
    private const string Two = "00000000000000020000000000000001";
    private const string Time = "0900000000000000";

    /// <summary>1-1 and 2-1, both with the field f and the value v.</summary>
    private const string Node = "10" + One + "28280000000f000201000101018166020001"
        + "020100010001817602040102010101000181760204" + "01ff";

    private const string Counters = "02" + "0201" + "0101" + "0000" + "02";
    private const string Group = "0167" + "0201" + "02";
    private const string Pending = "02" + One + Time + "01" + Two + Time + "03";
    private const string Consumer = "0163" + Time + Time;
    internal const string Head = "01" + Node + Counters;
    internal const string Groups = "01" + Group + Pending + "01" + Consumer + "02" + One + Two;

    /// <summary>As Redis 8.8 writes them: one producer with one record, and the entry 2-1 after XNACK.</summary>
    private const string Producers = "40644064" + "01" + "0170" + "01" + "0169" + "0101" + "0100";
    private const string Newest =
        "1b" + Head + "01" + Group + Pending + "01" + Consumer + "01" + One + "01" + Two + Producers;

    private const string Entries = "1-1 f=v|2-1 f=v|2 of 2, 1-1 to 2-1, deleted 0-0|group g at 2-1, read 2, pending 2|";
    private const string Owned = Entries + "1-1 c 9 1|2-1 c 9 3|consumer c 9 9 [1-1 2-1]";

    [Theory]
    [InlineData("0f01" + Node + "0202010101670201" + Pending + "010163" + Time + "02" + One + Two, Owned, false)]
    [InlineData("15" + Head + Groups, Owned, false)]
    [InlineData("1a" + Head + Groups + "40644064000000", Owned, false)]
    [InlineData("1a" + Head + Groups + Producers, Owned, true)]
    [InlineData(Newest, Entries + "1-1 c 9 1|2-1  9 3|consumer  0 -1 [2-1]|consumer c 9 9 [1-1]", true)]
    public void Every_form_is_read_and_what_is_dropped_is_named(string hex, string expected, bool dropsRecords)
    {
        using var heap = new HeapWatch();
        var (stream, problem, leftOut) = Read(Convert.FromHexString(hex));
        Assert.Equal((null, dropsRecords), (problem, leftOut is not null));
        Assert.Equal(expected, string.Join('|', StreamText.Of(stream!.Value)));
        heap.Free(stream.Value.Entry);

        var skipping = new RdbReader(Convert.FromHexString(hex));
        Assert.True(skipping.TryByte(out var type) && RdbStream.Skip(ref skipping, type));
        Assert.Equal(0, skipping.Remaining);
    }

    [Theory]
    [InlineData("010141", "a stream node whose key is no ID")]
    [InlineData("0110" + One + "07070000000000ff", "a stream node that is malformed")]
    [InlineData("02" + Node + Node, "stream entries that are out of order")]
    [InlineData("01" + Node + "03020101010000" + "0300", "a stream whose counters do not fit its entries")]
    [InlineData("01" + Node + "02020001010000" + "0200", "a stream whose counters do not fit its entries")]
    [InlineData(Head + "02" + Group + "0000" + Group + "0000", "a consumer group that appears twice")]
    [InlineData(Head + "01" + Group + "02" + One + Time + "01" + One + Time + "01", "a pending entry that appears")]
    [InlineData(Head + "01" + Group + "0002" + Consumer + "00" + Consumer + "00", "a consumer that appears twice")]
    [InlineData(Head + "01" + Group + Pending + "01" + Consumer + "01" + One, "a pending entry without a consumer")]
    [InlineData(Head + "01" + Group + Pending + "01" + Consumer + "02" + One + One, "a consumer's entry that is not")]
    [InlineData(Head + "01" + Group + "0001" + Consumer + "01" + One, "a consumer's entry that is not")]
    [InlineData(Head + "01" + Group + "81ffffffffffffffff", "an end in the middle of a value")]
    [InlineData("81ffffffffffffffff", "an end in the middle of a value")]
    public void A_malformed_stream_is_refused(string hex, string problem)
    {
        using var heap = new HeapWatch();
        Assert.StartsWith(problem, Read(Convert.FromHexString("15" + hex)).Problem, StringComparison.Ordinal);
        Assert.Equal(0, heap.Bytes);
    }

    [Fact]
    [Trait(Soak.Trait, "yes")]
    public void A_damaged_stream_is_refused_or_can_be_written_and_read_again()
    {
        using var heap = new HeapWatch();
        var (random, read) = (new Prng(1), 0);
        for (var i = Soak.Times(10_000, 1_000_000); i > 0; i--)
        {
            var bytes = Convert.FromHexString(Newest);
            for (var faults = 1 + random.Below(3); faults > 0; faults--)
            {
                bytes[1 + random.Below(bytes.Length - 1)] = (byte)random.Below(random.Chance(0.5) ? 4 : 256);
            }

            if (Read(bytes).Stream is { } stream)
            {
                using var writer = new RdbWriter();
                writer.Byte(RdbStream.Type);
                RdbStreamWriter.Write(writer, stream);
                var again = Read(writer.Written).Stream!.Value;
                Assert.Equal(StreamText.Of(stream), StreamText.Of(again));
                heap.Free(stream.Entry, again.Entry);
                read++;
            }
        }

        Assert.Equal((true, 0), (read > 100, heap.Bytes));
    }

    [Fact]
    public void A_payload_that_repeats_a_long_name_for_many_entries_is_refused_early()
    {
        const int Count = 5000;
        using var listpack = new ListpackWriter();
        Array.ForEach<long>([Count, 0, 1], listpack.Number);
        listpack.Text(new byte[1 << 15]);
        listpack.Number(0);
        for (var seq = 0; seq < Count; seq++)
        {
            Array.ForEach<long>([RdbStreamNode.SameNamesFlag, 0, seq, 7, 4], listpack.Number);
        }

        using var writer = new RdbWriter();
        writer.Raw(Convert.FromHexString("150110" + One));
        listpack.MoveTo(writer);
        using var heap = new HeapWatch();
        Assert.Throws<InsufficientMemoryException>(
            () => ValueCodec.Read(writer.Written, "k"u8, Entry.NoExpiry, needsRoom: true));
        Assert.Equal(0, heap.Bytes);
    }

    private static (StreamValue? Stream, string? Problem, string? LeftOut) Read(ReadOnlySpan<byte> bytes)
    {
        var reader = new RdbReader(bytes[1..]) { Dialect = RdbDialect.Redis };
        var entry = ValueCodec.ReadRest(ref reader, bytes[0], "k"u8, Entry.NoExpiry, needsRoom: false);
        return (StreamValue.Of(entry ?? default), reader.Failure?.What, reader.LeftOut);
    }
}
