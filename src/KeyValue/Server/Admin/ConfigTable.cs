using System.Net;
using Trefoil.KeyValue.Diagnostics;
using Trefoil.KeyValue.Engine.Log;
using Trefoil.KeyValue.Engine.Persistence;
using Trefoil.KeyValue.Engine.Store;
using Trefoil.Sharding;
using Trefoil.Sharding.Ranges;
using Trefoil.Sharding.Routing;
using static Trefoil.KeyValue.Server.Admin.ConfigEffects;
using static Trefoil.KeyValue.Server.Admin.ConfigParameter;
using static Trefoil.KeyValue.Server.Admin.SettingType;

namespace Trefoil.KeyValue.Server.Admin;

/// <summary>The settings that CONFIG SET can change, and Redis' parameters that are read-only or inert here.</summary>
/// <remarks>A node's settings table includes <see cref="Sections"/>, so each row is also a flag, a TOML key, a
/// variable, and a help and reference line. The rows are here because the engine also runs without a node.</remarks>
internal static class ConfigTable
{
    private static readonly SettingType Modes = OneOf("asynchronous", "quorum", "synchronous");

    public static IReadOnlyList<(string Title, ConfigParameter[] Parameters)> Sections { get; } =
    [
        ("Cluster", Cluster()), ("Redis clients", Clients()), ("Key memory", Memory()), ("Key persistence", Persistence()),
        ("Key replication", Replication()), ("Redis Cluster", RedisCluster()), ("Diagnostics", Diagnostics()),
        ("Assertions", [.. Ranges("assertion_")]), ("Time series", TimeSeries()),
    ];

    /// <summary>Every parameter, aliases included.</summary>
    public static IReadOnlyList<ConfigParameter> All { get; } =
    [
        .. Sections.SelectMany(section => section.Parameters).Concat(ReadOnlyParameters.All())
            .Concat(TuningHints.All()).Append(ShardStateSetting.Parameter)
            .SelectMany(row => row.Alias is null ? [row] : new[] { row, row with { Name = row.Alias, Summary = null } }),
    ];

    private static readonly Dictionary<string, ConfigParameter> ByName =
        All.ToDictionary(parameter => parameter.Name, StringComparer.OrdinalIgnoreCase);

    /// <summary>By key, which a row shares with its alias. Passwords stay out of the topology.</summary>
    private static readonly Dictionary<string, string> SharedNames = Sections
        .Where(section => section.Title != "Redis Cluster").SelectMany(section => section.Parameters)
        .Where(row => row is { Apply: not null, SharedKey: null, Name: not ("requirepass" or "primaryauth") })
        .Where(row => !NodeSettings.Names.Contains(row.Name)).ToDictionary(row => row.Key, row => row.Name);

    public static ConfigParameter? Find(string name) => ByName.GetValueOrDefault(name);

    /// <summary>Its main name if it is one of the <see cref="SharedSettings"/>; otherwise null.</summary>
    public static string? SharedNameOf(ConfigParameter parameter) => SharedNames.GetValueOrDefault(parameter.Key);

    private static ConfigParameter[] Cluster() =>
    [
        ClusterWide(PlacementSettings.Key, "Whether the cluster or an operator assigns slots and replicas.",
            OneOf(PlacementSettings.Auto, PlacementSettings.Manual), PlacementSettings.Manual,
            topology => topology.IsManaged() ? PlacementSettings.Auto : PlacementSettings.Manual)
            with { Stored = StoredPlacement },
        ClusterWide(PlacementSettings.ShardedKey, "With automatic placement, be a Redis Cluster with one shard per three nodes, not standalone.",
            YesNo, "no", topology => Format(topology.SettingOf(PlacementSettings.ShardedKey) is not null)) with
        {
            Stored = (_, value) => value == "yes" ? "true" : "",
            Conflict = (server, value) => StandaloneExit.Conflict(server.Member, value),
            Outcome = (server, value) => StandaloneExit.OutcomeAsync(server.Member, value),
        },
        ClusterWide(KeyMembers.ShardsKey,
            "Be a Redis Cluster with this many shards, or with one per machine (auto). Each node holds several.",
            TextOf(KeyMembers.ShardsForm, value => value.Length == 0 || KeyMembers.IsValid(value.ToLowerInvariant())
                ? null
                : $"argument must be {KeyMembers.ShardsForm}") with
            {
                Form = "auto|N",
                Normalize = value => value.ToLowerInvariant(),
            },
            "") with { Conflict = ShardsConflict },
        Range(PlacementSettings.ReplaceAfter),
        Range(PlacementSettings.KeyMinCopies),
        ClusterWide(FeatureLevel.Key, "Feature level. Level 5 lets nodes of release 0.5.0 join; `trefoil cluster upgrade` raises it.",
            Whole(FeatureLevel.Oldest, FeatureLevel.Newest), Format(FeatureLevel.Newest),
            topology => Format(FeatureLevel.Of(topology))),
        ClusterWide("migration_rate",
            "Maximum bytes per second that a node copies for slot migrations (0 = paced by its clients' load).",
            Size(0), "0") with { Name = "slot-migration-rate", Key = "slot_migration_rate" },
    ];

