using Trefoil.Assertions.Engine;
using Trefoil.Assertions.Lenses;
using Trefoil.Http;
using Trefoil.KeyValue.Server;
using Trefoil.KeyValue.Server.Admin;
using Trefoil.Sharding;
using Trefoil.TimeSeries.Query;
using Trefoil.TimeSeries.Store;
using static Trefoil.KeyValue.Server.Admin.SettingType;
using static Trefoil.Node.Configuration.ConfigKey;

namespace Trefoil.Node.Configuration;

/// <summary>The settings table. Flags, TOML keys, variables, CONFIG, help and the reference derive from it.</summary>
/// <remarks>Settings in this file need a restart. Those that CONFIG SET can change come from the key-value engine's
/// <see cref="ConfigTable"/>. Each setting is declared in only one of the two files.</remarks>
internal static class ConfigKeys
{
    /// <summary>A line yields up to two records, and a batch must fit in the disk and peer queues.</summary>
    private const int MaxBatchLines = 32_000;

    /// <summary>Well below 65 536, since stored keys number fields with 16 bits.</summary>
    private const int MaxFields = 30_000;

    internal static ILookup<string, ConfigKey> Sections { get; } = new (string Title, ConfigKey[] Keys)[]
    {
        ("Node", Node()), ("Addresses", Network()), ("Cluster", Cluster()), ("Timing", Timings()), ("HTTP", Http()),
        ("Gateway", Gateway()), ("Assertions", Assertions()), ("Time series", TimeSeries()), ("Hinted handoff", Hints()),
        ("Key persistence", Persistence()), ("Security", SecuritySettings.Keys), ("OpenTelemetry", Otlp()),
    }
    .Concat(ConfigTable.Sections.Select(part => (part.Title, Keys: Array.ConvertAll(part.Parameters, TypedKey.Of))))
    .SelectMany(section => section.Keys, (section, key) => (section.Title, Key: key))
    .ToLookup(row => row.Title, row => row.Key);

    /// <summary>Every key, in the order in which help prints them.</summary>
    public static IReadOnlyList<ConfigKey> All { get; } = [.. Sections.SelectMany(section => section)];

    /// <summary>The keys of a gateway that runs as a separate process.</summary>
    public static IReadOnlyList<ConfigKey> OfGateway { get; } =
    [
        Find("seeds")! with { Summary = "RESP addresses of cluster nodes. One reachable node is enough." },
        Find("bind")!,
        Find("resp_port")! with { Summary = "Port for Redis clients without cluster support." },
        Find("gateway_port")! with { Summary = "Port for the HTTP API of the whole cluster." },
        new Text("password", "The nodes' requirepass. Redis clients must then log in, with it or as a user (empty = none).",
            c => c.Password, (c, v) => c with { Password = v }),
        Find("certs_dir")!, Find("tls_mode")!, Find("secret")!,
        Find("max_clients")!, Find("client_query_buffer_limit")!,
        .. Sections["HTTP"],
        Find("public_metrics")!, Find("trusted_proxies")!,
        Find("cors_origins")!, Find("read_rate")!, Find("write_rate")!, Find("shutdown_delay_ms")!, Find("log_level")!,
        Find("log_format")!, .. Sections["OpenTelemetry"],
    ];

    /// <summary>The node key with this name, or null.</summary>
    public static ConfigKey? Find(string name) => All.FirstOrDefault(key => key.Name == name);

    /// <summary>The name of the first key with this prefix and suffix that is not at its default, or null.</summary>
    internal static string? FirstChanged(NodeConfig config, string prefix, string suffix) => All.FirstOrDefault(key =>
        key.Name.StartsWith(prefix, StringComparison.Ordinal) && key.Name.EndsWith(suffix, StringComparison.Ordinal)
        && key.Show(config) != key.Default)?.Name;

