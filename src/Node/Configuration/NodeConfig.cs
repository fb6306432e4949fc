using System.Collections.Immutable;
using System.Globalization;
using System.Net;
using Trefoil.Assertions.Http;
using Trefoil.ControlPlane;
using Trefoil.Gateway.Http;
using Trefoil.Http;
using Trefoil.KeyValue.Server.Admin;
using Trefoil.Primitives;
using Trefoil.Replication.Hints;
using Trefoil.Sharding;
using Trefoil.Sharding.Ranges;
using static Trefoil.KeyValue.Server.Admin.SettingType;

namespace Trefoil.Node.Configuration;

/// <summary>A node's immutable startup configuration. <see cref="ConfigKeys"/> describes each key.</summary>
public sealed record NodeConfig
{
    public string ClusterName { get; init; } = "trefoil";

    public string DataDir { get; init; } = "trefoil-data";

    /// <summary>Defaults to loopback, so that a store without a password is not exposed by default.</summary>
    public string Bind { get; init; } = "127.0.0.1";

    /// <summary>The host announced to other nodes and clients; empty means <see cref="Bind"/>.</summary>
    public string AnnounceHost { get; init; } = "";

    public string AnnounceHostname { get; init; } = "";

    public int RespPort { get; init; } = 6379;

    public int ApiPort { get; init; } = 18180;

    public int GatewayPort { get; init; } = 18181;

    public int RpcPort { get; init; } = 18182;

    public int SwimPort { get; init; } = 18183;

    public int LineProtocolPort { get; init; } = 8086;

    /// <summary>RESP addresses of nodes whose cluster this node joins, or founds with all of them.</summary>
    public IReadOnlyList<HostPort> Seeds { get; init; } = [];

    public bool Bootstrap { get; init; } = true;

    /// <summary><c>auto</c>: a cluster that this node founds assigns slots and replicas itself, as under <c>trefoil
    /// start</c>. <c>manual</c>: an operator assigns them.</summary>
    public string Placement { get => this["placement"]; init => this["placement"] = value; }

    /// <summary>With automatic placement: a Redis Cluster with one shard per three nodes, not standalone.</summary>
    public bool Sharded { get => this["sharded"] == "yes"; init => this["sharded"] = Format(value); }

    /// <summary>With automatic placement: a Redis Cluster with this many shards, or with one per machine
    /// (<c>auto</c>). Empty leaves it to <see cref="Sharded"/>.</summary>
    public string Shards
    {
        get => this[KeyMembers.ShardsKey].ToLowerInvariant();
        init => this[KeyMembers.ShardsKey] = value;
    }

    /// <summary>The RESP ports of further key members; empty derives them from <see cref="RespPort"/>.</summary>
    public IReadOnlyList<int> MemberPorts { get; init; } = [];

    /// <summary>The feature level of a cluster that this node founds. At 5, nodes of release 0.5.0 can join.</summary>
    public int FeatureLevel { get => Number("feature-level"); init => this["feature-level"] = Format(value); }

    public string Zone { get; init; } = "";

    public string Secret { get; init; } = "";

    /// <summary>The defaults with automatic placement, as under <c>trefoil start</c>.</summary>
    public static NodeConfig StartDefaults => new() { Placement = "auto" };

    internal SecuritySettings Security { get; init; } = new();

    public string SwimProfile { get; init; } = "lan";

    /// <summary>The failure detector's probe interval; 0 uses that of <see cref="SwimProfile"/>.</summary>
    public int SwimProbeIntervalMs { get; init; }

    /// <summary>The minimum time from suspecting a member to declaring it dead; 0 uses the profile's.</summary>
    public int SwimSuspicionTimeoutMs { get; init; }

    /// <summary>A Raft election begins once the leader has been silent for one to two times this long.</summary>
    public int ElectionTimeoutMs { get; init; } = 300;

    /// <summary>How long a primary may serve without renewing its lease, in a cluster that this node founds.</summary>
    public int LeaseMs { get; init; } = ClusterLease.DefaultMs;

    /// <summary>How long an empty node listens for members that expect it, before it founds a cluster.</summary>
    public int FoundingWaitMs { get; init; } = ControlConfig.DefaultFoundingWaitMs;

    /// <summary>As a primary, it confirms each reply with its replicas instead of relying on its clock.</summary>
    /// <remarks>Unless it is set, reads are confirmed wherever the cluster's mode allows it.</remarks>
    internal bool? ConfirmReads { get; init; }

    /// <summary>A read of claims or points that cannot be confirmed is marked instead of refused.</summary>
    internal bool AllowsStaleReads { get; init; }

    /// <summary>A static cluster map to use instead of SWIM and Raft; empty for none.</summary>
    public string ClusterFile { get; init; } = "";

    /// <summary>This node's id in <see cref="ClusterFile"/>; empty uses the file's own <c>node_id</c>.</summary>
    public string NodeId { get; init; } = "";

