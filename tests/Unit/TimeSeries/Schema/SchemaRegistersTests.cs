using FsCheck;
using FsCheck.Fluent;
using Trefoil.Primitives;
using Trefoil.TimeSeries.Model;
using Trefoil.TimeSeries.Schema;
using Trefoil.Unit.Testing;
using Xunit;
using static Trefoil.Unit.TimeSeries.Schema.SchemaHistory;

namespace Trefoil.Unit.TimeSeries.Schema;

/// <summary>What nodes must agree on converges, and means what was said last.</summary>
[Trait(Soak.Trait, "yes")]
public sealed class SchemaRegistersTests
{
    private const long DayMs = 24 * 3_600_000;

    [Fact]
    public void Registers_that_had_the_same_records_in_any_order_and_number_are_equal() => Hold(random =>
    {
        var history = new SchemaHistory(random);
        var records = history.Some(20);

        AssertEqual(Of(records), Of(history.Again(records)));
    });

    [Fact]
    public void Registers_that_exchange_what_they_hold_become_those_that_had_everything() => Hold(random =>
    {
        var history = new SchemaHistory(random);
        var (left, right) = (history.Some(20), history.Some(20));
        var (a, b) = (Of(left), Of(right));
        var (fromA, fromB) = (a.Records.ToArray(), b.Records.ToArray());
        history.Again(fromB).ToList().ForEach(record => a.Merge(record));
        history.Again(fromA).ToList().ForEach(record => b.Merge(record));

        AssertEqual(a, b);
        AssertEqual(a, Of([.. left, .. right]));
    });

    [Fact]
    public void A_record_that_does_not_count_is_answered_with_the_one_that_does() => Hold(random =>
    {
        var history = new SchemaHistory(random);
        var registers = Of(history.Some(20));
        var record = history.Next();
        var (isNews, newer) = registers.Merge(record);

        Assert.Equal(isNews || newer is null, registers.Records.Contains(record));
        if (newer is not null)
        {
            Assert.Contains(newer, registers.Records);
            Assert.Equal(new SchemaMerge(false, newer), Of(newer).Merge(record));
        }
    });

    [Fact]
    public void Of_settings_the_latest_count_and_of_types_the_earliest()
    {
        var (week, forever) = (new RetentionPolicy("p", RetentionPolicy.WeekNs), new RetentionPolicy("p"));
        var registers = Of(
            new SchemaRecord.KeepPolicy("db", forever, At(3)), new SchemaRecord.KeepPolicy("db", week, At(2)),
            Field(FieldType.Float, at: 3), Field(FieldType.Integer, at: 2));

        Assert.Equal([new SchemaRecord.KeepPolicy("db", forever, At(3)), Field(FieldType.Integer, at: 2)], registers.Records);
    }

    [Fact]
    public void A_drop_ends_what_was_said_before_it_and_nothing_later()
    {
        SchemaRecord[] later = [new SchemaRecord.KeepDatabase("db", At(6)), new SchemaRecord.KeepPolicy("db", new RetentionPolicy("p"), At(6))];
        var drop = new SchemaRecord.DropDatabase("db", At(5));
        var registers = Of([new SchemaRecord.KeepDatabase("db", At(1)), new SchemaRecord.PreferPolicy("db", "p", At(1)), Field(FieldType.Float, at: 2), .. later, drop]);

        Assert.Equal([later[0], drop, later[1]], registers.Records);
        Assert.Equal(new SchemaMerge(false, drop), registers.Merge(new SchemaRecord.PreferPolicy("db", "q", At(4))));
    }

    [Fact]
    public void A_field_may_have_another_type_after_its_measurement_was_dropped_even_where_the_drop_is_not_known_yet()
    {
        var registers = Of(Field(FieldType.Integer, at: 1));
        var after = Field(FieldType.Float, at: 6, since: 5);

        Assert.True(registers.Merge(after).IsNews);
        Assert.True(registers.Merge(new SchemaRecord.DropMeasurement("db", "m", At(5))).IsNews);
        Assert.Equal(At(5).Packed, registers.SinceOf("db", "p", "m"));
        Assert.Equal(0ul, registers.SinceOf("db", "p", "n"));
        Assert.Contains(after, registers.Records);
    }

    [Fact]
    public void Drops_are_forgotten_after_ten_days_and_do_not_come_back()
    {
        var drop = new SchemaRecord.DropDatabase("db", At(5));
        var registers = Of(drop, new SchemaRecord.KeepDatabase("other", At(5)));

        registers.Forget(5 + (SchemaRegisters.KeptDays * DayMs));
        Assert.Contains(drop, registers.Records);

        registers.Forget(6 + (SchemaRegisters.KeptDays * DayMs));
        Assert.Equal(default, registers.Merge(drop));
        AssertEqual(Of(new SchemaRecord.KeepDatabase("other", At(5))), registers);
    }

    [Fact]
    public void Of_too_many_drops_the_oldest_is_forgotten()
    {
        var drops = Enumerable.Range(0, SchemaRegisters.MaxDrops + 1).Select(i => new SchemaRecord.DeletePoints("db", "FROM m", 0, 1, At(i + 1))).ToArray();
        var registers = Of(drops);

        AssertEqual(Of(drops[1..]), registers);
        Assert.Equal(default, registers.Merge(drops[0]));
        Assert.Equal(SchemaRegisters.MaxDrops, registers.Digests.Count);
    }

    private static SchemaRecord.KeepField Field(FieldType type, long at, long since = 0) => new("db", "p", "m", "f", type, At(since).Packed, At(at));

    private static SchemaRegisters Of(params SchemaRecord[] records)
    {
        var registers = new SchemaRegisters();
        records.ToList().ForEach(record => registers.Merge(record));
        return registers;
    }

    private static void AssertEqual(SchemaRegisters expected, SchemaRegisters actual)
    {
        Assert.Equal(expected.Records, actual.Records);
        Assert.Equal((expected.Digests.Root, expected.Digests.Count), (actual.Digests.Root, actual.Digests.Count));
    }

    private static void Hold(Action<Prng> law) =>
        Prop.ForAll(ArbMap.Default.ArbFor<ulong>(), seed => law(new Prng(seed))).Check(Seeded.Config.WithMaxTest(Soak.Times(500, 100_000)));
}