    /// <summary>The settings unknown to the engine, as read-only CONFIG parameters. Omits secrets.</summary>
    internal static ConfigParameter[] ReadOnlyParameters(NodeConfig config) =>
    [
        .. All.Where(key => key.Parameter is null && !key.IsSecret)
            .Select(key => ConfigParameter.Fixed(key.ParameterName, _ => key.ValueIn(config)) with
            {
                Reason = ConfigParameter.RestartWith(key.Name),
            }),
    ];

    private static ConfigKey[] Node() =>
    [
        new Text("data_dir", "Directory for this node's identity, logs and data.",
            c => c.DataDir, (c, v) => c with { DataDir = v }),
        Long("disk_reserve", "Free disk space below which writes are refused (0 = an eighth of the disk, at most 256mb).",
            Size(0, 1L << 50), c => c.DiskReserve, (c, v) => c with { DiskReserve = v }),
        Long("archive_wal_size", "Disk space for WAL files that the archiver has not stored yet (0 = keep none).",
            Size(0, 1L << 50), c => c.ArchiveWalSize, (c, v) => c with { ArchiveWalSize = v }),
        new Text("log_level", "Lowest severity that is logged.",
            c => c.LogLevel, (c, v) => c with { LogLevel = v }, "debug", "info", "warn", "error"),
        new Text("log_format", "Format of the log on stdout: lines of text, or one JSON object per line.",
            c => c.LogFormat, (c, v) => c with { LogFormat = v }, "text", "json"),
        new Number("shutdown_delay_ms", "Time to keep serving after SIGTERM while /readyz and /health return 503.",
            0, 15_000, c => c.ShutdownDelayMs, (c, v) => c with { ShutdownDelayMs = v }),
        new Number("io_threads", "Threads that run Redis commands, on Linux (0 = half of the cores, from 1 to 8).",
            0, CommandThreads.Max, c => c.IoThreads, (c, v) => c with { IoThreads = v }),
    ];

    private static ConfigKey[] Network() =>
    [
        new Text("bind", "IP address that all listeners bind to. ADDRESS/0 means every address of its family.",
            c => c.Bind, (c, v) => c with { Bind = Announcement.Widened(v) }),
        Port("resp", "Redis clients", c => c.RespPort, (c, v) => c with { RespPort = v }),
        new Text("member_ports", "Comma-separated ports for Redis clients of this node's further shards "
            + "(empty = resp_port + 10000 and + 20000).",
            c => string.Join(',', c.MemberPorts), (c, v) => c with { MemberPorts = MemberPorts.Parse(v)! })
        {
            Check = MemberPorts.Problem,
        },
        Port("api", "the HTTP API", c => c.ApiPort, (c, v) => c with { ApiPort = v }),
        Port("gateway", "the HTTP gateway, if gateway is on", c => c.GatewayPort, (c, v) => c with { GatewayPort = v }),
        Port("rpc", "Raft, replication and gRPC between nodes (TCP)", c => c.RpcPort, (c, v) => c with { RpcPort = v }),
        Port("swim", "SWIM gossip between nodes (UDP and TCP)", c => c.SwimPort, (c, v) => c with { SwimPort = v }),
        Port("line_protocol", "InfluxDB 1.x clients, if timeseries is on",
            c => c.LineProtocolPort, (c, v) => c with { LineProtocolPort = v }),
        new Number("sentinel_port", "Port for Redis Sentinel clients of a standalone cluster (0 = off).",
            0, 65535, c => c.SentinelPort, (c, v) => c with { SentinelPort = v }),
        new Number("sentinel_data_port", "Port that Sentinel names for this node, as primary and as replica "
            + "(0 = sentinel_port + 100).",
            0, 65535, c => c.SentinelDataPort, (c, v) => c with { SentinelDataPort = v }),
        new Text("sentinel_name", "Name under which Sentinel clients ask for the primary. Use the same on all nodes.",
            c => c.SentinelName, (c, v) => c with { SentinelName = v }),
        new Text("announce_host", "Address advertised to clients and nodes (empty = bind, or a local address if that is 0.0.0.0).",
            c => c.AnnounceHost, (c, v) => c with { AnnounceHost = v }),
        new Text("announce_hostname", "Host name shown beside the address in CLUSTER NODES and CLUSTER SLOTS.",
            c => c.AnnounceHostname, (c, v) => c with { AnnounceHostname = v }),
        Announced("resp", p => p.RespPort, (p, v) => p with { RespPort = v }),
        Announced("api", p => p.ApiPort, (p, v) => p with { ApiPort = v }),
        Announced("gateway", p => p.GatewayPort, (p, v) => p with { GatewayPort = v }),
        Announced("rpc", p => p.RpcPort, (p, v) => p with { RpcPort = v }),
        Announced("swim", p => p.SwimPort, (p, v) => p with { SwimPort = v }),
        Announced("line_protocol", p => p.LineProtocolPort, (p, v) => p with { LineProtocolPort = v }),
    ];

