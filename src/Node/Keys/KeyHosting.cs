using Trefoil.Http;
using Trefoil.KeyValue.Relay;
using Trefoil.KeyValue.Replication;
using Trefoil.KeyValue.Server;
using Trefoil.KeyValue.Server.Admin;
using Trefoil.KeyValue.Store;
using Trefoil.Node.Backup;
using Trefoil.Node.Browsing;
using Trefoil.Node.Cluster;
using Trefoil.Node.Configuration;
using Trefoil.Node.Context;
using Trefoil.Node.Lifetime;
using Trefoil.Security;
using Trefoil.Sentinel;
using Trefoil.Storage;

namespace Trefoil.Node.Keys;

/// <summary>A node's key-value data model. Acknowledged writes are recovered before its port opens.</summary>
internal sealed class KeyHosting(NodeContext node, Action stopRequested) : IDataModel
{
    private Func<string?> _unwritable = static () => null;

    public async Task<StartFailure?> StartAsync(CancellationToken cancellation) =>
        ModelStore.Keys.Blame(await ServeAsync(cancellation));

    public string? Unready() =>
        node.Cluster.AcceptsWrites ? _unwritable() : node.Cluster.RefusalReason ?? "writes are refused";

    /// <summary>The control plane moves a leaving node's slots and replicas.</summary>
    public string? Drain() => null;

    private async Task<StartFailure?> ServeAsync(CancellationToken cancellation)
    {
        var (config, log, time, stops, source, disk, random) = node;
        var keys = node.Control?.Keys ?? new Keyspace();
        if (HeapLimit.Given > 0)
        {
            stops.Push(Shutdown.Step(HeapLimit.Share(time, log).Dispose));
        }

        if (KeyRecovery.Open(config, log, disk, keys, source, time, random, node.DiskFailed, out var failure)
            is not { } storage)
        {
            return failure;
        }

        stops.Push(Shutdown.Step(storage.Dispose));
        var settings = SettingsOf(config, node.Security.Access);
        node.Password = () => settings.PeerPassword;
        if (source is ConsensusClusterSource member)
        {
            member.Password = node.Password;
        }

        var server = new KeyValueServer(keys, source, time, settings, random.Fork(), storage)
        {
            HostParameters = ConfigKeys.ReadOnlyParameters(config),
            Tls = node.Security.Tls,
            DiskFailed = node.DiskFailed,
            Gate = node.Control?.Gate ?? ServingGate.AlwaysOpen(),
            StopRequested = stopRequested,
            Warn = warning => KeyNotices.Warning(log, warning),
        };
        server.Member.HasSystemTimestamps = SteadyClock.WallOf(time) == TimeProvider.System;
        server.Primary.ExpectsStandalone = config.MustJoin && !config.Sharded;
        server.Scripts.Log.Sink = (level, line) => KeyNotices.FromScript(log, level, line);
        server.Faulted += fault => NodeLog.CommandFaulted(log, fault);
        stops.Push(Shutdown.Step(server.Dispose));
        if (Configure(server, config, disk) is { } problem)
        {
            return StartFailure.Configuration(problem);
        }

        node.Probes.Keys = server;
        node.Status.Disk.Changed += server.SetDiskStalled;
        if (HeapLimit.Given > 0)
        {
            KeyNotices.MemoryLimited(
                log, HeapLimit.Given >> 20, settings.MaxMemory >> 20, settings.Limits.MaxBulk >> 20);
        }

        var backup = new KeyCalls(server, node.Backup, config.DataDir);
        stops.Push(Shutdown.Step(backup.Dispose));
        if (node.Control is { } control)
        {
            WatchPrimary(server, control, StartShard(server, control).FirstSync);
        }

        return await ListenAsync(server, cancellation);
    }

    private async Task<StartFailure?> ListenAsync(KeyValueServer server, CancellationToken cancellation)
    {
        var (config, stops) = (node.Config, node.Stops);
        if (config.SentinelPort > 0)
        {
            SentinelListener.Announce(server, config.SentinelPort, SentinelSettings.DataPort(config));
        }

        try
        {
            var listener = await RespListener.StartAsync(server, node.Endpoint(config.RespPort), cancellation);
            stops.Push(listener.DisposeAsync);
            stops.Push(server.Primary.AwaitRelaysAsync);
            KeyRoutes.Add(node);
            node.Api.NodeRoutes["/primary"] = exchange => PrimaryRoute.AnswerAsync(exchange, server);
        }
        catch (IOException error)
        {
            return error is DataPortException
                ? node.PortFailure("sentinel_data_port", server.Primary.DataPort, error)
                : node.PortFailure("resp_port", config.RespPort, error);
        }

        return config.SentinelPort == 0 ? null : await StartSentinelAsync(server, cancellation);
    }

