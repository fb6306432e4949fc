using System.Text;
using Trefoil.Primitives;
using Trefoil.Sharding;
using Trefoil.Sharding.Routing;
using Xunit;

namespace Trefoil.Unit.Sharding.Routing;

/// <summary>The table of strategies in the specification, with values that must never change: they say where points are.</summary>
public sealed class ShardPlacementTests
{
    private const long Hour = 3_600_000_000_000;
    private static readonly ulong Cpu = Hash64.Of(Encoding.UTF8.GetBytes("cpu"));

    [Fact]
    public void A_series_is_in_the_shard_of_its_id() =>
        Assert.Equal([0, 5, 15], new ulong[] { 16, 21, ulong.MaxValue }.Select(id => Of(new ShardingStrategy.BySeries(), 0, id, 77)));

    [Fact]
    public void All_series_of_a_measurement_are_in_the_shard_of_its_name() =>
        Assert.Equal(Of(new ShardingStrategy.ByMeasurement(), Cpu, 1, 0), Of(new ShardingStrategy.ByMeasurement(), Cpu, 2, Hour));

    [Fact]
    public void Times_fall_in_buckets_also_before_1970()
    {
        var strategy = new ShardingStrategy.ByTime(Hour);
        Assert.Equal([0, 0, 1, 0, 15, 15, 14], new long[] { 0, Hour - 1, Hour, 16 * Hour, -1, -Hour, -Hour - 1 }.Select(time => Of(strategy, 0, 3, time)));
        Assert.InRange(Of(strategy, 0, 0, long.MinValue), 0, 15);
        Assert.InRange(Of(new ShardingStrategy.ByTime(1), 0, 0, long.MinValue), 0, 15);
    }

    [Fact]
    public void Composite_adds_the_shards_of_series_and_time() =>
        Assert.Equal([3, 4, 2, 0], new (ulong Series, long Time)[] { (3, 0), (3, Hour), (3, -1), (15, Hour) }.Select(point => Of(new ShardingStrategy.Composite(Hour), 0, point.Series, point.Time)));

    private static int Of(ShardingStrategy strategy, ulong measurement, ulong series, long time) => new ShardPlacement(strategy, 16).ShardOf(measurement, series, time);
}