    private static ConfigKey[] Cluster() =>
    [
        new Text("cluster_name", "Cluster name. Nodes with different names refuse each other. Fixed by the first start.",
            c => c.ClusterName, (c, v) => c with { ClusterName = v }),
        new Addresses("seeds", "RESP addresses of nodes to join. Founding a cluster needs all of them.",
            c => c.Seeds, (c, v) => c with { Seeds = v }),
        new Flagged("bootstrap", "Allow founding a cluster on an empty data directory (false = wait to join one).",
            c => c.Bootstrap, (c, v) => c with { Bootstrap = v }),
        new Text("secret", "Shared secret that authenticates nodes to each other (empty = none, or the one in certs_dir). "
            + "It encrypts nothing. Client calls, including the public gRPC calls, need requirepass instead.",
            c => c.Secret, (c, v) => c with { Secret = v }),
        new Text("zone", "Failure domain. Replicas and Raft voters are spread across zones. A name of 65 to 253 bytes "
            + "is shortened to its start and a hash.",
            c => c.Zone, (c, v) => c with { Zone = NameRules.FittedZone(v) }),
        new Text("cluster_file", "Static cluster map (cluster.toml) to use instead of SWIM and Raft.",
            c => c.ClusterFile, (c, v) => c with { ClusterFile = v }),
        new Flagged("stale_reads", "Mark a read of claims or points that cannot be confirmed, instead of refusing it. "
            + "Prometheus and most InfluxDB clients ignore the mark.",
            c => c.AllowsStaleReads, (c, v) => c with { AllowsStaleReads = v }),
        new Text("node_id", "This node's id in cluster_file (empty = the file's own node_id).",
            c => c.NodeId, (c, v) => c with { NodeId = v }),
    ];

    private static ConfigKey[] Timings() =>
    [
        new Text("swim_profile", "Preset timing for failure detection.",
            c => c.SwimProfile, (c, v) => c with { SwimProfile = v }, "lan", "wan", "local"),
        new Number("swim_probe_interval_ms", "Time between failure detection probes (0 = from swim_profile).",
            0, 60_000, c => c.SwimProbeIntervalMs, (c, v) => c with { SwimProbeIntervalMs = v }),
        new Number("swim_suspicion_timeout_ms", "Minimum time before a suspected node is declared dead (0 = from swim_profile).",
            0, 600_000, c => c.SwimSuspicionTimeoutMs, (c, v) => c with { SwimSuspicionTimeoutMs = v }),
        new Number("election_timeout_ms", "Raft election timeout. The actual wait is one to two times this value.",
            30, 20_000, c => c.ElectionTimeoutMs, (c, v) => c with { ElectionTimeoutMs = v }),
        new Number("lease_ms", "Length of a primary's lease, which some failovers wait for. Fixed when a cluster is founded.",
            300, 60_000, c => c.LeaseMs, (c, v) => c with { LeaseMs = v }),
        new Number("founding_wait_ms", "How long an empty node listens for members that expect it, before it founds.",
            0, 600_000, c => c.FoundingWaitMs, (c, v) => c with { FoundingWaitMs = v }),
        new Flagged(
            "confirm_reads", "Confirm each read of keys with a replica (false = trust the clock, which a pause can stop).",
            c => c.ConfirmReads ?? true, (c, v) => c with { ConfirmReads = v }),
    ];

