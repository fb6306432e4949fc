using Trefoil.KeyValue.Store;
using Trefoil.KeyValue.Streams;
using Trefoil.Security;
using Trefoil.Sharding;
using Trefoil.Wire.Resp;

namespace Trefoil.KeyValue.Server;

/// <summary>What CONFIG SET can change and code acts on. Single values, each read where it is used; written while no other command runs.</summary>
public sealed class ServerSettings
{
    private bool? _fullCoverage;

    /// <summary>Clients at a time (1..1 000 000); one more is told so and closed.</summary>
    public int MaxClients { get; set; } = 10_000;

    /// <summary>The most that <see cref="MaxClients"/> can be set to: what the descriptor limit leaves.</summary>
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

    /// <summary>Replies that a normal client has not read.</summary>
    public OutputLimit NormalOutput { get; set; } = new(0, 0, 0);

    /// <summary>As <see cref="NormalOutput"/>, for clients that subscribe.</summary>
    public OutputLimit PubSubOutput { get; set; } = new(32L << 20, 8L << 20, 60);

    /// <summary>As <see cref="NormalOutput"/>, for replicas.</summary>
    public OutputLimit ReplicaOutput { get; set; } = new(256L << 20, 64L << 20, 60);

    /// <summary>When snapshots are taken by themselves (save).</summary>
    public IReadOnlyList<Persistence.SavePoint> SavePoints { get; set; } = Persistence.SavePoint.Default;

    /// <summary>Percent of the last snapshot's size that the log grows to before it is rewritten; 0: never (auto-aof-rewrite-percentage).</summary>
    public int LogRewritePercentage { get; set; } = 100;

    /// <summary>Bytes below which the log is left alone (auto-aof-rewrite-min-size).</summary>
    public long LogRewriteMinBytes { get; set; } = 64L << 20;

    /// <summary>Bytes of the newest records that are kept in memory for replicas that were away for a moment (repl-backlog-size).</summary>
    public long ReplicationBacklogBytes { get; set; } = 64L << 20;

    /// <summary>Any unassigned or failed slot stops the whole node (cluster-require-full-coverage).</summary>
    public bool RequireFullCoverage { get => _fullCoverage ?? true; set => _fullCoverage = value; }

    /// <summary>Unless it was set, full coverage is required in manual clusters only.</summary>
    internal bool RequiresFullCoverageIn(Topology topology) => _fullCoverage ?? !topology.IsManaged();

    /// <summary>Reads of own slots go on while the cluster is down (cluster-allow-reads-when-down).</summary>
    public bool AllowReadsWhenDown { get; set; }

    /// <summary>How redirects and slot maps name a node (cluster-preferred-endpoint-type).</summary>
    internal string EndpointType { get; set; } = "ip";

    /// <summary>A write is refused while fewer good replicas than this copy it; 0: never (min-replicas-to-write).</summary>
    public int MinReplicasToWrite { get; set; }

    /// <summary>Seconds of silence up to which a replica is good; 0: the check is off (min-replicas-max-lag).</summary>
    public int MinReplicasMaxLag { get; set; } = 10;

    /// <summary>A replica answers reads while it does not hear its primary (replica-serve-stale-data).</summary>
    public bool ServesStaleData { get; set; } = true;

    /// <summary>Bytes that keys, values and buffers may take; 0: no limit.</summary>
    public long MaxMemory { get; set; }

    /// <summary>
    /// Bytes that keys can take before the process runs out of memory; 0: unknown. It bounds <see cref="MaxMemory"/>.
    /// </summary>
    internal long MemoryRoom { get; init; }

    /// <summary>Which keys go when that is reached.</summary>
    internal EvictionPolicy MaxMemoryPolicy { get; set; }

    /// <summary>Bytes beyond which a HyperLogLog turns dense.</summary>
    internal long HllSparseMaxBytes { get; set; } = 3000;

    /// <summary>Keys looked at for each that goes (maxmemory-samples).</summary>
    public int MaxMemorySamples { get; set; } = 5;

    /// <summary>How long one command may be held up by evictions: 10 means half a millisecond, 100 for as long as it takes (maxmemory-eviction-tenacity).</summary>
    public int EvictionTenacity { get; set; } = 10;

    /// <summary>Keys that client tracking remembers; 0 for no limit.</summary>
    internal long TrackingTableMaxKeys { get; set; } = 1_000_000;

    /// <summary>What INFO latencystats shows of each command (latency-tracking-info-percentiles).</summary>
    internal IReadOnlyList<double> LatencyPercentiles { get; set; } = [50, 99, 99.9];

    /// <summary>The default user's password (requirepass); empty: none is asked for.</summary>
    public string Password { get; set; } = "";

    /// <summary>The password of other nodes, where it is not <see cref="Password"/> (primaryauth).</summary>
    internal string PrimaryAuth { get; set; } = "";

    /// <summary>What this node sends to another one that does not know it as a node.</summary>
    internal string PeerPassword => PrimaryAuth.Length > 0 ? PrimaryAuth : Password;

    /// <summary>The ACL rule for the channels of a new user (acl-pubsub-default).</summary>
    internal string DefaultChannels { get; set; } = "resetchannels";

    /// <summary>Whether DEBUG may run (enable-debug-command).</summary>
    internal bool EnablesDebug { get; init; } = true;

    /// <summary>The users of the node around this server; null if there is none.</summary>
    internal AccessControl? Access { get; init; }

    /// <summary>Address bound, for CONFIG GET and INFO.</summary>
    public string Bind { get; init; } = "127.0.0.1";

    /// <summary>Port bound, for CONFIG GET and INFO.</summary>
    public int Port { get; set; } = 6379;

    /// <summary>Directory shown by CONFIG GET dir.</summary>
    public string Directory { get; init; } = "";

    /// <summary>Names of the parameters that CONFIG SET changed, now or before a CONFIG REWRITE that was read at the start.</summary>
    internal SortedSet<string> Changed { get; } = new(StringComparer.Ordinal);

    /// <summary>Values as they were given, of parameters that a limit may lower. CONFIG REWRITE stores these.</summary>
    internal Dictionary<string, string> Asked { get; } = [];

    /// <summary>The tuning hints that were set. Only CONFIG GET reads them.</summary>
    internal SortedDictionary<string, string> Inert { get; } = new(StringComparer.Ordinal);
}

/// <summary>How much unread output closes a client: more than <paramref name="Hard"/> bytes at once, or more than <paramref name="Soft"/> for <paramref name="SoftSeconds"/>; 0: no limit.</summary>
public readonly record struct OutputLimit(long Hard, long Soft, int SoftSeconds);