    private static ConfigParameter[] Clients() =>
    [
        Text("requirepass", "Password of the default user on all ports (empty = none). Use the same one on all nodes. "
            + "CONFIG SET changes it for the whole cluster or is refused. Other local users can see flags: "
            + "prefer the file or variable.",
            AnyText, s => s.Password, (server, value) => server.Guard.SetPassword(value))
                with { ConcernsSecurity = true },
        Text("primaryauth", "Password that this node gives to other nodes that lack its secret (empty = requirepass).",
            AnyText, s => s.PrimaryAuth, (server, value) => server.Settings.PrimaryAuth = value)
            with { Alias = "masterauth" },
        Text("acl-pubsub-default", "Channels of a user that ACL SETUSER creates or resets on this node.",
            OneOf("allchannels", "resetchannels"), s => s.DefaultChannels,
            (server, value) => server.Settings.DefaultChannels = value) with { ConcernsSecurity = true },
        Number("acllog-max-len", "Maximum entries in ACL LOG.", Whole(0, 10_000),
            server => server.Guard.Log, log => log.MaxEntries, (log, v) => log.MaxEntries = (int)v),
        Text("maxclients", "Maximum Redis client connections.", Whole(1, uint.MaxValue),
            s => Format(s.MaxClients), SetMaxClients) with { Key = "max_clients" },
        Number("timeout", "Seconds after which an idle Redis client is disconnected (0 = never).", Whole(0),
            s => s.IdleTimeoutSeconds, (s, v) => s.IdleTimeoutSeconds = (int)v),
        Number("busy-reply-threshold", "Milliseconds that a script runs before other clients get BUSY and may kill it (0 = never).",
            Whole(0), s => s.BusyReplyThresholdMs, (s, v) => s.BusyReplyThresholdMs = v) with { Alias = "lua-time-limit" },
        Number("lua-memory-limit", "Maximum memory of the Lua interpreter, and size of a script's reply. A container's limit may lower it.",
            Size(1 << 20, 1 << 30), s => s.LuaMemoryLimit, (s, v) => s.LuaMemoryLimit = v),
        Number("stream-node-max-entries", "Maximum entries in one block of a stream (0 = no limit).", Whole(0, long.MaxValue),
            s => s.StreamLimits.MaxEntries, (s, v) => s.StreamLimits = s.StreamLimits with { MaxEntries = v }),
        Number("stream-node-max-bytes", "Size at which a stream starts a new block (0 = no limit).", Size(0),
            s => s.StreamLimits.MaxBytes, (s, v) => s.StreamLimits = s.StreamLimits with { MaxBytes = v }),
        Text("tracking-table-max-keys",
            "Keys that client tracking remembers before it invalidates the oldest (0 = unlimited).",
            Whole(0), s => Format(s.TrackingTableMaxKeys), (server, value) =>
            {
                server.Settings.TrackingTableMaxKeys = ToNumber(value);
                server.Tracking.Trim();
            }),
        new("import-mode", "Suspend expiry and eviction while a sync tool copies keys in (see CLIENT IMPORT-SOURCE).",
            YesNo, "no", server => Format(server.Store.IsInImportMode),
            (server, value) => server.Store.IsInImportMode = value == "yes"),
        Number("tcp-keepalive", "Seconds between TCP keepalive probes to Redis clients (0 = off).", Whole(0),
            s => s.TcpKeepAliveSeconds, (s, v) => s.TcpKeepAliveSeconds = (int)v),
        Number("proto-max-bulk-len", "Maximum size of one argument or string value.", Size(1 << 20),
            s => s.Limits.MaxBulk, (s, v) => s.Limits = s.Limits with { MaxBulk = v }),
        Number("client-query-buffer-limit", "Maximum size of a Redis client's pending commands before it is disconnected.",
            Size(1 << 20), s => s.Limits.MaxQueryBuffer, (s, v) => s.Limits = s.Limits with { MaxQueryBuffer = v }),
        Text("client-output-buffer-limit", "Unread reply bytes at which a Redis client is disconnected: CLASS HARD SOFT SECONDS, repeated.",
            TextOf("groups of class, hard limit, soft limit and seconds, such as 'pubsub 32mb 8mb 60'", OutputLimits.Problem),
            OutputLimits.Show, OutputLimits.Apply),
        KeyEventsSetting.Row,
    ];

