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

/// <summary>Everything one node is told at start. Immutable; <see cref="ConfigKeys"/> lists each key with its meaning.</summary>
public sealed record NodeConfig
{
    public string ClusterName { get; init; } = "trefoil";

    public string DataDir { get; init; } = "trefoil-data";

    /// <summary>Loopback unless told otherwise: a store without a password does not listen to the world by default.</summary>
    public string Bind { get; init; } = "127.0.0.1";

    /// <summary>What other nodes and clients are told; empty means <see cref="Bind"/>.</summary>
    public string AnnounceHost { get; init; } = "";

    public string AnnounceHostname { get; init; } = "";

    public int RespPort { get; init; } = 6379;

    public int ApiPort { get; init; } = 18180;

    public int GatewayPort { get; init; } = 18181;

    public int RpcPort { get; init; } = 18182;

    public int SwimPort { get; init; } = 18183;

    public int LineProtocolPort { get; init; } = 8086;

    /// <summary>RESP addresses of nodes whose cluster this node joins, or founds with a majority of them.</summary>
    public IReadOnlyList<HostPort> Seeds { get; init; } = [];

    public bool Bootstrap { get; init; } = true;

    /// <summary>
    /// <c>auto</c>: a cluster that this node founds assigns slots and replicas itself, as under <c>trefoil start</c>.
    /// <c>manual</c>: an operator does.
    /// </summary>
    public string Placement { get => this["placement"]; init => this["placement"] = value; }

    /// <summary>With automatic placement: a Redis Cluster with one shard per three nodes, instead of standalone mode.</summary>
    public bool Sharded { get => this["sharded"] == "yes"; init => this["sharded"] = Format(value); }

    /// <summary>The feature level of a cluster that this node founds. At 1, nodes of release 0.1.0 can join.</summary>
    public int FeatureLevel { get => Number("feature-level"); init => this["feature-level"] = Format(value); }

    public string Zone { get; init; } = "";

    public string Secret { get; init; } = "";

    /// <summary>The defaults of <c>trefoil start</c>: automatic placement, durable writes and secure settings.</summary>
    public static NodeConfig StartDefaults =>
        new() { Placement = "auto", PrefersDurable = true, Security = new() { IsStrict = true } };

    internal SecuritySettings Security { get; init; } = new();

    public string SwimProfile { get; init; } = "lan";

    /// <summary>Time between two probes of the failure detector; 0: that of <see cref="SwimProfile"/>.</summary>
    public int SwimProbeIntervalMs { get; init; }

    /// <summary>The least time from suspecting a member to declaring it dead; 0: that of the profile.</summary>
    public int SwimSuspicionTimeoutMs { get; init; }

    /// <summary>A Raft election begins once the leader has been silent for one to two times this long.</summary>
    public int ElectionTimeoutMs { get; init; } = 300;

    /// <summary>How long a primary may serve without renewing its lease, in a cluster that this node founds.</summary>
    public int LeaseMs { get; init; } = ClusterLease.DefaultMs;

    /// <summary>A static map instead of SWIM and Raft; empty for none.</summary>
    public string ClusterFile { get; init; } = "";

    /// <summary>Its name in <see cref="ClusterFile"/>; empty for the one that the file says.</summary>
    public string NodeId { get; init; } = "";

    /// <summary>Threads that run the commands of Redis clients; 0: chosen from the number of cores.</summary>
    public int IoThreads { get; init; }

    public int MaxClients { get => Number("maxclients"); init => this["maxclients"] = Format(value); }

    /// <summary>Bytes that keys and buffers may take, with Redis' units; 0: no limit.</summary>
    public string MaxMemory { get => this["maxmemory"]; init => this["maxmemory"] = value; }

    /// <summary>Which keys go when that is reached.</summary>
    public string MaxMemoryPolicy { get => this["maxmemory-policy"]; init => this["maxmemory-policy"] = value; }

    /// <summary>Whether changes of keys are logged before they are acknowledged.</summary>
    public bool AppendOnly { get; init; } = true;

    /// <summary>When the log of keys is synced: always, everysec or no.</summary>
    public string AppendFsync { get => this["appendfsync"]; init => this["appendfsync"] = value; }

