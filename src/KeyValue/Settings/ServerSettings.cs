using Trefoil.KeyValue.Engine.Store;
using Trefoil.KeyValue.Engine.Streams;
using Trefoil.Security;
using Trefoil.Sharding;
using Trefoil.Wire.Resp;

namespace Trefoil.KeyValue.Settings;

/// <summary>The effective settings that CONFIG SET can change. Each is a single value, read where it is used and
/// written while no other command runs.</summary>
internal sealed class ServerSettings
{
    private bool? _fullCoverage;

    /// <summary>Maximum concurrent clients (1..1 000 000). Further ones get an error and are closed.</summary>
    public int MaxClients { get; set; } = 10_000;

    /// <summary>The upper bound of <see cref="MaxClients"/>, derived from the file descriptor limit.</summary>
    internal int ClientRoom { get; init; } = int.MaxValue;

    /// <summary>Event loops that run commands (1..64), read when the epoll transport starts.</summary>
    public int IoThreads { get; init; } = 1;

    /// <summary>Seconds without a command after which a client is closed; 0: never.</summary>
    public int IdleTimeoutSeconds { get; set; }

    /// <summary>Milliseconds that a script runs before other clients get BUSY; 0: they wait for its end.</summary>
    public long BusyReplyThresholdMs { get; set; } = 5000;

    /// <summary>Bytes that one Lua interpreter may hold.</summary>
    public long LuaMemoryLimit { get; set; } = 256 << 20;

    /// <summary>When a stream starts a new block (stream-node-max-entries, stream-node-max-bytes).</summary>
    internal StreamLimits StreamLimits { get; set; } = StreamLimits.Default;

    /// <summary>Seconds between TCP keep-alive probes; 0: none. For connections accepted afterwards.</summary>
    public int TcpKeepAliveSeconds { get; set; } = 300;

    /// <summary>Parser limits (proto-max-bulk-len, client-query-buffer-limit).</summary>
    public RespLimits Limits { get; set; } = new();

    /// <summary>The limit on replies that a normal client has not read.</summary>
    public OutputLimit NormalOutput { get; set; } = new(0, 0, 0);

    /// <summary>As <see cref="NormalOutput"/>, for clients that subscribe.</summary>
    public OutputLimit PubSubOutput { get; set; } = new(32L << 20, 8L << 20, 60);

    /// <summary>As <see cref="NormalOutput"/>, for replicas.</summary>
    public OutputLimit ReplicaOutput { get; set; } = new(256L << 20, 64L << 20, 60);

    /// <summary>When snapshots are taken automatically (save).</summary>
    public IReadOnlyList<Engine.Persistence.SavePoint> SavePoints { get; set; } = Engine.Persistence.SavePoint.Default;

    /// <summary>WAL size that triggers a rewrite, in percent of the last snapshot's size; 0: never
    /// (auto-aof-rewrite-percentage).</summary>
    public int LogRewritePercentage { get; set; } = 100;

    /// <summary>Bytes below which the WAL is not rewritten (auto-aof-rewrite-min-size).</summary>
    public long LogRewriteMinBytes { get; set; } = 64L << 20;

    /// <summary>Bytes of recent records held in memory for reconnecting replicas (repl-backlog-size).</summary>
    public long ReplicationBacklogBytes { get; set; } = 64L << 20;

    /// <summary>Any unassigned or failed slot stops the whole node (cluster-require-full-coverage).</summary>
    public bool RequireFullCoverage { get => _fullCoverage ?? true; set => _fullCoverage = value; }

    /// <summary>Unless it was set, full coverage is required in manual clusters only.</summary>
    internal bool RequiresFullCoverageIn(Topology topology) => _fullCoverage ?? !topology.IsManaged();

    /// <summary>Whether reads of own slots work while the cluster is down (cluster-allow-reads-when-down).</summary>
    public bool AllowReadsWhenDown { get; set; }

    /// <summary>How redirects and slot maps name a node (cluster-preferred-endpoint-type).</summary>
    internal string EndpointType { get; set; } = "ip";

