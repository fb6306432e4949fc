using System.Net;
using Microsoft.Extensions.Logging;
using Trefoil.ControlPlane;
using Trefoil.KeyValue.Cluster;
using Trefoil.KeyValue.Server;
using Trefoil.Membership;
using Trefoil.Node.Assertions;
using Trefoil.Node.Cluster;
using Trefoil.Node.Configuration;
using Trefoil.Node.Migrations;
using Trefoil.Node.Recovery;
using Trefoil.Node.Replicas;
using Trefoil.Node.TimeSeries;
using Trefoil.Primitives;
using Trefoil.Sharding;
using Trefoil.Sharding.Ranges;
using Trefoil.Sharding.Routing;

namespace Trefoil.Node;

/// <summary>The composition root: one node, built by hand from top to bottom, then started; stopped in the reverse order.</summary>
public sealed class NodeHost : IAsyncDisposable
{
    private readonly ILogger _log;
    private readonly Stack<Func<ValueTask>> _stops;

    private NodeHost(ILogger log, Stack<Func<ValueTask>> stops, IClusterSource cluster)
    {
        _log = log;
        _stops = stops;
        Cluster = cluster;
    }

    /// <summary>The cluster as this node sees it.</summary>
    public IClusterSource Cluster { get; }

    /// <summary>Completes when a client said SHUTDOWN: whoever owns this host disposes it.</summary>
    public required Task StopRequested { get; init; }

    /// <summary>Starts a node; on failure everything already started is stopped again and the failure says why.</summary>
    public static async Task<(NodeHost? Host, StartFailure? Failure)> StartAsync(
        NodeConfig config, ILoggerFactory logs, TimeProvider time, CancellationToken cancellation)
    {
        ArgumentNullException.ThrowIfNull(config);
        ArgumentNullException.ThrowIfNull(logs);
        var log = logs.CreateLogger("trefoil");
        if (config.ClusterFile.Length == 0 && Announcement.WithRoutableHost(config) is var routable && routable != config)
        {
            NodeLog.Announcing(log, routable.Announced, config.Announced);
            config = routable;
        }

        if ((config.PlacementProblem ?? Timing.Problem(config) ?? MemberProblem(config)) is { } problem)
        {
            return (null, StartFailure.Configuration(problem));
        }

        // Damage that was found while running: a store that cannot be repaired still serves what it can.
        foreach (var marked in ModelStore.All.Where(store => store.IsMarked(config.DataDir)))
        {
            if (await RepairAsync(marked, config, log, time, cancellation) is { } unrepaired)
            {
                NodeLog.StoreDamaged(log, $"The store of {marked.Name} is damaged. {unrepaired.Message}");
            }
        }

        for (var repairs = 0; ; repairs++)
        {
            var (host, failure) = await StartOnceAsync(config, log, time, cancellation);
            if (failure?.Damaged is not { } store || repairs == ModelStore.All.Count)
            {
                return (host, failure);
            }

            NodeLog.StoreDamaged(log, failure.Message);
            if (await RepairAsync(store, config, log, time, cancellation) is { } unrepaired)
            {
                return (null, StartFailure.Failed($"{failure.Message} {unrepaired.Message}"));
            }
        }
    }

    /// <summary>Turns unready, hands over its roles, finishes requests, closes its logs and frees the directory.</summary>
    public async ValueTask DisposeAsync()
    {
        NodeLog.Stopping(_log);
        await UnwindAsync(_stops);
    }

    private static async Task UnwindAsync(Stack<Func<ValueTask>> stops)
    {
        while (stops.TryPop(out var stop))
        {
            await stop();
        }
    }

    /// <summary>Runs a start. If it fails or is cancelled, everything that it started is stopped again.</summary>
    private static async Task<StartFailure?> AttemptAsync(
        NodeConfig config, Stack<Func<ValueTask>> stops, Func<Task<StartFailure?>> start)
    {
        StartFailure? failure;
        try
        {
            failure = await start();
        }
        catch (IOException error)
        {
            // A full disk, for one: starting writes too.
            failure = StartFailure.Failed($"data_dir '{config.DataDir}' cannot be used: {error.Message}");
        }
        catch (UnknownFormat unknown)
        {
            failure = StartFailure.Failed($"data_dir '{config.DataDir}': {unknown.Message}");
        }
        catch (OperationCanceledException)
        {
            await UnwindAsync(stops);
            throw;
        }

        await UnwindAsync(failure is null ? [] : stops);
        return failure;
    }