    /// <summary>When snapshots of the keys are taken by themselves: pairs of seconds and changes; empty: never.</summary>
    public string Save { get => this["save"]; init => this["save"] = value; }

    /// <summary>How many of a shard's replica set acknowledge a write before its client hears back: asynchronous, quorum or synchronous. For a cluster that this node founds.</summary>
    /// <remarks>The default is quorum with automatic placement, otherwise asynchronous.</remarks>
    public string ReplicationMode { get => this["replication-mode"]; init => this["replication-mode"] = value; }

    /// <summary>When a copy counts: received or durable. For a cluster that this node founds.</summary>
    public string ReplicationAck { get => this["replication-ack"]; init => this["replication-ack"] = value; }

    /// <summary>Whether assertions and their HTTP port are on; null: wherever the bundled RocksDB loads.</summary>
    public bool? Assertions { get; init; }

    /// <summary>Settings about who keeps assertions and time series that are not left at their defaults, for a cluster that has none of that name.</summary>
    public IReadOnlyList<Setting> RangeSettings { get; init; } = [];

    /// <summary>Whether this node is a gateway too, on <see cref="GatewayPort"/>.</summary>
    public bool Gateway { get; init; }

    /// <summary>Whom a gateway serves, and how much.</summary>
    public HttpGatewayOptions HttpGateway { get; init; } = new();

    /// <summary>What a gateway's nodes ask for; a node's own is the key <c>requirepass</c>.</summary>
    public string Password { get; init; } = "";

    /// <summary>Whether time series and their port are on; null: wherever the bundled RocksDB loads.</summary>
    public bool? TimeSeries { get; init; }

    public string LogLevel { get; init; } = "info";

    /// <summary>True if a seed is another node: a cluster's nodes may all be given the same list, which then names each of them too.</summary>
    public bool HasOtherSeeds => OtherSeeds.Any();

    internal IEnumerable<HostPort> OtherSeeds => Seeds.Where(seed => seed != new HostPort(Bind, RespPort)
        && (seed.Port != Announcement.Of(this).RespPort || (seed.Host != Announced && seed.Host != AnnounceHostname)));

    /// <summary>The ports that others are told, where they differ from the bound ones; otherwise 0.</summary>
    internal NodeEndpoints AnnouncedPorts { get; init; } = new("");

    /// <summary>How long a stopping node is unready but still serves, so that load balancers can notice.</summary>
    internal int ShutdownDelayMs { get; init; }

    /// <summary>The CONFIG parameters that were given, by their CONFIG names.</summary>
    internal ImmutableDictionary<string, string> Parameters { get; init; } = ImmutableDictionary<string, string>.Empty;

    /// <summary>A CONFIG parameter's value at start: as given, or its default.</summary>
    internal string this[string name]
    {
        get => Parameters.GetValueOrDefault(name) ?? (name == "replication-ack" && DefaultsToDurable ? "durable" : null)
            ?? (ConfigTable.Find(name)!.ManagedDefault is { } managed && IsManaged ? managed : ConfigTable.Find(name)!.Default);
        private init => Parameters = Parameters.SetItem(name, value);
    }

    /// <summary>As under <c>trefoil start</c>: unless the settings say otherwise, keys are acknowledged once synced.</summary>
    internal bool PrefersDurable { get; init; }

    private bool DefaultsToDurable =>
        PrefersDurable && AppendOnly && !Parameters.ContainsKey("appendfsync") && ReplicationMode != "asynchronous";

    internal long QueryBufferBytes => ToNumber(this["client-query-buffer-limit"]);

    /// <summary>What the node logs at start about its configuration file.</summary>
    internal IReadOnlyList<string> Notes { get; init; } = [];

    internal SettingPlaces Places { get; init; } = SettingPlaces.None;

    internal string LogFormat { get; init; } = "text";

    internal OtlpSettings Otlp { get; init; } = new();

    internal ResourceLimits Limits { get; init; } = new();

    internal PointLimits PointLimits { get; init; } = new();

    internal ApiLimits Claims { get; init; } = new();

    internal HintLimits Hints { get; init; } = new();

    internal bool IsManaged => Placement == PlacementSettings.Auto;