    /// <summary>Threads that run the commands of Redis clients; 0: chosen from the number of cores.</summary>
    public int IoThreads { get; init; }

    public int MaxClients { get => Number("maxclients"); init => this["maxclients"] = Format(value); }

    /// <summary>The memory limit for keys and buffers, in Redis' units; 0: no limit.</summary>
    public string MaxMemory { get => this["maxmemory"]; init => this["maxmemory"] = value; }

    /// <summary>Which keys are evicted at the memory limit.</summary>
    public string MaxMemoryPolicy { get => this["maxmemory-policy"]; init => this["maxmemory-policy"] = value; }

    /// <summary>Whether key changes are written to the WAL before they are acknowledged.</summary>
    public bool AppendOnly { get; init; } = true;

    /// <summary>With <see cref="ReplicationAck"/> received, when the WAL is synced: always, everysec or no.</summary>
    public string AppendFsync { get => this["appendfsync"]; init => this["appendfsync"] = value; }

    /// <summary>The automatic snapshot schedule for keys: pairs of seconds and changes; empty: never.</summary>
    public string Save { get => this["save"]; init => this["save"] = value; }

    /// <summary>Write acknowledgement mode for a new cluster: asynchronous, quorum or synchronous.</summary>
    public string ReplicationMode { get => this["replication-mode"]; init => this["replication-mode"] = value; }

    /// <summary>When a copy counts in a new cluster: durable, or received, which is the default without a WAL.</summary>
    public string ReplicationAck { get => this["replication-ack"]; init => this["replication-ack"] = value; }

    /// <summary>Whether assertions and their HTTP port are on; null means on.</summary>
    public bool? Assertions { get; init; }

    /// <summary>Non-default placement settings for assertions and time series. Each applies only if the cluster has no
    /// setting of that name.</summary>
    public IReadOnlyList<Setting> RangeSettings { get; init; } = [];

    /// <summary>Where this node answers the Redis Sentinel protocol; 0 for nowhere.</summary>
    public int SentinelPort { get; init; }

    /// <summary>
    /// The port that Sentinel names for this node; 0 for <see cref="SentinelPort"/> + 100.
    /// </summary>
    public int SentinelDataPort { get; init; }

    /// <summary>The name under which Sentinel's clients ask for the primary.</summary>
    public string SentinelName { get; init; } = "mymaster";

    /// <summary>Whether this node also runs a gateway, on <see cref="GatewayPort"/>.</summary>
    public bool Gateway { get; init; }

    /// <summary>A gateway's access rules and limits.</summary>
    public HttpGatewayOptions HttpGateway { get; init; } = new();

    /// <summary>The password that a gateway sends to its nodes. A node's own is <c>requirepass</c>.</summary>
    public string Password { get; init; } = "";

    /// <summary>Whether time series and their port are on; null means on.</summary>
    public bool? TimeSeries { get; init; }

    public string LogLevel { get; init; } = "info";

    /// <summary>True if any seed is another node. All nodes may share one seed list that includes themselves.</summary>
    public bool HasOtherSeeds => OtherSeeds.Any();

    internal IEnumerable<HostPort> OtherSeeds => Seeds.Where(seed => seed != new HostPort(Bind, RespPort)
        && (seed.Port != Announcement.Of(this).RespPort || (seed.Host != Announced && seed.Host != AnnounceHostname)));

    /// <summary>The announced ports where they differ from the bound ones; otherwise 0.</summary>
    internal NodeEndpoints AnnouncedPorts { get; init; } = new("");

    /// <summary>How long a stopping node is unready but still serves, so that load balancers can notice.</summary>
    internal int ShutdownDelayMs { get; init; }

    /// <summary>The CONFIG parameters that were given, by their CONFIG names.</summary>
    internal ImmutableDictionary<string, string> Parameters { get; init; } = ImmutableDictionary<string, string>.Empty;

    /// <summary>A CONFIG parameter's value at start: as given, or its default.</summary>
    internal string this[string name]
    {
        get => Parameters.GetValueOrDefault(name) ?? (name == "replication-ack" && !AppendOnly ? "received" : null)
            ?? (ConfigTable.Find(name)!.ManagedDefault is { } managed && IsManaged ? managed : ConfigTable.Find(name)!.Default);
        private init => Parameters = Parameters.SetItem(name, value);
    }

    /// <summary>A warning if <c>appendfsync</c> asks for fewer syncs than durable writes need; otherwise null.</summary>
    internal string? DurabilityNote => SyncsLater && ReplicationAck == "durable"
        ? $"appendfsync = {AppendFsync} has no effect while replication_ack is durable, which syncs every write"
        : null;

    private bool SyncsLater => Parameters.GetValueOrDefault("appendfsync") is not (null or "always");

    internal long QueryBufferBytes => ToNumber(this["client-query-buffer-limit"]);