    /// <summary>The policy comes first: at start, rows are applied in order.</summary>
    private static ConfigParameter[] Memory() =>
    [
        Text("maxmemory-policy", "Eviction policy at maxmemory, as in Redis.",
            OneOf([.. EvictionPolicies.Names]) with { Form = "policy" },
            s => EvictionPolicies.NameOf(s.MaxMemoryPolicy), SetEvictionPolicy),
        Text("maxmemory", "Maximum memory for a node's keys and client buffers (0 = unlimited, or derived from a container's limit).",
            Size(0), s => Format(s.MaxMemory), SetMaxMemory),
        Number("maxmemory-samples", "Keys sampled for each eviction.", Whole(1),
            s => s.MaxMemorySamples, (s, v) => s.MaxMemorySamples = (int)v),
        Number("maxmemory-eviction-tenacity", "How long eviction may delay a command (10 = 0.5 ms, 100 = unlimited).",
            Whole(0, 100), s => s.EvictionTenacity, (s, v) => s.EvictionTenacity = (int)v),
        new("activedefrag", "Move keys out of sparse slabs in the background, so that their memory is released.",
            YesNo, "yes", server => Format(server.Memory.Upkeep.Defragments),
            (server, value) => server.Memory.Upkeep.Defragments = value == "yes"),
        Number("hll-sparse-max-bytes", "Size beyond which a HyperLogLog changes from the sparse to the dense encoding.",
            Size(0), s => s.HllSparseMaxBytes, (s, v) => s.HllSparseMaxBytes = v),
        Number("lfu-log-factor", "Growth of the LFU counter: a higher factor needs more accesses per step.", Whole(0),
            server => server.Store.Clock, clock => clock.LogFactor, (clock, v) => clock.LogFactor = (int)v),
        Number("lfu-decay-time", "Idle minutes after which a key's LFU counter drops by one (0 = never).", Whole(0),
            server => server.Store.Clock, clock => clock.DecayMinutes, (clock, v) => clock.DecayMinutes = (int)v),
        .. PackingSettings.Parameters,
    ];

    private static ConfigParameter[] Persistence() =>
    [
        new("appendfsync", "With replication_ack = received, when the key-value WAL is synced: before each reply, "
            + "every second, or by the kernel.",
            OneOf("everysec", "always", "no"), "everysec",
            server => SyncPolicies.NameOf(server.Storage?.Log.Policy ?? SyncPolicy.EverySecond),
            SetSyncPolicy),
        Text("save", "Snapshot schedule for keys: pairs of seconds and changes (empty = no automatic snapshots).",
            TextOf("pairs of seconds and changes such as '3600 1 60 10000'",
                value => SavePoint.Parse(value) is null ? "Invalid save parameters" : null),
            s => SavePoint.Show(s.SavePoints), (server, value) => server.Settings.SavePoints = SavePoint.Parse(value)!),
        Number("auto-aof-rewrite-percentage", "WAL size, in percent of the last snapshot, that triggers a new snapshot (0 = never).",
            Whole(0), s => s.LogRewritePercentage, (s, v) => s.LogRewritePercentage = (int)v),
        Number("auto-aof-rewrite-min-size",
            "Minimum WAL size for auto_aof_rewrite_percentage to apply. Up to 8 times that with large values.", Size(0),
            s => s.LogRewriteMinBytes, (s, v) => s.LogRewriteMinBytes = v),
    ];

