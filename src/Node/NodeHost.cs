using System.Net;
using Microsoft.Extensions.Logging;
using Trefoil.Http;
using Trefoil.KeyValue.Cluster;
using Trefoil.Node.Assertions;
using Trefoil.Node.Clocks;
using Trefoil.Node.Cluster;
using Trefoil.Node.Configuration;
using Trefoil.Node.Context;
using Trefoil.Node.Lifetime;
using Trefoil.Node.Overview;
using Trefoil.Node.Recovery;
using Trefoil.Node.Security;
using Trefoil.Node.Upkeep;
using Trefoil.Primitives;
using Trefoil.Sharding;
using Trefoil.Storage.Files;

namespace Trefoil.Node;

/// <summary>The composition root: builds a node's components, starts them, and stops them in reverse order.</summary>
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

    /// <summary>Completes when a client sends SHUTDOWN. The host's owner must then dispose it.</summary>
    public required Task StopRequested { get; init; }

    /// <summary>What <c>/readyz</c> reports.</summary>
    internal NodeStatus Status { get; private init; } = null!;

    /// <summary>Starts a node. On failure, stops everything already started and returns the reason.</summary>
    public static async Task<(NodeHost? Host, StartFailure? Failure)> StartAsync(
        NodeConfig config, ILoggerFactory logs, TimeProvider time, CancellationToken cancellation)
    {
        ArgumentNullException.ThrowIfNull(config);
        ArgumentNullException.ThrowIfNull(logs);
        time = time == TimeProvider.System ? SteadyClock.OfMachine() : time;
        var (host, failure) = await CheckAndStartAsync(config, logs, time, cancellation);
        return (host, failure is { ExitCode: 2, HasPlace: false }
            ? failure with { Message = config.Places.Locate(failure.Message) }
            : failure);
    }

    private static async Task<(NodeHost? Host, StartFailure? Failure)> CheckAndStartAsync(
        NodeConfig config, ILoggerFactory logs, TimeProvider time, CancellationToken cancellation)
    {
        var log = logs.CreateLogger("trefoil");
        foreach (var note in config.Notes.Append(config.DurabilityNote).OfType<string>())
        {
            NodeLog.ConfigurationNote(log, note);
        }

        (config, var problem) = config.ClusterFile.Length > 0
            ? (config, config.PlacementProblem ?? StaticSettings.Problem(config) ?? SentinelSettings.Problem(config))
            : CheckMember(config, log);
        if (problem is not null)
        {
            return (null, StartFailure.Configuration(problem));
        }

        if (NodeSecurity.WithFiledPassword(config, out problem) is not { } complete
            || NodeSecurity.Load(config = complete, logs, time, out problem) is not { } security
            || (problem = Exposure.Check(config, security, log)) is not null)
        {
            return (null, StartFailure.Configuration(problem));
        }

        // Repair damage found during an earlier run. A store that cannot be repaired still serves what it can.
        foreach (var marked in ModelStore.MarkedIn(config.DataDir))
        {
            if (await RepairAsync(marked, config, security, log, time, cancellation) is { } unrepaired)
            {
                NodeLog.StoreDamaged(log, $"The store of {marked.Name} is damaged. {unrepaired.Message}");
            }
        }

        for (var repairs = 0; ; repairs++)
        {
            var (host, failure) = await StartOnceAsync(config, security, log, time, cancellation);
            if (failure?.Damaged is not { } store || repairs == ModelStore.All.Count + KeyMembers.MaxPerMachine)
            {
                return (host, failure);
            }

            NodeLog.StoreDamaged(log, failure.Message);
            if (await RepairAsync(store, config, security, log, time, cancellation) is { } unrepaired)
            {
                return (null, StartFailure.Failed($"{failure.Message} {unrepaired.Message}"));
            }
        }
    }

    /// <summary>Turns unready, hands over roles, finishes requests, closes the logs and frees the directory.</summary>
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
            // For example a full disk, since startup also writes.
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
        ModelStore store, NodeConfig config, NodeSecurity security, ILogger log, TimeProvider time,
        CancellationToken cancellation)
    {
        var stops = new Stack<Func<ValueTask>>();
        var failure = config.ClusterFile.Length > 0 ? StartFailure.Failed(StoreRepair.Advice(store))
            : await AttemptAsync(config, stops, async () =>
            {
                var (control, refused) = await OpenControlAsync(config, security, log, time, stops, cancellation);
                return refused
                    ?? await new StoreRepair(store, config.DataDir, log, time).RunAsync(control!, cancellation);
            });
        await UnwindAsync(stops);
        return failure;
    }

    private static async Task<(NodeHost? Host, StartFailure? Failure)> StartOnceAsync(
        NodeConfig config, NodeSecurity security, ILogger log, TimeProvider time, CancellationToken cancellation)
    {
        var stops = new Stack<Func<ValueTask>>();
        var stopRequested = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        NodeContext? started = null;
        if (await AttemptAsync(config, stops, StartAllAsync) is { } refused)
        {
            return (null, refused);
        }

        var node = started!;
        if (OtlpExport.Start(node.Api.Metrics, config.Otlp, "trefoil", node.Cluster.Self.ToString(), log) is { } export)
        {
            stops.Push(export.DisposeAsync);
        }

        node.Status.HandOver.Start(time);
        stops.Push(node.Status.HandOver.DisposeAsync);
        stops.Push(async () =>
        {
            node.Status.Stop();
            await Task.Delay(TimeSpan.FromMilliseconds(config.ShutdownDelayMs), time, CancellationToken.None);
            await node.Kind.DepartAsync();
            await node.HttpLimits.Drain!.RunAsync(TimeSpan.FromMilliseconds(config.ShutdownDelayMs), time);
        });
        node.Kind.WhenReady(node, Ready);
        return (new NodeHost(log, stops, node.Cluster) { StopRequested = stopRequested.Task, Status = node.Status }, null);

        async Task<StartFailure?> StartAllAsync()
        {
            (started, var failure) = config.ClusterFile.Length > 0
                ? await StaticNode.OpenAsync(config, security, log, time, stops, cancellation)
                : await OpenAsync(config, security, log, time, stops, cancellation);
            return failure ?? await ServeAsync(started!, () => stopRequested.TrySetResult(), cancellation);
        }

        void Ready() => NodeLog.Ready(
            log, At(config, node.Config.RespPort), At(config, node.Config.RpcPort), At(config, config.SwimPort));
    }

    /// <summary>Opens the data directory of a node in a consensus-based cluster. Binds no socket.</summary>
    private static async Task<(ControlHosting?, StartFailure?)> OpenControlAsync(
        NodeConfig config, NodeSecurity security, ILogger log, TimeProvider time, Stack<Func<ValueTask>> stops,
        CancellationToken cancellation)
    {
        var (control, failure) = ControlHosting.Open(config, security, log, time, stops);
        failure ??= await IdentityCheck.RunAsync(config, control!, time, cancellation);
        if (failure is not null)
        {
            return (null, failure);
        }

        security.ClusterUsers!.Follow(
            security.Access, control!.Source, control.Stored, () => control.Source.NotJoined is null);
        return (control, null);
    }

    private static async Task<(NodeContext?, StartFailure?)> OpenAsync(
        NodeConfig config, NodeSecurity security, ILogger log, TimeProvider time, Stack<Func<ValueTask>> stops,
        CancellationToken cancellation)
    {
        var (control, failure) = await OpenControlAsync(config, security, log, time, stops, cancellation);
        return control is null ? (null, failure)
            : (new(config, log, time, stops, control.Source, control.Disk, control.Random)
            {
                Kind = new RaftKind(control, config),
                Role = new(control.Source, control.Stored),
                Security = security,
            }, null);
    }

    /// <summary>Starts the API port, the cluster core, the data models and the gateway, in this order.</summary>
    private static async Task<StartFailure?> ServeAsync(
        NodeContext node, Action stopRequested, CancellationToken cancellation)
    {
        node.Status.Disk.Changed += _ => node.Status.FollowDisk();
        node.Status.Disk.Responds += node.Status.Pauses.Beat;
        node.Status.Disk.Start((FileDisk)node.Disk, node.Config.DataDir, Timing.DiskStall(node.Config), node.Log);
        node.Stops.Push(Shutdown.Step(node.Status.Disk.Dispose));
        node.Stops.Push(Shutdown.Step(node.Status.Room.Start(node.Log)));
        var conditions = new PeerConditions(node, PeerCalls.NewClient(node));
        node.Stops.Push(Shutdown.Step(conditions.Calls.Dispose));
        var (api, failure) = await ApiPort.ListenAsync(node, cancellation);
        if ((failure ??= await StartCoreAsync(node, conditions, cancellation)) is not null)
        {
            return failure;
        }

        new OwnFindings(node).Start();
        ActiveRoute.Start(node);
        await JumpWatch.StartAsync(node, conditions, cancellation);
        IDataModel[] models =
            [node.Kind.NewKeys(node, stopRequested), new AssertionHosting(node, api!), node.Kind.NewTimeSeries(node)];
        foreach (var (model, store) in models.Zip(ModelStore.All))
        {
            if (store == ModelStore.Claims)
            {
                await node.Kind.JoinForCopyAsync(node, cancellation);
            }

            if (store.Kind is not null)
            {
                using var adoption = new StoreAdoption(node, conditions, store);
                await adoption.RunAsync(cancellation);
            }

            if (await model.StartAsync(cancellation) is { } refused)
            {
                return refused;
            }

            node.Status.HandOver.Add(model.Drain);
        }

        if (node.Security.UsersFile?.Follow(node.Time, node.Stops) is { } problem)
        {
            return StartFailure.Configuration(problem);
        }

        OverviewRoutes.Start(node);
        node.Backup.Serve(node, node.Probes.Keys!);
        if ((failure = await NodeGateway.StartAsync(node)) is not null)
        {
            return failure;
        }

        node.Stops.Push(Shutdown.Step(Scrubber.Start(node).Dispose));
        node.Kind.StartUpkeep(node, conditions.Calls);
        node.Status.Models = models;
        return null;
    }

    private static async Task<StartFailure?> StartCoreAsync(
        NodeContext node, PeerConditions conditions, CancellationToken cancellation)
    {
        var (transport, failure) = node.Kind.Listen(node);
        if (failure is not null)
        {
            return failure;
        }

        node.Calls = await PeerCalls.ServeAsync(node, transport!, conditions.Handler, cancellation);
        return await node.Kind.AwaitClusterAsync(node, conditions.Calls, cancellation);
    }

    internal static string BindIs(string bind) =>
        $"bind must be an IP address of this machine, not '{bind}'{LookAlikes.Note(bind)}";

    /// <summary>The settings of a node with Raft, with a host that its peers can reach, and their problem.</summary>
    private static (NodeConfig, string?) CheckMember(NodeConfig given, ILogger log)
    {
        var config = Announcement.WithRoutableHost(given);
        if (config != given)
        {
            NodeLog.Announcing(log, config.Announced, given.Announced);
        }

        var problem = config.PlacementProblem ?? Timing.Problem(config) ?? SentinelSettings.Problem(config);
        return (config, problem ?? NameProblem(config));
    }

    private static string? NameProblem(NodeConfig config) =>
        !IPAddress.TryParse(config.Bind, out _) ? BindIs(config.Bind)
        : NameRules.ClusterName(config.ClusterName) ?? NameRules.Host("announce_host", config.Announced)
            ?? NameRules.Hostname("announce_hostname", config.AnnounceHostname) ?? NameRules.Zone(config.Zone);

    private static string At(NodeConfig config, int port) => new HostPort(config.Bind, port).ToString();
}
