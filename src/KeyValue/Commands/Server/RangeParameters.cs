using System.Globalization;
using Trefoil.KeyValue.Server;
using Trefoil.Sharding;
using Trefoil.Sharding.Ranges;
using Trefoil.Sharding.Routing;

namespace Trefoil.KeyValue.Commands.Server;

/// <summary>CONFIG parameters about who keeps assertions and time series. They are the cluster's: setting one on any node commits it for all.</summary>
internal static class RangeParameters
{
    public static IEnumerable<ConfigParameter> All =>
    [
        .. RangeSettings.All.Select(Number),
        Number(PlacementSettings.ReplaceAfter),
        ReplicationSettings.ForAll(
            "timeseries-replication-mode", PointSettings.ModeKey, topology => ReplicationSettings.NameOf(PointSettings.ModeOf(topology)), "asynchronous", "quorum", "synchronous"),
        ConfigParameter.Text("timeseries-strategy", _ => "", (_, _) => { }) with
        {
            Get = server => (server.Cluster.Topology.Placement?.Strategy ?? PointSettings.StrategyOf(server.Cluster.Topology)).ToText(),
            Check = (server, value) => ShardingStrategy.Parse(value) is not { } strategy ? $"argument must be {ShardingStrategy.Forms}"
                : server.Cluster.Topology.Placement is { } placement && placement.Strategy != strategy ? Defined(placement.ShardCount)
                : null,
            Commit = (server, value) => server.Cluster.ProposeAsync(
                request => new TopologyCommand.SetSetting(request, PointSettings.StrategyKey, value), CancellationToken.None),
        },
    ];

    private static ConfigParameter Number(RangeSetting setting)
    {
        var number = ConfigParameter.Integer(setting.Key.Replace('_', '-'), setting.Min, setting.Max, _ => 0, (_, _) => { });
        return number with
        {
            Get = server => (ShardsOf(server, setting) ?? setting.In(server.Cluster.Topology)).ToString(CultureInfo.InvariantCulture),
            Check = (server, value) => number.Check(server, value)
                ?? (ShardsOf(server, setting) is { } shards && shards != long.Parse(value, CultureInfo.InvariantCulture) ? Defined(shards) : null),
            Commit = (server, value) => server.Cluster.ProposeAsync(
                request => new TopologyCommand.SetSetting(request, setting.Key, long.Parse(value, CultureInfo.InvariantCulture).ToString(CultureInfo.InvariantCulture)),
                CancellationToken.None),
        };
    }

    /// <summary>The number of shards where the setting is about it and there are some.</summary>
    private static int? ShardsOf(KeyValueServer server, RangeSetting setting)
    {
        var map = Enum.GetValues<RangeKind>().Where(kind => RangeSettings.ShardsKey(kind) == setting.Key).Select(server.Cluster.Topology.MapOf).FirstOrDefault();
        return map is { ShardCount: > 0 } ? map.ShardCount : null;
    }

    private static string Defined(int shards) => $"this cluster has its {shards} shards already, and what it keeps is where they say; only a new cluster can be given others";
}