    private static async Task<StartFailure?> RepairAsync(
        ModelStore store, NodeConfig config, ILogger log, TimeProvider time, CancellationToken cancellation)
    {
        var stops = new Stack<Func<ValueTask>>();
        var failure = config.ClusterFile.Length > 0 ? StartFailure.Failed(StoreRepair.Advice(store))
            : await AttemptAsync(config, stops, async () =>
            {
                var (hosting, refused) = await OpenAsync(config, log, time, stops, cancellation);
                return refused ?? await new StoreRepair(store, config.DataDir, log, time).RunAsync(hosting!, cancellation);
            });
        await UnwindAsync(stops);
        return failure;
    }

    private static async Task<(NodeHost? Host, StartFailure? Failure)> StartOnceAsync(
        NodeConfig config, ILogger log, TimeProvider time, CancellationToken cancellation)
    {
        var stops = new Stack<Func<ValueTask>>();
        var stopRequested = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        ClusterPlace? place = null;
        if (await AttemptAsync(config, stops, StartModelsAsync) is { } refused)
        {
            return (null, refused);
        }

        place!.Status.HandOver.Start(time);
        stops.Push(place.Status.HandOver.DisposeAsync);
        stops.Push(async () =>
        {
            place.Status.Stop();
            await Task.Delay(TimeSpan.FromMilliseconds(config.ShutdownDelayMs), time, CancellationToken.None);
            await (place.Departure?.RunAsync() ?? Task.CompletedTask);
        });
        if (place.Cluster is ConsensusClusterSource member)
        {
            StartupNotices.Watch(config, member, place.Status, log, Ready);
        }
        else
        {
            Ready();
        }

        return (new NodeHost(log, stops, place.Cluster) { StopRequested = stopRequested.Task }, null);

        async Task<StartFailure?> StartModelsAsync()
        {
            var (map, failure) = ((ClusterFile?)null, (StartFailure?)null);
            if (config.ClusterFile.Length > 0)
            {
                (map, config, failure) = await StaticNode.ReadAsync(config, log, cancellation);
            }

            if (failure is null)
            {
                (place, failure) = map is not null
                    ? await StaticNode.StartAsync(map, config, log, time, stops, RequestStop, cancellation)
                    : await StartMemberAsync(config, log, time, stops, RequestStop, cancellation);
            }

            return failure
                ?? await NodeGateway.StartAsync(config, place!, log, time, stops)
                ?? await TimeSeriesHosting.StartAsync(
                    config, place!, log, time, error => StopAtOnce(log, error), stops, cancellation);
        }

        void RequestStop() => stopRequested.TrySetResult();

        void Ready() =>
            NodeLog.Ready(log, At(config, config.RespPort), At(config, config.RpcPort), At(config, config.SwimPort));
    }

    private static async Task<(ControlHosting?, StartFailure?)> OpenAsync(
        NodeConfig config, ILogger log, TimeProvider time, Stack<Func<ValueTask>> stops, CancellationToken cancellation)
    {
        var (hosting, failure) = ControlHosting.Open(config, log, time, stops);
        return (hosting,
            failure ?? await IdentityCheck.RunAsync(config, hosting!.AtStart.First, hosting.Source.Self, time, cancellation));
    }