    /// <summary>Messages about the configuration file, logged at startup.</summary>
    internal IReadOnlyList<string> Notes { get; init; } = [];

    internal SettingPlaces Places { get; init; } = SettingPlaces.None;

    internal string LogFormat { get; init; } = "text";

    internal OtlpSettings Otlp { get; init; } = new();

    internal ResourceLimits Limits { get; init; } = new();

    internal PointLimits PointLimits { get; init; } = new();

    internal ApiLimits Claims { get; init; } = new();

    /// <summary>0: an eighth of the disk, up to a limit.</summary>
    internal long DiskReserve { get; init; }

    /// <summary>The bytes of trimmed WAL that may stay for archives; 0 keeps none.</summary>
    internal long ArchiveWalSize { get; init; } = 8L << 30;

    internal HintLimits Hints { get; init; } = new();

    internal bool IsManaged => Placement == PlacementSettings.Auto;

    internal bool IsSharded => Sharded || Shards.Length > 0;

    /// <summary>True if the node serves nothing until it has joined or founded a cluster with other nodes.</summary>
    internal bool MustJoin => IsManaged && (HasOtherSeeds || !Bootstrap);

    /// <summary>Why the placement settings are invalid; null if they are valid.</summary>
    internal string? PlacementProblem =>
        !IsManaged && Placement != PlacementSettings.Manual ? $"placement must be auto or manual, not '{Placement}'"
        : FeatureLevel is < Sharding.FeatureLevel.Oldest or > Sharding.FeatureLevel.Newest
            ? $"feature_level must be from {Sharding.FeatureLevel.Oldest} to {Sharding.FeatureLevel.Newest}, "
                + $"not {FeatureLevel}"
        : Sharded && !IsManaged ? "sharded = true needs placement = auto. Use 'trefoil start --sharded'"
        : Shards.Length > 0 && !KeyMembers.IsValid(Shards) ? $"shards must be {KeyMembers.ShardsForm}, not '{Shards}'"
        : Shards.Length > 0 && !IsManaged ? "shards needs placement = auto. Use 'trefoil start --shards'"
        : IsManaged && IsLoopback(Announced) == true && OtherSeeds.Any(seed => IsLoopback(seed.Host) == false)
            ? $"the seeds are other machines, which cannot reach this one at {Announced}. Set bind to its own address"
        : null;

    /// <summary>Every setting, with secrets redacted.</summary>
    public override string ToString() => string.Join(", ", ConfigKeys.All.Select(key => $"{key.Name} = {key.Show(this)}"));

    /// <summary>True for cluster-wide settings that are properties. The rest are <see cref="RangeSettings"/>.</summary>
    internal static bool HasProperty(string key) =>
        key is "placement" or "sharded" or "shards" or "feature_level" or "replication_mode" or "replication_ack";

    private int Number(string name) => (int)Math.Min(ToNumber(this[name]), int.MaxValue);

    /// <summary>Null for a host name that would have to be resolved.</summary>
    internal static bool? IsLoopback(string host) =>
        host == "localhost" ? true : IPAddress.TryParse(host, out var address) ? IPAddress.IsLoopback(address) : null;

    /// <summary>The configured value of a range setting, or its default.</summary>
    internal int RangeSetting(RangeSetting setting)
    {
        ArgumentNullException.ThrowIfNull(setting);
        return int.Parse(RangeSetting(setting.Key, setting.Default.ToString(CultureInfo.InvariantCulture)), CultureInfo.InvariantCulture);
    }

    /// <summary>The same of any of them, as text.</summary>
    public string RangeSetting(string key, string otherwise) => RangeSettings.FirstOrDefault(each => each.Key == key).Value ?? otherwise;

    /// <summary>Returns a copy with one range setting changed.</summary>
    internal NodeConfig With(RangeSetting setting, int value)
    {
        ArgumentNullException.ThrowIfNull(setting);
        return With(setting.Key, value.ToString(CultureInfo.InvariantCulture));
    }

    /// <summary>The same of any of them, as text.</summary>
    public NodeConfig With(string key, string value) => this with { RangeSettings = [.. RangeSettings.Where(each => each.Key != key), new Setting(key, value)] };

    /// <summary>The host at which others reach this node.</summary>
    public string Announced => AnnounceHost.Length > 0 ? AnnounceHost : Bind;

    /// <summary>Describes a conflict among these settings or with the cluster's; null if there is none.</summary>
    /// <param name="agreedAck">The cluster's last known <c>replication_ack</c>; null if it has none yet.</param>
    internal string? ProblemWith(string? agreedAck) => AppendOnly || (ReplicationAck != "durable" && agreedAck != "durable")
        ? null
        : "appendonly = false, but replication_ack is 'durable': without a WAL no write would be acknowledged. "
            + "Set appendonly = true, or replication_ack = 'received' (in a running cluster: CONFIG SET replication-ack received)";
}