    private static ConfigParameter[] Replication() =>
    [
        ClusterWide("replication_mode", "Write acknowledgement mode for keys: the primary alone, a majority, or all in-sync replicas.",
            Modes, "quorum", topology => NameOf(topology.WantedMode)),
        ClusterWide("replication_ack", "Whether a copy of a key counts on receipt, or once it is synced.",
            OneOf("received", "durable"), "durable", topology => topology.SyncsKeys() ? "durable" : "received")
            with { Conflict = AckConflict },
        Published(NodeSettings.ReplicaPriority, "A member with a lower number is preferred as primary (0 = last).",
            Whole(0), "100") with { Alias = "slave-priority" },
        ClusterWide(
            KeyMembers.ZoneSurvivalKey,
            "With shards and three or more zones, keep each copy in another zone. On in a cluster that was founded with a zone.",
            YesNo, "no"),
        ClusterWide(
            PrimaryPreference.ZoneKey, "Zone that is preferred for primaries, before replica_priority (empty = none).",
            AnyText, ""),
        Text("repl-backlog-size", "Size of the in-memory backlog from which a reconnecting replica catches up.", Size(1),
            s => Format(s.ReplicationBacklogBytes), SetBacklog),
        Number("min-replicas-to-write", "Refuse writes while fewer replicas than this are within min_replicas_max_lag (0 = off).",
            Whole(0), s => s.MinReplicasToWrite, (s, v) => s.MinReplicasToWrite = (int)v) with { Alias = "min-slaves-to-write" },
        Number("min-replicas-max-lag", "Maximum lag in seconds of a replica that counts for min_replicas_to_write (0 = off).",
            Whole(0), s => s.MinReplicasMaxLag, (s, v) => s.MinReplicasMaxLag = (int)v) with { Alias = "min-slaves-max-lag" },
        Flag("replica-serve-stale-data", "Serve reads on a replica that has lost contact with its primary.",
            s => s.ServesStaleData, (s, v) => s.ServesStaleData = v) with { Alias = "slave-serve-stale-data" },
    ];

    private static ConfigParameter[] RedisCluster() =>
    [
        Flag("cluster-require-full-coverage", "Refuse all key commands while any slot has no live owner.",
            s => s.RequireFullCoverage, (s, v) => s.RequireFullCoverage = v)
            .Then(server => server.Member.Refresh()) with
        {
            Get = server => Format(server.Settings.RequiresFullCoverageIn(server.Cluster.Topology)),
            ManagedDefault = "no",
        },
        Flag("cluster-allow-reads-when-down", "Serve reads of this node's slots while the cluster is down.",
            s => s.AllowReadsWhenDown, (s, v) => s.AllowReadsWhenDown = v),
        Text("cluster-preferred-endpoint-type", "How redirects and slot maps name a node.",
            OneOf("ip", "hostname", "unknown-endpoint"), s => s.EndpointType,
            (server, value) => server.Settings.EndpointType = value),
        Published(NodeSettings.Ip, "Address advertised to Redis clients only (empty = announce_host).",
            Host("an IP address or a host name", value => IsHostname(value) || IPAddress.TryParse(value, out _)
                ? null
                : "argument must be an IP address or a host name"), "") with { WasUnchecked = true },
        Published(NodeSettings.Port, "Port advertised to Redis clients only (0 = announce_resp_port).", Whole(0, 65535),
            "0"),
        Published(NodeSettings.Hostname, "Host name advertised to Redis clients (empty = announce_hostname).",
            Host("a host name", value => IsHostname(value)
                ? null
                : "Hostnames may only contain alphanumeric characters, hyphens or dots"), "") with
        {
            Get = server => server.Member.Published.Own(NodeSettings.Hostname)
                ?? server.Cluster.Topology.Find(server.Cluster.Self)?.Endpoints.Hostname ?? "",
            WasUnchecked = true,
        },
        new(NodeSettings.NodeTimeout, "If set, the least milliseconds before a dead or silent primary is replaced.",
            Whole(0), DefaultLeaseMs,
            server => server.Member.Published.Own(NodeSettings.NodeTimeout) ?? LeaseMs(server),
            SetNodeTimeout),
        Published(NodeSettings.AllowsMigration, "With manual placement, let this replica move to a primary that has lost its replicas.",
            YesNo, "yes"),
        Published(NodeSettings.MigrationBarrier, "Live replicas that must remain in the shard for this one to move.", Whole(0), "1"),
    ];

