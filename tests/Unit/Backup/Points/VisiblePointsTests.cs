using Trefoil.Backup.Points;
using Trefoil.TimeSeries.Export;
using Trefoil.TimeSeries.Model;
using Trefoil.TimeSeries.Schema;
using Xunit;
using static Trefoil.Unit.TimeSeries.Store.SeriesWorld;

namespace Trefoil.Unit.Backup.Points;

public sealed class VisiblePointsTests
{
    [Fact]
    public void Archived_values_whose_type_has_lost_are_restored_once_under_the_name_that_the_source_gave_them()
    {
        var schema = new MergedSchema();
        schema.Add(new SchemaRecord.KeepDatabase("d", At(1)));
        schema.Add(new SchemaRecord.KeepPolicy("d", new("p", 0, 0, 1), At(1)));
        schema.Add(new SchemaRecord.KeepField("d", "p", "m", "v", FieldType.Float, Since: 0, At(2)));
        var series = new PointBatch().Series;
        series.Begin("m"u8);
        series.Complete();
        Field loser = new(0, "v", FieldType.Integer), repaired = new(1, "v (conflicting integer)", FieldType.Integer);
        var record = new SeriesRecord
        {
            Name = new("d", "p", series.Key.ToArray()),
            Values = [new(1, loser, 4, null, 9), new(2, loser, 5, null, 9), new(2, repaired, 5, null, 9)],
        };

        new VisiblePoints(schema).Filter(record);

        Assert.Equal(
            [(repaired.Name, 4UL), (repaired.Name, 5UL)], record.Values.Select(value => (value.Field.Name, value.Bits)));
    }
}
