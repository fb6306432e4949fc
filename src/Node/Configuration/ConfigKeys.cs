using Trefoil.Sharding;
using Trefoil.Sharding.Ranges;
using Trefoil.Sharding.Routing;

namespace Trefoil.Node.Configuration;

/// <summary>The table of configuration keys, from which TOML, environment, flags, help and documentation derive.</summary>
public static class ConfigKeys
{
    /// <summary>Every key, in the order in which help prints them.</summary>
    public static IReadOnlyList<ConfigKey> All { get; } =
    [
        new ConfigKey.Text("cluster_name", "nodes of other names refuse this one; fixed by the first start on a data directory",
            c => c.ClusterName, (c, v) => c with { ClusterName = v }),
        new ConfigKey.Text("data_dir", "where this node keeps its identity, logs and data",
            c => c.DataDir, (c, v) => c with { DataDir = v }),
        new ConfigKey.Text("bind", "the address every listener binds to",
            c => c.Bind, (c, v) => c with { Bind = v }),
        new ConfigKey.Text("announce_host", "the address told to clients and other nodes; empty: bind, or for 0.0.0.0 one of this machine",
            c => c.AnnounceHost, (c, v) => c with { AnnounceHost = v }),
        new ConfigKey.Text("announce_hostname", "a host name shown beside the address in CLUSTER NODES and SLOTS",
            c => c.AnnounceHostname, (c, v) => c with { AnnounceHostname = v }),
        Port("resp_port", "Redis clients", c => c.RespPort, (c, v) => c with { RespPort = v }),
        Port("api_port", "HTTP API, if assertions are on", c => c.ApiPort, (c, v) => c with { ApiPort = v }),
        Port("gateway_port", "gateway: HTTP to the whole cluster, if gateway is on", c => c.GatewayPort, (c, v) => c with { GatewayPort = v }),
        Port("rpc_port", "node to node: Raft, topology, gRPC; TCP", c => c.RpcPort, (c, v) => c with { RpcPort = v }),
        Port("swim_port", "node to node: membership, UDP and TCP", c => c.SwimPort, (c, v) => c with { SwimPort = v }),
        Port("line_protocol_port", "clients of InfluxDB 1.x, if time series are on",
            c => c.LineProtocolPort, (c, v) => c with { LineProtocolPort = v }),
        .. Announcement.Keys,
        new ConfigKey.Addresses("seeds", "RESP addresses of nodes whose cluster to join; founding one needs a majority of them",
            (c, v) => c with { Seeds = v }),
        new ConfigKey.Flagged("bootstrap", "found a cluster of one on an empty data directory; false: wait to be taken in",
            c => c.Bootstrap, (c, v) => c with { Bootstrap = v }),
        new ConfigKey.Text("placement", "who assigns slots and replicas in a new cluster: the cluster or an operator",
            c => c.Placement, (c, v) => c with { Placement = v }, PlacementSettings.Auto, PlacementSettings.Manual),
        new ConfigKey.Flagged("sharded", "a new managed cluster has one shard of keys per three nodes, not one in all",
            c => c.Sharded, (c, v) => c with { Sharded = v }),
        ClusterNumber(PlacementSettings.ReplaceAfter),
        new ConfigKey.Number(FeatureLevel.Key, "of a cluster that this node founds; 1 lets nodes of release 0.1.0 join",
            FeatureLevel.First, FeatureLevel.Newest, c => c.FeatureLevel, (c, v) => c with { FeatureLevel = v }),
        new ConfigKey.Text("zone", "failure domain: copies and voters are spread over zones",
            c => c.Zone, (c, v) => c with { Zone = v }),
        new ConfigKey.Text("secret", "authenticates every packet between nodes (HMAC-SHA256); the same on all; empty: none",
            c => c.Secret, (c, v) => c with { Secret = v }),
        new ConfigKey.Text("swim_profile", "timing of failure detection",
            c => c.SwimProfile, (c, v) => c with { SwimProfile = v }, "lan", "wan", "local"),
        new ConfigKey.Number("swim_probe_interval_ms", "time between probes of the failure detector; 0: the profile's",
            0, 60_000, c => c.SwimProbeIntervalMs, (c, v) => c with { SwimProbeIntervalMs = v }),
        new ConfigKey.Number("swim_suspicion_timeout_ms", "least time until a suspect is declared dead; 0: the profile's",
            0, 600_000, c => c.SwimSuspicionTimeoutMs, (c, v) => c with { SwimSuspicionTimeoutMs = v }),
        new ConfigKey.Number("election_timeout_ms", "a Raft election begins after one to two times this much silence",
            30, 20_000, c => c.ElectionTimeoutMs, (c, v) => c with { ElectionTimeoutMs = v }),
        new ConfigKey.Number("lease_ms", "a primary's lease, which a failover waits out; fixed when a cluster is founded",
            300, 60_000, c => c.LeaseMs, (c, v) => c with { LeaseMs = v }),
        new ConfigKey.Number("shutdown_delay_ms", "after SIGTERM, keep serving for so long while /readyz and /health say 503",
            0, 15_000, c => c.ShutdownDelayMs, (c, v) => c with { ShutdownDelayMs = v }),
        new ConfigKey.Text("cluster_file", "a static map (cluster.toml) instead of membership and consensus",
            c => c.ClusterFile, (c, v) => c with { ClusterFile = v }),
        new ConfigKey.Text("node_id", "which of the cluster file's nodes this one is, so that all may share one file; empty: the file says",
            c => c.NodeId, (c, v) => c with { NodeId = v }),
        new ConfigKey.Number("max_clients", "client connections at once; one more is refused with an error", 1, 1_000_000,
            c => c.MaxClients, (c, v) => c with { MaxClients = v }),
        new ConfigKey.Text("maxmemory", "bytes that keys and buffers may take, as 500mb or 2gb; 0: no limit",
            c => c.MaxMemory, (c, v) => c with { MaxMemory = v }),
        new ConfigKey.Text("maxmemory_policy", "which keys go when that is reached: Redis' names",
            c => c.MaxMemoryPolicy, (c, v) => c with { MaxMemoryPolicy = v }),
        .. ResourceLimits.Keys,
        new ConfigKey.Flagged("appendonly", "log every change of a key before it is acknowledged; false: a crash loses what the last snapshot has not",
            c => c.AppendOnly, (c, v) => c with { AppendOnly = v }),
        new ConfigKey.Text("appendfsync", "when the log of keys is synced: before each reply, every second, or when the kernel likes",
            c => c.AppendFsync, (c, v) => c with { AppendFsync = v }, "always", "everysec", "no"),
        new ConfigKey.Text("save", "snapshot of the keys after so many seconds and changes, in pairs; empty: only when asked",
            c => c.Save, (c, v) => c with { Save = v }),
        new ConfigKey.Text("replication_mode", "who acknowledges a write before its client hears back, in a cluster that this node founds; later: CONFIG SET replication-mode",
            c => c.ReplicationMode, (c, v) => c with { ReplicationMode = v }, "asynchronous", "quorum", "synchronous"),
        new ConfigKey.Text("replication_ack", "when a copy counts: in the replica's memory and kernel, or on its disk; as replication_mode",
            c => c.ReplicationAck, (c, v) => c with { ReplicationAck = v }, "received", "durable"),
        new ConfigKey.Automatic("assertions", "assertions and their HTTP API on api_port; auto: wherever the bundled RocksDB loads",
            c => c.Assertions, (c, v) => c with { Assertions = v }),
        .. Ranges("assertion_"),
        .. ClaimLimits.Keys,
        new ConfigKey.Flagged("gateway", "be a gateway too: HTTP clients reach the whole cluster through gateway_port",
            c => c.Gateway, (c, v) => c with { Gateway = v }),
        new ConfigKey.Text("cors_origins", "gateway: origins whose pages may use it from a browser, as https://app.example, separated by commas; *: all; empty: none",
            c => string.Join(',', c.HttpGateway.CorsOrigins), WithOrigins),
        new ConfigKey.Number("read_rate", "gateway: reads a second of one client, twice as many at once; 0: no limit", 0, 1_000_000,
            c => c.HttpGateway.ReadsPerSecond, (c, v) => c with { HttpGateway = c.HttpGateway with { ReadsPerSecond = v } }),
        new ConfigKey.Number("write_rate", "gateway: as read_rate, of writes", 0, 1_000_000,
            c => c.HttpGateway.WritesPerSecond, (c, v) => c with { HttpGateway = c.HttpGateway with { WritesPerSecond = v } }),
        new ConfigKey.Automatic("timeseries", "time series and line_protocol_port, where clients of InfluxDB 1.x connect; auto: wherever the bundled RocksDB loads",
            c => c.TimeSeries, (c, v) => c with { TimeSeries = v }),
        .. Ranges("timeseries_"),
        new ConfigKey.Text(PointSettings.ModeKey, "how many owners of a point acknowledge it before its client hears back; as replication_mode",
            c => c.RangeSetting(PointSettings.ModeKey, "quorum"), (c, v) => c.With(PointSettings.ModeKey, v), "asynchronous", "quorum", "synchronous"),
        new ConfigKey.Text(PointSettings.StrategyKey, "what decides the shard of a point, in a cluster that has none yet: " + ShardingStrategy.Forms,
            c => c.RangeSetting(PointSettings.StrategyKey, PointSettings.DefaultStrategy), (c, v) => c.With(PointSettings.StrategyKey, v))
        {
            Check = value => ShardingStrategy.Parse(value) is null ? $"{PointSettings.StrategyKey} must be {ShardingStrategy.Forms}, not '{value}'" : null,
        },
        .. PointLimits.Keys,
        .. HintKeys.All,
        new ConfigKey.Text("log_level", "least severe level that is logged",
            c => c.LogLevel, (c, v) => c with { LogLevel = v }, "debug", "info", "warn", "error"),
    ];