    /// <summary>True if the node serves nothing until it has joined or founded a cluster with other nodes.</summary>
    internal bool MustJoin => IsManaged && (HasOtherSeeds || !Bootstrap);

    /// <summary>Why the placement settings cannot work; null if they can.</summary>
    internal string? PlacementProblem =>
        !IsManaged && Placement != PlacementSettings.Manual ? $"placement must be auto or manual, not '{Placement}'"
        : FeatureLevel is < Sharding.FeatureLevel.First or > Sharding.FeatureLevel.Newest
            ? $"feature_level must be from 1 to {Sharding.FeatureLevel.Newest}, not {FeatureLevel}"
        : IsManaged && FeatureLevel < Sharding.FeatureLevel.ManagedPlacement
            ? "placement = auto needs feature_level 2. Use 'trefoil serve' for a cluster with older nodes"
        : Sharded && !IsManaged ? "sharded = true needs placement = auto. Use 'trefoil start --sharded'"
        : IsManaged && ClusterFile.Length > 0
            ? "cluster_file is a static map, so placement cannot be auto. Use 'trefoil serve' or --placement manual"
        : ClusterFile.Length > 0 && ConfigKeys.FirstChanged(this, "announce_", "_port") is { } announced
            ? $"{announced} cannot be combined with cluster_file: put the ports into that file"
        : IsManaged && IsLoopback(Announced) == true && OtherSeeds.Any(seed => IsLoopback(seed.Host) == false)
            ? $"the seeds are other machines, which cannot reach this one at {Announced}. Set bind to its own address"
        : null;

    /// <summary>Every setting, with secrets redacted.</summary>
    public override string ToString() => string.Join(", ", ConfigKeys.All.Select(key => $"{key.Name} = {key.Show(this)}"));

    /// <summary>True for cluster-wide settings that are properties. The others are in <see cref="RangeSettings"/>.</summary>
    internal static bool HasProperty(string key) =>
        key is "placement" or "sharded" or "feature_level" or "replication_mode" or "replication_ack";

    private int Number(string name) => (int)Math.Min(ToNumber(this[name]), int.MaxValue);

    /// <summary>Null for a host name that would have to be resolved.</summary>
    internal static bool? IsLoopback(string host) =>
        host == "localhost" ? true : IPAddress.TryParse(host, out var address) ? IPAddress.IsLoopback(address) : null;

    /// <summary>What this node was told of one setting about ranges, or its default.</summary>
    public int RangeSetting(RangeSetting setting)
    {
        ArgumentNullException.ThrowIfNull(setting);
        return int.Parse(RangeSetting(setting.Key, setting.Default.ToString(CultureInfo.InvariantCulture)), CultureInfo.InvariantCulture);
    }

    /// <summary>The same of any of them, as text.</summary>
    public string RangeSetting(string key, string otherwise) => RangeSettings.FirstOrDefault(each => each.Key == key).Value ?? otherwise;

    /// <summary>With another value for one setting about ranges.</summary>
    public NodeConfig With(RangeSetting setting, int value)
    {
        ArgumentNullException.ThrowIfNull(setting);
        return With(setting.Key, value.ToString(CultureInfo.InvariantCulture));
    }

    /// <summary>The same of any of them, as text.</summary>
    public NodeConfig With(string key, string value) => this with { RangeSettings = [.. RangeSettings.Where(each => each.Key != key), new Setting(key, value)] };

    /// <summary>The host others reach this node under.</summary>
    public string Announced => AnnounceHost.Length > 0 ? AnnounceHost : Bind;

    /// <summary>What contradicts itself here or what the cluster has agreed on, as a sentence; null if nothing does.</summary>
    /// <param name="agreedAck">The cluster's <c>replication_ack</c> as far as this node knows; null: none yet.</param>
    internal string? ProblemWith(string? agreedAck) => AppendOnly || (ReplicationAck != "durable" && agreedAck != "durable")
        ? null
        : "appendonly = false, but replication_ack is 'durable': without a WAL no write would be acknowledged. "
            + "Set appendonly = true, or replication_ack = 'received' (in a running cluster: CONFIG SET replication-ack received)";
}
