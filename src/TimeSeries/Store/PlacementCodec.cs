using System.Globalization;
using Trefoil.Primitives;
using Trefoil.Sharding;
using Trefoil.Sharding.Routing;

namespace Trefoil.TimeSeries.Store;

/// <summary>The placement of a store's points on disk, and in the words of a cluster file.</summary>
/// <remarks>A byte for the strategy, persisted: numbers stay; its duration in nanoseconds as u64, 0 if it has none; the number of shards as u32.</remarks>
internal static class PlacementCodec
{
    private const byte None = 0; // a store that has no shards yet
    private const byte BySeries = 1;
    private const byte ByMeasurement = 2;
    private const byte ByTime = 3;
    private const byte Composite = 4;

    public static void Write(ByteWriter writer, ShardPlacement? placement)
    {
        var (strategy, duration) = placement?.Strategy switch
        {
            null => (None, 0L),
            ShardingStrategy.BySeries => (BySeries, 0L),
            ShardingStrategy.ByMeasurement => (ByMeasurement, 0L),
            ShardingStrategy.ByTime(var length) => (ByTime, length),
            ShardingStrategy.Composite(var length) => (Composite, length),
            var other => throw new InvalidOperationException($"No such strategy: {other}"),
        };
        writer.Byte(strategy);
        writer.UInt64((ulong)duration);
        writer.UInt32((uint)(placement?.ShardCount ?? 0));
    }

    /// <summary>On bytes that are none the reader fails.</summary>
    public static ShardPlacement? Read(ref ByteReader reader)
    {
        var (kind, duration, shards) = (reader.Byte(), (long)reader.UInt64(), reader.UInt32());
        ShardingStrategy? strategy = kind switch
        {
            BySeries => new ShardingStrategy.BySeries(),
            ByMeasurement => new ShardingStrategy.ByMeasurement(),
            ByTime when duration > 0 => new ShardingStrategy.ByTime(duration),
            Composite when duration > 0 => new ShardingStrategy.Composite(duration),
            _ => null,
        };
        if (strategy is not null && shards is > 0 and <= ClusterFile.MaxShards)
        {
            return new ShardPlacement(strategy, (int)shards);
        }

        if (kind != None)
        {
            reader.Fail();
        }

        return null;
    }

    /// <summary>As an operator writes it; null is a store without shards.</summary>
    public static string Describe(ShardPlacement? placement)
    {
        var strategy = placement?.Strategy switch
        {
            null => null,
            ShardingStrategy.ByTime(var length) => string.Create(CultureInfo.InvariantCulture, $"{{ ByTime = {{ duration_nanos = {length} }} }}"),
            ShardingStrategy.Composite(var length) => string.Create(CultureInfo.InvariantCulture, $"{{ Composite = {{ time_duration_nanos = {length} }} }}"),
            var plain => $"\"{plain.GetType().Name}\"",
        };
        return strategy is null ? "no shards" : string.Create(CultureInfo.InvariantCulture, $"sharding_strategy = {strategy} and shard_count = {placement!.ShardCount}");
    }
}