    private static ConfigKey[] Http() =>
    [
        new Number("max_http_connections", "Maximum connections on each HTTP port. Further ones get 503.", 1, 1_000_000,
            c => c.Limits.Http.MaxConnections, (c, v) => With(c, c.Limits.Http with { MaxConnections = v })),
        new Text("allowed_hosts", "Comma-separated further host names that HTTP ports answer to while they need no "
            + "password (* = all).",
            c => string.Join(',', c.HttpGateway.AllowedHosts),
            (c, v) => c with { HttpGateway = c.HttpGateway with { AllowedHosts = SplitList(v) } }),
        new Number("upload_grace_ms", "Time after which an HTTP upload slower than 16 KiB/s gets 503.", 1500, 3_600_000,
            c => c.Limits.Http.UploadGraceMs, (c, v) => With(c, c.Limits.Http with { UploadGraceMs = v })),
        Long("max_body_size", "Maximum decompressed size of a time-series write.", Size(1 << 10, 256 << 20),
            c => c.Limits.Http.MaxWriteBytes, (c, v) => With(c, c.Limits.Http with { MaxWriteBytes = (int)v })),
        Long("max_batch_size", "Maximum size of a batch of assertions.", Size(1 << 10, 64 << 20),
            c => c.Limits.Http.MaxBatchBytes, (c, v) => With(c, c.Limits.Http with { MaxBatchBytes = (int)v })),
        Long("max_body_memory", "Maximum memory for request bodies on each HTTP port. The default is at most 1/4 of the heap.",
            Size(1 << 20, 1L << 40),
            c => c.Limits.Http.BodyMemory, (c, v) => With(c, c.Limits.Http with { MaxBodyMemory = v })),
    ];

    private static ConfigKey[] Gateway() =>
    [
        new Flagged("gateway", "Also run an HTTP gateway to the whole cluster on gateway_port.",
            c => c.Gateway, (c, v) => c with { Gateway = v }),
        new Text("cors_origins", "Comma-separated origins allowed to call HTTP ports from a browser (* = all, empty = none).",
            c => string.Join(',', c.HttpGateway.CorsOrigins),
            (c, v) => c with { HttpGateway = c.HttpGateway with { CorsOrigins = SplitList(v) } }),
        new Text("trusted_proxies", "Comma-separated addresses or networks of proxies whose X-Forwarded-For names the client.",
            c => string.Join(',', c.HttpGateway.TrustedProxies),
            (c, v) => c with { HttpGateway = c.HttpGateway with { TrustedProxies = SplitList(v) } })
        {
            Check = text => TrustedProxies.Problem(SplitList(text)),
        },
        new Number("read_rate", "Maximum HTTP reads per second per user or address, with bursts of twice that (0 = unlimited).",
            0, 1_000_000, c => c.HttpGateway.ReadsPerSecond,
            (c, v) => c with { HttpGateway = c.HttpGateway with { ReadsPerSecond = v } }),
        new Number("write_rate", "Maximum HTTP writes per second per user or address, with bursts of twice that (0 = unlimited).",
            0, 1_000_000, c => c.HttpGateway.WritesPerSecond,
            (c, v) => c with { HttpGateway = c.HttpGateway with { WritesPerSecond = v } }),
    ];

