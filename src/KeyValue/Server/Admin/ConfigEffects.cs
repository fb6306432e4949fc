using System.Globalization;
using Trefoil.Http;
using Trefoil.KeyValue.Engine.Log;
using Trefoil.KeyValue.Engine.Store;
using Trefoil.Sharding;
using Trefoil.Sharding.Ranges;
using static Trefoil.KeyValue.Server.Admin.SettingType;

namespace Trefoil.KeyValue.Server.Admin;

/// <summary>The readers, checks and effects that are too long for a row of <see cref="ConfigTable"/>.</summary>
internal static class ConfigEffects
{
    public const string DefaultLeaseMs = "1500";

    /// <summary>The mode's name in commands, configuration and INFO.</summary>
    public static string NameOf(ReplicationMode mode) => mode.ToString().ToLowerInvariant();

    public static void SetMaxClients(KeyValueServer server, string value)
    {
        var asked = Math.Min(ToNumber(value), int.MaxValue);
        server.Settings.Asked["maxclients"] = value;
        server.Settings.MaxClients = (int)Math.Min(asked, server.Settings.ClientRoom);
        if (server.Settings.MaxClients < asked)
        {
            server.Warn(Descriptors.Lowered("maxclients", asked, server.Settings.MaxClients));
        }
    }

    /// <summary>Under a memory limit, keys get three quarters of the room at most. The rest is for holes and buffers.</summary>
    public static void SetMaxMemory(KeyValueServer server, string value)
    {
        var (settings, asked, room) = (server.Settings, ToNumber(value), server.Settings.MemoryRoom);
        settings.Asked["maxmemory"] = value;
        settings.MaxMemory = room == 0 ? asked : Math.Min(asked == 0 ? long.MaxValue : asked, room / 4 * 3);
        if (settings.MaxMemory != asked && (asked > 0 || server.Clients.Count > 0))
        {
            server.Warn($"maxmemory is lowered from {(asked > 0 ? asked : "unlimited")} to {settings.MaxMemory} to fit "
                + "the memory limit of this process. Raise the container's limit to store more");
        }

        server.MaxMemoryChanged(asked == 0 ? 0 : settings.MaxMemory);
    }

    /// <summary>As in Redis, keys keep their access bits when the policy changes their meaning. Before the first client
    /// the bits are reset, because a node applies its settings after loading its keys.</summary>
    public static void SetEvictionPolicy(KeyValueServer server, string value)
    {
        var (policy, clock) = (EvictionPolicies.Parse(value)!.Value, server.Store.Clock);
        server.Settings.MaxMemoryPolicy = policy;
        clock.IsUsed = policy.UsesClock();
        if (clock.CountsAccesses != policy.IsFrequency())
        {
            clock.CountsAccesses = policy.IsFrequency();
            if (server.Clients.Count == 0)
            {
                server.Store.RestartClocks();
            }
        }
    }

    /// <summary>Values below 16 KiB are raised to 16 KiB, as in Redis.</summary>
    public static void SetBacklog(KeyValueServer server, string value)
    {
        server.Settings.ReplicationBacklogBytes = Math.Max(ToNumber(value), 16 * 1024);
        server.Storage?.Log.BacklogLimit = server.Member.BacklogBytes;
    }

    public static string LeaseMs(KeyValueServer server) => server.Cluster.Topology.SettingOf("lease_ms") ?? DefaultLeaseMs;

    public static void SetNodeTimeout(KeyValueServer server, string value) =>
        server.Member.Published.Set(NodeSettings.NodeTimeout, value);

    public static void SetSyncPolicy(KeyValueServer server, string value) =>
        server.Storage?.Log.Policy =
            server.Cluster.NeedsSyncedLog ? SyncPolicy.Always : SyncPolicies.Parse(value)!.Value;

    /// <summary>Without a WAL nothing becomes durable, so no write would be acknowledged.</summary>
    public static string? AckConflict(KeyValueServer server, string value) =>
        value == "durable" && server.Storage is not { Log.IsWritten: true }
            ? "copies cannot be durable while appendonly is no"
            : null;

    public static string? ShardsConflict(KeyValueServer server, string value) =>
        value.Length == 0 || server.Cluster.Topology.SettingOf(PlacementSettings.ShardedKey) is not null
            ? null
            : "this cluster is not sharded. 'trefoil cluster manage --shards' converts it";

    public static string StoredPlacement(Topology topology, string value) =>
        value != PlacementSettings.Auto ? value
        : topology.IsManaged() ? topology.SettingOf(PlacementSettings.Key)! : PlacementSettings.Converting;

    public static string? StrategyConflict(KeyValueServer server, string value) =>
        server.Cluster.Topology.Placement is { } placement && placement.Strategy != ShardingStrategy.Parse(value)
            ? ShardsExist(placement.ShardCount)
            : null;

    /// <summary>The number of existing shards, if the setting is a shard count and there are some.</summary>
    public static int? ShardCount(Topology topology, RangeSetting setting) => Enum.GetValues<RangeKind>()
        .Where(kind => RangeSettings.ShardsKey(kind) == setting.Key).Select(topology.MapOf).FirstOrDefault()
        is { ShardCount: > 0 } map ? map.ShardCount : null;

    public static string ShardsExist(int shards) =>
        $"this cluster has its {shards} shards already; the setting can only be changed in a new cluster";

    /// <summary>Formats a percentile for CONFIG and INFO.</summary>
    public static string ShowPercentile(double percentile) => percentile.ToString("0.######", CultureInfo.InvariantCulture);

    public static double[]? Percentiles(string text)
    {
        var numbers = Array.ConvertAll(
            text.Split(' ', StringSplitOptions.RemoveEmptyEntries),
            word => double.TryParse(word, NumberStyles.Float, CultureInfo.InvariantCulture, out var number) ? number : -1);
        return numbers.Any(number => number is < 0 or > 100) ? null : numbers;
    }
}