    /// <summary>Writes are refused with fewer good replicas than this; 0: never (min-replicas-to-write).</summary>
    public int MinReplicasToWrite { get; set; }

    /// <summary>Seconds of silence up to which a replica is good; 0: the check is off (min-replicas-max-lag).</summary>
    public int MinReplicasMaxLag { get; set; } = 10;

    /// <summary>Whether a replica serves reads while cut off from its primary (replica-serve-stale-data).</summary>
    public bool ServesStaleData { get; set; } = true;

    /// <summary>Bytes that keys, values and buffers may take; 0: no limit.</summary>
    public long MaxMemory { get; set; }

    /// <summary>Bytes that keys can use before the process runs out of memory; 0: unknown. Bounds
    /// <see cref="MaxMemory"/>.</summary>
    internal long MemoryRoom { get; init; }

    internal EvictionPolicy MaxMemoryPolicy { get; set; }

    /// <summary>Bytes beyond which a HyperLogLog turns dense.</summary>
    internal long HllSparseMaxBytes { get; set; } = 3000;

    /// <summary>Keys sampled per eviction (maxmemory-samples).</summary>
    public int MaxMemorySamples { get; set; } = 5;

    /// <summary>How long evictions may delay one command: 10 means 0.5 ms, 100 means no limit
    /// (maxmemory-eviction-tenacity).</summary>
    public int EvictionTenacity { get; set; } = 10;

    /// <summary>Keys that client tracking remembers; 0 for no limit.</summary>
    internal long TrackingTableMaxKeys { get; set; } = 1_000_000;

    /// <summary>What INFO latencystats shows of each command (latency-tracking-info-percentiles).</summary>
    internal IReadOnlyList<double> LatencyPercentiles { get; set; } = [50, 99, 99.9];

    /// <summary>The default user's password (requirepass); empty: none is required.</summary>
    /// <remarks>A server reads it when it is created. Change it later through <c>Configure</c>.</remarks>
    public string Password { get; set; } = "";

    /// <summary>The password of other nodes, where it is not <see cref="Password"/> (primaryauth).</summary>
    internal string PrimaryAuth { get; set; } = "";

    /// <summary>The password sent to a node that does not recognize this one as a node.</summary>
    internal string PeerPassword => PrimaryAuth.Length > 0 ? PrimaryAuth : Password;

    /// <summary>The ACL rule for the channels of a new user (acl-pubsub-default).</summary>
    internal string DefaultChannels { get; set; } = "resetchannels";

    /// <summary>Whether DEBUG may run (enable-debug-command).</summary>
    internal bool EnablesDebug { get; init; } = true;

    /// <summary>The users of the hosting node; null without a node.</summary>
    internal AccessControl? Access { get; init; }

    /// <summary>Address bound, for CONFIG GET and INFO.</summary>
    public string Bind { get; init; } = "127.0.0.1";

    /// <summary>Port bound, for CONFIG GET and INFO.</summary>
    public int Port { get; set; } = 6379;

    /// <summary>Directory shown by CONFIG GET dir.</summary>
    public string Directory { get; init; } = "";

    /// <summary>Parameters changed by CONFIG SET, including those that CONFIG REWRITE saved earlier.</summary>
    internal SortedSet<string> Changed { get; } = new(StringComparer.Ordinal);

    /// <summary>The requested values of parameters that a limit may lower. CONFIG REWRITE stores these.</summary>
    internal Dictionary<string, string> Asked { get; } = [];

    /// <summary>The tuning hints that were set. Only CONFIG GET reads them.</summary>
    internal SortedDictionary<string, string> Inert { get; } = new(StringComparer.Ordinal);
}

/// <summary>A client is closed if its unread output exceeds <paramref name="Hard"/> bytes, or <paramref name="Soft"/>
/// bytes for <paramref name="SoftSeconds"/>; 0: no limit.</summary>
internal readonly record struct OutputLimit(long Hard, long Soft, int SoftSeconds);
