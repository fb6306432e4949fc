using Trefoil.Sharding.Routing;

namespace Trefoil.KeyValue.Server.Admin;

/// <summary>The CONFIG parameter for the states of time-series shards.</summary>
internal static class ShardStateSetting
{
    public static ConfigParameter Parameter { get; } = new(
        ShardStates.Key.Replace('_', '-'), null,
        SettingType.TextOf(ShardStates.Form, value => ShardStates.Parse(value) is null ? $"argument must be {ShardStates.Form}" : null)
            with
        { Normalize = value => value.StartsWith(ShardStates.Change) ? value : $"{ShardStates.Parse(value)}" },
        "", Get)
    {
        ClusterKey = ShardStates.Key,
        Conflict = Conflict,
        IsState = true,
        Reason = "A new cluster has no time-series shards yet. Use `trefoil ts set-shards`",
    };

    public static string Get(KeyValueServer server) => server.Cluster.ShardStatesText;

    private static string? Conflict(KeyValueServer server, string value) => server.Cluster.Topology switch
    {
        _ when server.Cluster.ShardStatesRefusal is { } refusal => refusal,
        _ when value.Length == 0 => null,
        { Placement: null } => "there are no shards yet: create a database first",
        { Placement.ShardCount: var count } when ShardStates.Parse(value)!.Last >= count =>
            $"the shards go from 0 to {count - 1}",
        _ => null,
    };
}