    private static ConfigKey[] Assertions() =>
    [
        new Automatic("assertions", "Serve assertions on api_port (auto = true).",
            c => c.Assertions, (c, v) => c with { Assertions = v }),
        new Number("max_batch_lines", "Maximum lines in a batch of assertions.", 1, MaxBatchLines,
            c => c.Claims.MaxBatchLines, (c, v) => c with { Claims = c.Claims with { MaxBatchLines = v } }),
        new Number("max_claims_per_answer", "Maximum claims that a query reads for one subject and predicate.",
            1, Lens.MaxClaims, c => c.Claims.Reads.Candidates, (c, v) => With(c, c.Claims.Reads with { Candidates = v })),
        Long("max_answer_size", "Maximum size of the claims that a query reads for one subject and predicate.",
            Size(1 << 10, 1 << 30), c => c.Claims.Reads.Bytes, (c, v) => With(c, c.Claims.Reads with { Bytes = (int)v })),
        new Number("max_claims_per_proof", "Maximum claims of the subject that a proof covers.", 1, 1_000_000,
            c => c.Claims.Reads.Proven, (c, v) => With(c, c.Claims.Reads with { Proven = v })),
        new Number("max_feeds", "Maximum open change feeds.", 1, 1_000_000,
            c => c.Claims.MaxFeeds, (c, v) => c with { Claims = c.Claims with { MaxFeeds = v } }),
    ];

    /// <summary>Each limit is named as in its error message, which uses InfluxDB's name if there is one.</summary>
    private static ConfigKey[] TimeSeries() =>
    [
        new Automatic("timeseries", "Serve time series on line_protocol_port (auto = true).",
            c => c.TimeSeries, (c, v) => c with { TimeSeries = v }),
        Limit("max_series_per_database", "series in a database that are not cold",
            c => c.PointLimits.Store.MaxSeriesPerDatabase,
            (c, v) => With(c, c.PointLimits.Store with { MaxSeriesPerDatabase = (int)v })),
        Limit("max_values_per_tag", "values of a tag in a measurement", c => c.PointLimits.Store.MaxValuesPerTag,
            (c, v) => With(c, c.PointLimits.Store with { MaxValuesPerTag = (int)v })),
        new Number("max_fields_per_measurement", "Maximum fields in a measurement.", 1, MaxFields,
            c => c.PointLimits.Store.MaxFieldsPerMeasurement,
            (c, v) => With(c, c.PointLimits.Store with { MaxFieldsPerMeasurement = v })),
        Limit("max_select_series", "series that an InfluxQL statement reads", c => c.PointLimits.Queries.MaxSeries,
            (c, v) => With(c, c.PointLimits.Queries with { MaxSeries = (int)v })),
        Limit("max_select_point", "values that an InfluxQL statement reads", c => c.PointLimits.Queries.MaxPoints,
            (c, v) => With(c, c.PointLimits.Queries with { MaxPoints = v }), long.MaxValue),
        Limit("max_select_rows", "rows that an InfluxQL statement reads or returns", c => c.PointLimits.Queries.MaxRows,
            (c, v) => With(c, c.PointLimits.Queries with { MaxRows = (int)v })),
        Limit("max_select_buckets", "intervals of GROUP BY time()", c => c.PointLimits.Queries.MaxBuckets,
            (c, v) => With(c, c.PointLimits.Queries with { MaxBuckets = (int)v })),
        new Number("max_select_memory_mb", "Maximum MiB for all InfluxQL queries together (0 = a quarter of available memory).",
            0, int.MaxValue,
            c => c.PointLimits.Queries.Memory is var memory && memory == QueryMemory.Default ? 0 : (int)(memory.Limit >> 20),
            (c, v) => With(c, c.PointLimits.Queries with { Memory = v == 0 ? QueryMemory.Default : new((long)v << 20) })),
        new Number("query_timeout", "Maximum seconds for an InfluxQL query.", 1, 7 * 24 * 3600,
            c => (int)c.PointLimits.Queries.Timeout.TotalSeconds,
            (c, v) => With(c, c.PointLimits.Queries with { Timeout = TimeSpan.FromSeconds(v) })),
        new Number("max_concurrent_queries", "Maximum InfluxQL queries that run at once. Others wait up to 10 s.",
            1, 1024,
            c => c.PointLimits.MaxQueries, (c, v) => c with { PointLimits = c.PointLimits with { MaxQueries = v } }),
    ];

