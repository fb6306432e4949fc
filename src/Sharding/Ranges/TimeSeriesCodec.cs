using Trefoil.Primitives;
using Trefoil.Sharding.Routing;

namespace Trefoil.Sharding.Ranges;

/// <summary>The bytes of what a topology says about time series.</summary>
internal static class TimeSeriesCodec
{
    private const byte Keeps = 1;
    private const byte Away = 2;

    /// <summary>Whether it says anything: one that does not has the bytes it had before there were any.</summary>
    public static bool IsNeeded(Topology topology) => topology.Placement is not null || Array.Exists(topology.Members, node => node.KeepsTimeSeries || node.IsAway);

    public static void WritePart(ByteWriter writer, Topology topology)
    {
        foreach (var node in topology.Members)
        {
            writer.Byte((byte)((node.KeepsTimeSeries ? Keeps : 0) | (node.IsAway ? Away : 0)));
        }

        writer.Bool(topology.Placement is not null);
        if (topology.Placement is { } placement)
        {
            WriteStrategy(writer, placement.Strategy);
            RangeCodec.Write(writer, topology.TimeSeries);
        }
    }

    public static Topology ReadPart(ref ByteReader reader, Topology topology)
    {
        var members = new NodeRecord[topology.Members.Length];
        for (var i = 0; i < members.Length; i++)
        {
            var flags = reader.Count(Keeps | Away);
            members[i] = topology.Members[i] with { KeepsTimeSeries = (flags & Keeps) != 0, IsAway = (flags & Away) != 0 };
        }

        var read = topology with { Members = members };
        if (reader.Bool())
        {
            var strategy = ReadStrategy(ref reader);
            var shards = RangeCodec.ReadMap(ref reader);
            read = read with { TimeSeries = shards, Placement = new ShardPlacement(strategy, shards.ShardCount) };
        }

        if (!IsNeeded(read))
        {
            reader.Fail(); // Equal topologies have equal bytes.
        }

        return read;
    }

    public static void WriteStrategy(ByteWriter writer, ShardingStrategy strategy)
    {
        var (kind, duration) = strategy switch
        {
            ShardingStrategy.BySeries => (0, 0),
            ShardingStrategy.ByMeasurement => (1, 0),
            ShardingStrategy.ByTime(var nanos) => (2, nanos),
            ShardingStrategy.Composite(var nanos) => (3, nanos),
            _ => throw new ArgumentException($"Not a strategy with bytes: {strategy}", nameof(strategy)),
        };
        writer.Byte((byte)kind);
        if (kind >= 2)
        {
            writer.Varint((ulong)duration);
        }
    }

    public static ShardingStrategy ReadStrategy(ref ByteReader reader)
    {
        var kind = reader.Count(3);
        var duration = kind >= 2 ? reader.Varint() : 1;
        if (duration is 0 or > long.MaxValue)
        {
            reader.Fail();
        }

        return kind switch
        {
            0 => new ShardingStrategy.BySeries(),
            1 => new ShardingStrategy.ByMeasurement(),
            2 => new ShardingStrategy.ByTime((long)duration),
            _ => new ShardingStrategy.Composite((long)duration),
        };
    }
}