    /// <summary>A node of a cluster that agrees by consensus: its control plane, keys and claims.</summary>
    private static async Task<(ClusterPlace?, StartFailure?)> StartMemberAsync(
        NodeConfig config, ILogger log, TimeProvider time, Stack<Func<ValueTask>> stops, Action stopRequested,
        CancellationToken cancellation)
    {
        var (hosting, failure) = await OpenAsync(config, log, time, stops, cancellation);
        if (failure is not null)
        {
            return (null, failure);
        }

        var (source, random, bind) = (hosting!.Source, hosting.Random, IPAddress.Parse(config.Bind));
        var status = new NodeStatus(source, config);
        source.Report = status.Fields;
        (var assertions, failure) = await AssertionHosting.ListenAsync(config, bind, log, source, status, stops, cancellation);
        if ((failure ??= hosting.Start()) is not null)
        {
            return (null, failure);
        }

        var (control, departure) = (hosting.Control, new Departure(source, hosting.Control, time));
        await source.ShowsAsync(config.IsManaged && !config.MustJoin ? 1UL : 0, cancellation); // founded, with slots
        failure = ModelStore.Keys.Blame(await KeyHosting.ServeAsync(
            config, bind, log, hosting.Disk, hosting.Keys, source, hosting.Gate, time, random, stops, stopRequested,
            server => StartShard(server, hosting, departure, config.ClusterName, log, stops), cancellation));
        if (failure is not null)
        {
            return (null, failure);
        }

        var calls = await PeerCalls.ServeAsync(config, hosting.Transport, log, time, stops, cancellation);
        calls.Refusal = () => Readiness.Removal(source.Topology, source.Self);
        failure = assertions?.Recover(calls, hosting.Disk, source, time, random.Fork(), error => StopAtOnce(log, error), stops);
        if (failure is not null)
        {
            return (null, failure);
        }

        // Only who can serve its assertions is given ranges.
        control.Post(new ControlInput.KeepsRanges(RangeKind.Assertions, assertions is not null));
        if (config.HasOtherSeeds)
        {
            var meeting = new SeedMeeting(config, source, control, hosting.Disk, log, time);
            stops.Push(meeting.DisposeAsync);
            meeting.Start(random.Fork());
        }

        return (new ClusterPlace(source, calls, status) { KeepTimeSeries = KeepTimeSeries, Departure = departure }, null);

        void KeepTimeSeries(bool keeps, ShardPlacement? placement) =>
            control.Post(new ControlInput.KeepsRanges(RangeKind.TimeSeries, keeps) { Placement = placement });
    }

    /// <summary>What this node does for its shard's slots: their copies, and their moves to other shards and from them.</summary>
    private static ShardReplication StartShard(
        KeyValueServer server, ControlHosting hosting, Departure departure, string clusterName, ILogger log,
        Stack<Func<ValueTask>> stops)
    {
        var (source, control, transport, self) = (hosting.Source, hosting.Control, hosting.Transport, hosting.Address);
        var migrations = SlotMigrations.Start(server, source, control, transport, clusterName, self, log, Fatal);
        stops.Push(Stop(migrations.Dispose));
        var replication = ShardReplication.Start(
            server, source, control, transport, clusterName, self, hosting.AtStart, log, migrations, Fatal);
        departure.HandOverShard = replication.HandOverToAsync;
        return replication;

        void Fatal(string reason) => StopFollowing(log, reason);
    }

    internal static string BindIs(string bind) => $"bind must be an IP address of this machine, not '{bind}'";

    private static string? MemberProblem(NodeConfig config) =>
        config.ClusterFile.Length > 0 ? null
        : !IPAddress.TryParse(config.Bind, out _) ? BindIs(config.Bind)
        : !IsName(config.ClusterName, SwimLimits.MaxClusterNameBytes) || !IsName(config.Announced, SwimLimits.MaxHostBytes)
            ? "cluster_name and announce_host must be visible ASCII characters, "
                + $"at most {SwimLimits.MaxClusterNameBytes} and {SwimLimits.MaxHostBytes} of them"
        : null;

    /// <summary>After a failed write or sync nobody knows what the disk holds: nothing more may be acknowledged.</summary>
    internal static void StopAtOnce(ILogger log, Exception error)
    {
        if (error is UnknownFormat)
        {
            NodeLog.Unsupported(log, error.Message);
            Environment.FailFast($"trefoil: {error.Message}");
        }

        NodeLog.DiskFailed(log, error.Message);
        Environment.FailFast($"trefoil: disk failure: {error.Message}");
    }

    private static void StopFollowing(ILogger log, string reason)
    {
        NodeLog.CannotFollow(log, reason);
        Environment.FailFast($"trefoil: replication: {reason}");
    }

    internal static Func<ValueTask> Stop(Action action) => () =>
    {
        action();
        return ValueTask.CompletedTask;
    };

    private static bool IsName(string text, int most) =>
        text.Length > 0 && text.Length <= most && text.All(character => character is > ' ' and <= '~');

    private static string At(NodeConfig config, int port) => new HostPort(config.Bind, port).ToString();

    internal static string Version => typeof(NodeHost).Assembly.GetName().Version?.ToString(3) ?? "0.0.0";
}