    private async Task<StartFailure?> StartSentinelAsync(KeyValueServer server, CancellationToken cancellation)
    {
        var (port, name) = (node.Config.SentinelPort, node.Config.SentinelName);
        try
        {
            var listener = await SentinelListener.StartAsync(server, node.Endpoint(port), name, cancellation);
            node.Stops.Push(listener.DisposeAsync);
            return null;
        }
        catch (IOException error)
        {
            return node.PortFailure("sentinel_port", port, error);
        }
    }

    private ShardReplication StartShard(KeyValueServer server, ControlHosting hosting)
    {
        var (source, control, transport, self) = (hosting.Source, hosting.Control, hosting.Transport, hosting.Address);
        var (name, log) = (node.Config.ClusterName, node.Log);
        var migrations = SlotMigrations.Start(server, source, control, transport, name, self, log, Fatal);
        node.Stops.Push(Shutdown.Step(migrations.Dispose));
        var replication = ShardReplication.Start(
            server, source, control, transport, name, self, hosting.AtStart, log, migrations, Fatal);
        node.Stops.Push(Shutdown.Step(replication.Dispose));
        hosting.Departure.HandOverShard = replication.HandOverToAsync;
        hosting.Departure.FollowsServingPrimary = replication.FollowsServingPrimary;
        hosting.Leased += replication.Leased;
        return replication;

        void Fatal(string reason)
        {
            NodeLog.CannotFollow(log, reason);
            Environment.FailFast($"trefoil: replication: {reason}");
        }
    }

    /// <summary>Connects the relay, the link tests and readiness to each other.</summary>
    private void WatchPrimary(KeyValueServer server, ControlHosting hosting, FirstSync sync)
    {
        server.Primary.Paths.DiskHangs = () => node.Status.Disk.Stall is not null;
        server.Primary.Paths.Doubt = hosting.Links.Doubt;
        hosting.Links.MissesPrimary = MissesPrimary;

        // Without a Raft leader the primary loses its lease, and no topology change reports that.
        var readiness = new KeyReadiness(
            server.Member, server.Primary, () => MissesPrimary() || hosting.Control.Status.Leader.IsNone);
        readiness.Start();
        node.Stops.Push(readiness.DisposeAsync);
        _unwritable = () => readiness.Problem
            ?? (server.Member.View.IsReplica && !sync.IsDone ? "this replica is catching up with its primary" : null);

        bool MissesPrimary() => server.Member.View.IsReplica && server.Replication.Status is { LinkUp: false };
    }

    private static ServerSettings SettingsOf(NodeConfig config, AccessControl access)
    {
        var settings = new ServerSettings
        {
            ClientRoom = Math.Max(1, Descriptors.ClientRoom()),
            IoThreads = config.IoThreads > 0 ? config.IoThreads
                : OperatingSystem.IsLinux() ? CommandThreads.DefaultFor(Environment.ProcessorCount) : 1,
            MemoryRoom = HeapLimit.KeyRoom,
            Access = access,
            EnablesDebug = config.Security.EnablesDebug,
            Bind = config.Bind,
            Port = config.RespPort,
            Directory = config.DataDir,
        };
        if (settings.MemoryRoom / 16 is > 0 and var share)
        {
            // A value is copied several times on its way to the log and the replicas.
            settings.Limits = new() { MaxBulk = Math.Min(settings.Limits.MaxBulk, share) };
            settings.ReplicationBacklogBytes = Math.Min(settings.ReplicationBacklogBytes, share);
        }

        return settings;
    }

    /// <summary>Applies the configuration, then what CONFIG REWRITE stored. Returns the problem, or null.</summary>
    private static string? Configure(KeyValueServer server, NodeConfig config, IDisk disk)
    {
        // These two are applied even at their defaults, because the limits of the process may lower them.
        foreach (var row in ConfigTable.All.Where(row => row.Apply is not null
            && (config.Parameters.ContainsKey(row.Name) || row.Name is "maxclients" or "maxmemory")))
        {
            if (server.Configure(row.Name, config[row.Name]) is not null)
            {
                return $"{row.Key} must be {row.Type.Expected}, not '{config[row.Name]}'";
            }
        }

        if (server.Settings is { MemoryRoom: > 0 and var room, Limits: var limits })
        {
            server.Settings.Limits = limits with { MaxQueryBuffer = Math.Min(limits.MaxQueryBuffer, room / 16 * 4) };
        }

        return RewrittenSettings.Attach(server, disk) is { } problem
            ? $"{problem} (in data_dir '{config.DataDir}')"
            : null;
    }
}
