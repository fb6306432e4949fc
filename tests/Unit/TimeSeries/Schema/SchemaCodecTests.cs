using FsCheck;
using FsCheck.Fluent;
using Trefoil.Primitives;
using Trefoil.TimeSeries.Model;
using Trefoil.TimeSeries.Schema;
using Trefoil.Unit.Testing;
using Xunit;
using static Trefoil.Unit.TimeSeries.Schema.SchemaHistory;

namespace Trefoil.Unit.TimeSeries.Schema;

/// <summary>Records as bytes: on disk and between nodes for ever, and from nobody who can be trusted.</summary>
[Trait(Soak.Trait, "yes")]
public sealed class SchemaCodecTests
{
    [Fact]
    public void A_record_comes_back_as_it_was_written() => Hold((record, _) => Assert.Equal(record, SchemaCodec.TryRead(Bytes(record))));

    [Fact]
    public void Bytes_that_are_read_are_those_that_the_record_has() => Hold((record, random) =>
    {
        var bytes = Bytes(record);
        for (var changes = 1 + random.Below(3); changes > 0; changes--)
        {
            bytes[random.Below(bytes.Length)] = (byte)random.Next();
        }

        var cut = bytes.AsSpan(0, random.Chance(0.2) ? random.Below(bytes.Length) : bytes.Length);
        if (SchemaCodec.TryRead(cut) is { } read)
        {
            Assert.Equal(cut.ToArray(), Bytes(read));
        }
    });

    [Fact]
    public void What_no_node_says_is_refused()
    {
        var at = At(1);
        SchemaRecord[] nonsense =
        [
            new SchemaRecord.KeepDatabase("", at),
            new SchemaRecord.KeepPolicy("db", new RetentionPolicy(""), at),
            new SchemaRecord.KeepPolicy("db", new RetentionPolicy("p", -1), at),
            new SchemaRecord.KeepField("db", "p", "m", "f", (FieldType)9, 0, at),
            new SchemaRecord.DeletePoints("db", "FROM m", 2, 1, at),
            new SchemaRecord.DropPolicy("db", new string('x', SchemaCodec.MaxBytes), at),
        ];

        Assert.All(nonsense, record => Assert.Null(SchemaCodec.TryRead(Bytes(record))));
        Assert.Null(SchemaCodec.TryRead([]));
        Assert.Null(SchemaCodec.TryRead([.. Bytes(new SchemaRecord.KeepDatabase("db", at)), 0]));
    }

    [Fact]
    public void The_bytes_are_those_of_every_version()
    {
        SchemaRecord[] records =
        [
            new SchemaRecord.KeepDatabase("db", At(1)),
            new SchemaRecord.DropDatabase("db", At(2)),
            new SchemaRecord.KeepPolicy("db", new RetentionPolicy("week", RetentionPolicy.WeekNs, RetentionPolicy.HourNs, 2), At(3)),
            new SchemaRecord.DropPolicy("db", "week", At(4)),
            new SchemaRecord.PreferPolicy("db", "week", At(5)),
            new SchemaRecord.KeepField("db", "week", "cpu", "idle", FieldType.Float, 7, At(6)),
            new SchemaRecord.DropMeasurement("db", "cpu", At(7)),
            new SchemaRecord.DeletePoints("db", "FROM cpu WHERE host = 'a'", -1, 1, At(8)),
        ];

        Golden.Check("TimeSeries", "schema-records", string.Join('\n', records.Select(record => $"{record}\n  {Convert.ToHexStringLower(Bytes(record))}")));
    }

    private static byte[] Bytes(SchemaRecord record)
    {
        var writer = new ByteWriter();
        SchemaCodec.Write(writer, record);
        return writer.ToArray();
    }

    private static void Hold(Action<SchemaRecord, Prng> law) =>
        Prop.ForAll(ArbMap.Default.ArbFor<ulong>(), seed =>
        {
            var random = new Prng(seed);
            law(new SchemaHistory(random).Next(), random);
        }).Check(Seeded.Config.WithMaxTest(Soak.Times(5000, 500_000)));
}