    private static ConfigKey[] Hints() =>
    [
        Long("max_hint_size", "Maximum size of a log of hints for one unreachable node. Claims have two, points one.",
            Size(1 << 10, 1L << 40),
            c => c.Hints.BytesPerTarget, (c, v) => c with { Hints = c.Hints with { BytesPerTarget = v } }),
        new Number("max_hint_age", "Seconds after which a hint is dropped, unless it may be the only copy.",
            1, 365 * 24 * 3600, c => (int)c.Hints.MaxAge.TotalSeconds,
            (c, v) => c with { Hints = c.Hints with { MaxAge = TimeSpan.FromSeconds(v) } }),
    ];

    private static ConfigKey[] Persistence() =>
    [
        new Flagged("appendonly", "Write key changes to the WAL before replying (false = a crash loses changes since "
            + "the last snapshot). A redis.conf cannot turn it off.",
            c => c.AppendOnly, (c, v) => c with { AppendOnly = v }),
    ];

    private static ConfigKey[] Otlp() =>
    [
        new Text("otlp_endpoint", "URL of an OTLP/HTTP collector for metrics, such as http://collector:4318 (empty = off).",
            c => c.Otlp.Endpoint, (c, v) => c with { Otlp = c.Otlp with { Endpoint = v } })
        {
            Check = OtlpSettings.EndpointProblem,
        },
        new Text("otlp_headers", "Headers sent to otlp_endpoint, as name=value,name=value. Never shown or logged.",
            c => c.Otlp.Headers, (c, v) => c with { Otlp = c.Otlp with { Headers = v } })
        {
            Check = OtlpSettings.HeadersProblem,
        },
        new Number("otlp_interval_ms", "Time between exports to otlp_endpoint.", 100, 3_600_000,
            c => c.Otlp.IntervalMs, (c, v) => c with { Otlp = c.Otlp with { IntervalMs = v } }),
    ];

    private static Number Port(string name, string use, Func<NodeConfig, int> get, Func<NodeConfig, int, NodeConfig> with) =>
        new($"{name}_port", $"Port for {use}.", 1, 65535, get, with);

    private static Number Announced(
        string name, Func<NodeEndpoints, int> get, Func<NodeEndpoints, int, NodeEndpoints> with) => new(
        $"announce_{name}_port", $"Port advertised in place of {name}_port, for use behind NAT (0 = the same).", 0, 65535,
        c => get(c.AnnouncedPorts), (c, v) => c with { AnnouncedPorts = with(c.AnnouncedPorts, v) });

    private static TypedKey Long(
        string name, string summary, SettingType type, Func<NodeConfig, long> get, Func<NodeConfig, long, NodeConfig> with) =>
        new(name, summary, type, c => Format(get(c)), (c, v) => with(c, ToNumber(v)));

    /// <summary>A limit for which 0 means unlimited and is stored as <paramref name="max"/>.</summary>
    private static TypedKey Limit(
        string name, string what, Func<NodeConfig, long> get, Func<NodeConfig, long, NodeConfig> with, long max = int.MaxValue) =>
        Long(name, $"Maximum {what} (0 = unlimited).", Whole(0, max),
            c => get(c) == max ? 0 : get(c), (c, v) => with(c, v == 0 ? max : v));

    private static NodeConfig With(NodeConfig c, HttpLimits http) => c with { Limits = c.Limits with { Http = http } };

    private static NodeConfig With(NodeConfig c, EngineLimits reads) => c with { Claims = c.Claims with { Reads = reads } };

    private static NodeConfig With(NodeConfig c, TimeSeriesOptions store) =>
        c with { PointLimits = c.PointLimits with { Store = store } };

    private static NodeConfig With(NodeConfig c, QueryLimits queries) =>
        c with { PointLimits = c.PointLimits with { Queries = queries } };
}
