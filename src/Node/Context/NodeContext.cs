using System.Net;
using Microsoft.Extensions.Logging;
using Trefoil.Assertions.Http;
using Trefoil.Http;
using Trefoil.KeyValue.Cluster;
using Trefoil.Node.Backup;
using Trefoil.Node.Configuration;
using Trefoil.Node.Lifetime;
using Trefoil.Node.Security;
using Trefoil.Primitives;
using Trefoil.Rpc;
using Trefoil.Rpc.Barriers;
using Trefoil.Sharding;
using Trefoil.Storage.Files;
using Trefoil.Storage.Ordered;
using Trefoil.TimeSeries.Http;

namespace Trefoil.Node.Context;

/// <summary>The services that a node provides to its data models.</summary>
/// <remarks><c>Time</c> is the wall clock, and <c>Disk</c> the locked data directory. <c>Stops</c> run at shutdown in
/// reverse order. <c>Random</c> is for the starting thread only; other threads get a fork.</remarks>
internal sealed record NodeContext(
    NodeConfig Config, ILogger Log, TimeProvider Time, Stack<Func<ValueTask>> Stops, IClusterSource Cluster,
    IDisk Disk, Prng Random)
{
    public NodeStatus Status => field ??= new(Cluster, Kind, Config, Security, Time);

    public NodeRole Role { get; init; } = new(Cluster, Topology.Empty);

    /// <summary>The feature level of what this node may store.</summary>
    public int Level => Cluster.LevelIn(Cluster.Topology);

    public Probes Probes { get; } = new();

    public Vitals Vitals { get; } = new();

    public BackupCalls Backup { get; } = new();

    public RestoreFence Restore => field ??= new(this);

    public BarrierService Barriers { get; } = new();

    public CheckpointCalls Checkpoints => field ??= new(this);

    /// <summary>Sends the polls of both models' barriers, once the gRPC server runs.</summary>
    public PollFrames Polls { get; set; } = null!;

    /// <summary>Null until the store of points is open, and if time series are off.</summary>
    public IOpenPoints? Points { get; set; }

    public required IClusterKind Kind { get; init; }

    public required NodeSecurity Security { get; init; }

    /// <summary>Shared by both HTTP ports, so that a client has one rate limit on the node.</summary>
    public HttpGuard Guard =>
        field ??= new(OwnNames.PolicyOf(Config, Cluster), Security.Access, NodeLogins.CheckAsync, Time);

    /// <summary>For all HTTP ports, which drain together.</summary>
    public HttpLimits HttpLimits => field ??= Config.Limits.Http with { Drain = new(), Memory = Memory };

    /// <summary>What all models take their work in progress from.</summary>
    public WorkingMemory Memory => field ??= new(new WorkingLimit(
        () => Points?.CatalogBytes ?? 0,
        () => Probes.Keys?.Member.Group is { } keys ? keys.QueryBytes + keys.Output.Bytes : 0, Time).Bytes);

    /// <summary>The API port. Add metrics to its <c>Metrics</c> and route handlers to its <c>NodeRoutes</c>.</summary>
    public AssertionApi Api { get; set; } = null!;

    /// <summary>The current <c>requirepass</c>, once keys are served.</summary>
    public string Password() => Probes.Keys?.Settings.PeerPassword ?? "";

    /// <summary><c>/query</c> on the API port.</summary>
    public ApiPortQueries Queries { get; set; } = null!;

    /// <summary>The gRPC server. A model adds its methods once it has recovered.</summary>
    public RpcServer Calls { get; set; } = null!;

    /// <summary>For the routes of points, which are ready once <paramref name="model"/> is, or all models.</summary>
    public PortStatus PointPort(IDataModel? model) => new(
        NotJoined: () => Status.Refusal ?? Status.LostPoints ?? Status.Clock.PointRefusal(),
        Unready: () => Status.Unready(model),
        Role.Points,
        Status.Requests);

    public IPEndPoint Endpoint(int port) => new(IPAddress.Parse(Config.Bind), port);

    public StartFailure PortFailure(string setting, int port, IOException error, string? optional = null) =>
        StartFailure.Failed(
            $"port {port} ({SettingsOf(port, setting)}) on {Config.Bind} cannot be used: "
            + $"{error.Message.TrimEnd('.')}; choose another"
            + (optional is null ? "" : $", or start with {optional} = false"));

    /// <summary>Ends the process.</summary>
    public void DiskFailed(IOException error) => Shutdown.AtOnce(Log, error);

    /// <summary>Frees the space of what is deleted from a store of <see cref="OpenStore"/>. Dispose it before the store.</summary>
    public Reclaimer Reclaim(ModelStore model, IOrderedStore store, Func<CancellationToken, bool>? purge = null)
    {
        var rocks = (RocksStore)store;
        return Status.Room.Reclaimers[model] = new(rocks, Status.Room.Disk, Freed, purge)
        {
            WhenIdle = model == ModelStore.Claims ? new(rocks, model.SmallTableBytes, Time) : null,
        };

        void Freed(long bytes, TimeSpan took)
        {
            if (bytes > 0)
            {
                NodeLog.Reclaimed(Log, model.Name, bytes, (long)took.TotalMilliseconds);
            }
        }
    }

    /// <summary>The setting, and this node's other listeners with the same port.</summary>
    private string SettingsOf(int port, string setting)
    {
        var config = Config with { SentinelDataPort = SentinelSettings.DataPort(Config) };
        return string.Join(", and also ", ConfigKeys.Sections["Addresses"]
            .Where(key => !key.Name.StartsWith("announce_", StringComparison.Ordinal) && key.Show(config) == $"{port}")
            .Select(key => key.Name).Prepend(setting).Distinct());
    }

    /// <summary>Opens a model's RocksDB store. Returns neither a store nor a failure if the model is off.</summary>
    /// <remarks><paramref name="isOn"/> is the value of <paramref name="setting"/>. Null means on.</remarks>
    public (IOrderedStore? Store, StartFailure? Failure) OpenStore(ModelStore model, string setting, bool? isOn)
    {
        var (directory, rocks) = (model.DirectoryIn(Config.DataDir), model.Options(ResourceLimits.Rocks));
        switch (isOn == false ? null : RocksStore.Open(directory, rocks))
        {
            case OrderedOpenResult.Opened { Store: var store }:
                Status.Damage.Watch(model, store);
                return (store, null);
            case OrderedOpenResult.LibraryMissing missing:
                return (null, StartFailure.Configuration(
                    $"{setting} needs RocksDB. {missing.Refusal} "
                    + "To serve only keys, set assertions = false and timeseries = false"));
            case OrderedOpenResult.Refused refused:
                return (null, model.Refused(refused.Refusal));
            default:
                return (null, null);
        }
    }
}
