using Trefoil.Sharding;
using Trefoil.Sharding.Routing;
using Trefoil.TimeSeries.Model;
using Trefoil.TimeSeries.Schema;
using Trefoil.TimeSeries.Store;
using Trefoil.Unit.TimeSeries.Store;
using Xunit;
using static Trefoil.Unit.TimeSeries.Store.SeriesWorld;

namespace Trefoil.Unit.TimeSeries.Ordering;

/// <summary>A store whose schema has a position.</summary>
public sealed class StoredSchemaTests : IDisposable
{
    private const string Db = SeriesWorld.Database, Autogen = RetentionPolicy.DefaultName;

    private readonly SeriesWorld _world = Open(new ShardPlacement(new ShardingStrategy.BySeries(), 1));

    public StoredSchemaTests() => Advance([]);

    public void Dispose() => _world.Dispose();

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Only_the_horizon_makes_it_forget_deletions(bool restartsCleanly)
    {
        SchemaRecord[] drops = [.. Enumerable.Range(1, 10_400).Select(n => new SchemaRecord.DropDatabase($"d{n}", At(n)))];
        Advance(drops);
        _world.Store.Expire(At((long)TimeSpan.FromDays(12).TotalMilliseconds));
        _world.Restart(restartsCleanly);
        Assert.Equal(10_400, _world.Store.Agreed!.Records.Count(record => record.IsDrop));
        Assert.Equal(At(400).Packed, _world.Store.Agreed.LastOverdue(nowMs: 0, SchemaRegisters.MaxDrops));

        Advance([], horizonMs: 400);
        _world.Restart(restartsCleanly);

        Assert.Equal(0, _world.Store.Agree(drops[..500], At(1)).Changed);
        Assert.Equal(10_000, _world.Store.Agreed!.Records.Count(record => record.IsDrop));
        Assert.Equal(At(400).Packed, _world.Store.Agreed.SinceOf("d1", Autogen, "m"));
    }

    [Fact]
    public void New_fields_share_an_entry_in_which_the_first_type_counts_and_a_statement_waits()
    {
        StoreChange[] changes =
            [Fields(FieldType.Text, "m"), Fields(FieldType.Float, "m", "n"), new StoreChange.CreateDatabase("e")];

        var plan = _world.Store.Schema.Plan(changes, At(5));

        Assert.Equal(2, plan.Results.Count);
        Assert.Equal(
            [("m", FieldType.Text), ("n", FieldType.Float)],
            SchemaEntry.Read(plan.Encode()).Cast<SchemaRecord.KeepField>().Select(field => (field.Measurement, field.Type)));
        Assert.Empty(_world.Store.Agreed!.Records.OfType<SchemaRecord.KeepField>());
    }

    [Fact]
    public void Fields_that_exceed_an_entry_take_several_and_then_none()
    {
        var change = Fields(FieldType.Float, [.. Enumerable.Range(0, 2500).Select(n => n + new string('m', 1000))]);

        var plans = Enumerable.Range(5, 4).Select(ms =>
        {
            var plan = _world.Store.Schema.Plan([change], At(ms));
            Advance(SchemaEntry.Read(plan.Encode()));
            return (plan.Results.Count, plan.NeedsCommit);
        });

        Assert.Equal([(0, true), (0, true), (1, true), (1, false)], plans.ToList());
        Assert.Equal(2500, _world.Store.Agreed!.Records.OfType<SchemaRecord.KeepField>().Count());
    }

    [Fact]
    public void A_repeated_create_is_committed_so_that_it_outdates_a_delayed_drop()
    {
        var plan = _world.Store.Schema.Plan([new StoreChange.CreateDatabase(Db)], At(5));
        var (after, _) = SchemaLog.Append(Topology.Empty, new(default, SchemaLog.MergedIndex, plan.Encode()));

        Assert.True(plan.NeedsCommit);
        Assert.IsType<CommandResult.Refused>(SchemaLog.Append(after, new(default, SchemaLog.MergedIndex, [1])).Item2);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_type_that_loses_keeps_its_values_beside_those_that_a_repair_has_brought(bool isFlushed)
    {
        _world.Merge(At(5).Packed, "m v=1i 1");
        var repaired = _world.Batch();
        repaired.Begin("m"u8);
        repaired.Series.Begin("m"u8);
        repaired.Series.Complete();
        repaired.Integer("v (conflicting integer)"u8, 2);
        repaired.End(2);
        _world.Store.Merge(Db, "", repaired, At(6).Packed);
        _world.Store.Commit();
        _world.Restart(cleanly: isFlushed);

        Advance([new SchemaRecord.KeepField(Db, Autogen, "m", "v", FieldType.Float, Since: 0, At(4))]);
        _world.Merge(At(7).Packed, "m v=3.5 3");
        _world.Restart(cleanly: isFlushed);

        Assert.EndsWith(": 3=3.5", _world.Read("m", "v").Trim());
        Assert.EndsWith(": 2=2", _world.Read("m", "v (conflicting integer)").Trim());
        Assert.EndsWith(": 1=1", _world.Read("m", "v (conflicting integer) (conflicting integer)").Trim());
        Assert.Equal(2, _world.Store.TypeConflicts.Count());
    }

    private static StoreChange.KeepFields Fields(FieldType type, params string[] measurements) =>
        new(Db, Autogen, [.. measurements.Select(name => new NewField(name, "v", type))]);

    private void Advance(IReadOnlyList<SchemaRecord> records, long horizonMs = 0)
    {
        var horizon = At(horizonMs).Packed;
        _world.Store.Schema.Advance(records, new(default, _world.Store.SchemaIndex + 1, horizon, horizon), At(1));
        _world.Store.Commit();
    }
}