    /// <summary>The keys of a gateway that is a process of its own.</summary>
    public static IReadOnlyList<ConfigKey> OfGateway { get; } =
    [
        new ConfigKey.Addresses("seeds", "RESP addresses of some nodes of the cluster; one that answers is enough",
            (c, v) => c with { Seeds = v }),
        Find("bind")!,
        Port("resp_port", "Redis clients that know nothing of clusters", c => c.RespPort, (c, v) => c with { RespPort = v }),
        new ConfigKey.Text("password", "what the nodes ask Redis clients for, and the gateway therefore too; empty: nothing",
            c => c.Password, (c, v) => c with { Password = v }),
        Find("max_clients")!,
        .. ResourceLimits.Keys,
        Port("gateway_port", "HTTP API of the whole cluster", c => c.GatewayPort, (c, v) => c with { GatewayPort = v }),
        Find("cors_origins")!,
        Find("read_rate")!,
        Find("write_rate")!,
        Find("shutdown_delay_ms")!,
        Find("log_level")!,
    ];

    /// <summary>A node's key of this name, or null.</summary>
    public static ConfigKey? Find(string name) => All.FirstOrDefault(key => key.Name == name);

    private static NodeConfig WithOrigins(NodeConfig config, string origins) => config with
    {
        HttpGateway = config.HttpGateway with { CorsOrigins = origins.Split(',', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries) },
    };

    /// <summary>What a cluster that this node founds is told of ranges.</summary>
    private static IEnumerable<ConfigKey> Ranges(string prefix) => RangeSettings.All.Where(setting => setting.Key.StartsWith(prefix, StringComparison.Ordinal)).Select(ClusterNumber);

    private static ConfigKey.Number ClusterNumber(RangeSetting setting) =>
        new(
            setting.Key, setting.Summary + "; as replication_mode", setting.Min, setting.Max, c => c.RangeSetting(setting), (c, v) => c.With(setting, v));

    private static ConfigKey.Number Port(
        string name, string summary, Func<NodeConfig, int> get, Func<NodeConfig, int, NodeConfig> with) =>
        new(name, "port: " + summary, 1, 65535, get, with);
}