    private static ConfigParameter[] Diagnostics() =>
    [
        Number("slowlog-log-slower-than", "Microseconds from which a command enters the slow log (-1 = off).",
            Whole(-1, long.MaxValue), server => server.Diagnostics.SlowLog, log => log.Threshold,
            (log, v) => log.Threshold = v).Then(server => server.Diagnostics.LimitsChanged())
            with { Alias = "commandlog-execution-slower-than" },
        Number("slowlog-max-len", "Maximum entries in the slow log.", Whole(0, long.MaxValue),
            server => server.Diagnostics.SlowLog, log => log.MaxLength, (log, v) => log.MaxLength = v)
            with { Alias = "commandlog-slow-execution-max-len" },
        .. SizeLog("request", server => server.Diagnostics.Traffic.LargeRequests),
        .. SizeLog("reply", server => server.Diagnostics.Traffic.LargeReplies),
        new ConfigParameter("cluster-slot-stats-enabled", "Count time and bytes by slot for CLUSTER SLOT-STATS.", YesNo,
            "no", server => Format(server.Diagnostics.Traffic.CountsSlots),
            (server, value) => server.Diagnostics.Traffic.CountsSlots = value == "yes")
            .Then(server => server.Diagnostics.LimitsChanged()),
        Number("latency-monitor-threshold", "Milliseconds from which LATENCY records an event (0 = off).",
            Whole(0, long.MaxValue), server => server.Diagnostics.Latency, monitor => monitor.ThresholdMs,
            (monitor, v) => monitor.ThresholdMs = v).Then(server => server.Diagnostics.LimitsChanged()),
        new("latency-tracking", "Keep a latency histogram for each Redis command.", YesNo, "yes",
            server => Format(server.Statistics.TracksLatency),
            (server, value) => server.Statistics.TracksLatency = value == "yes"),
        Text("latency-tracking-info-percentiles", "Percentiles that INFO latencystats shows, separated by spaces.",
            TextOf("numbers from 0 to 100, separated by spaces", value => Percentiles(value) is null
                ? "The latency-tracking-info-percentiles configuration is invalid: percentiles must be in the range [0,100]"
                : null),
            s => string.Join(' ', s.LatencyPercentiles.Select(ShowPercentile)),
            (server, value) => server.Settings.LatencyPercentiles = Percentiles(value)!),
    ];

    private static ConfigParameter[] SizeLog(string what, Func<KeyValueServer, CommandLog> logOf) =>
    [
        Number($"commandlog-{what}-larger-than", $"Bytes from which a {what} enters COMMANDLOG (-1 = off).",
            Whole(-1, long.MaxValue), logOf, log => log.Threshold, (log, v) => log.Threshold = v)
            .Then(server =>
                server.Diagnostics.LimitsChanged()) with { Default = Format(CommandTraffic.DefaultThreshold) },
        Number($"commandlog-large-{what}-max-len", $"Maximum entries in COMMANDLOG's large-{what} log.",
            Whole(0, long.MaxValue), logOf, log => log.MaxLength, (log, v) => log.MaxLength = v),
    ];

    private static ConfigParameter[] TimeSeries() =>
    [
        .. Ranges("timeseries_"),
        ClusterWide(PointSettings.ModeKey, "Write acknowledgement mode for points, unless a request sets its consistency.",
            Modes, "quorum", topology => NameOf(PointSettings.ModeOf(topology))),
        ClusterWide(PointSettings.StrategyKey, $"Sharding strategy, fixed once the shards exist: {ShardingStrategy.Forms}.",
            TextOf(ShardingStrategy.Forms, value => ShardingStrategy.Parse(ShardingStrategy.Normalize(value)) is null
                ? $"argument must be {ShardingStrategy.Forms}"
                : null) with { Normalize = ShardingStrategy.Normalize },
            PointSettings.DefaultStrategy,
            topology => (topology.Placement?.Strategy ?? PointSettings.StrategyOf(topology)).ToText())
            with { Conflict = StrategyConflict },
    ];

    private static IEnumerable<ConfigParameter> Ranges(string prefix) =>
        RangeSettings.All.Where(setting => setting.Key.StartsWith(prefix, StringComparison.Ordinal)).Select(Range);

    private static ConfigParameter Range(RangeSetting setting) => ClusterWide(
        setting.Key, setting.Summary, Whole(setting.Min, setting.Max), Format(setting.Default),
        topology => Format(ShardCount(topology, setting) ?? setting.In(topology))) with
    {
        Conflict = (server, value) =>
            ShardCount(server.Cluster.Topology, setting) is { } shards && shards != ToNumber(value) ? ShardsExist(shards) : null,
    };

    private static SettingType Host(string expected, Func<string, string?> check) => TextOf(
        expected,
        value => value.Length > NodeEndpoints.MaxHostBytes
            ? $"argument must be at most {NodeEndpoints.MaxHostBytes} characters"
            : check(value));

    private static bool IsHostname(string text) => text.All(each => char.IsAsciiLetterOrDigit(each) || each is '-' or '.');
}
