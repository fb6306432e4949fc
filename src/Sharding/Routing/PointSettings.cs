namespace Trefoil.Sharding.Routing;

/// <summary>What the cluster's settings say of time series beside who keeps them (<see cref="Ranges.RangeSettings"/>). Names once published stay.</summary>
internal static class PointSettings
{
    /// <summary>How writes are acknowledged unless one asks for something else: asynchronous, quorum or synchronous.</summary>
    public const string ModeKey = "timeseries_replication_mode";

    /// <summary>Which shard a point is in, in a cluster that has no shards yet. Later it changes nothing.</summary>
    public const string StrategyKey = "timeseries_strategy";

    /// <summary>The strategy where nobody has set one, as <see cref="ShardingStrategy.Parse"/> reads it.</summary>
    public const string DefaultStrategy = nameof(ShardingStrategy.BySeries);

    /// <summary>The mode that holds in a cluster.</summary>
    public static ReplicationMode ModeOf(Topology topology)
    {
        return ShardRules.Parse(topology.SettingOf(ModeKey)) ?? ReplicationMode.Quorum;
    }

    /// <summary>The strategy with which a cluster defines its shards.</summary>
    public static ShardingStrategy StrategyOf(Topology topology)
    {
        return ShardingStrategy.Parse(topology.SettingOf(StrategyKey) ?? DefaultStrategy) ?? new ShardingStrategy.BySeries();
    }

    /// <summary>Why a setting may not have this value; null when it may, or is none of these.</summary>
    public static string? Problem(string key, string value) => (key, value) switch
    {
        (_, "") => null,
        (ModeKey, _) when ShardRules.Parse(value) is null => $"ERR {ModeKey} must be asynchronous, quorum or synchronous",
        (StrategyKey, _) when ShardingStrategy.Parse(value) is null => $"ERR {StrategyKey} must be {ShardingStrategy.Forms}",
        _ => null,
    };
}
