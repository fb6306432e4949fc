using Microsoft.Extensions.Logging;
using Trefoil.Http;
using Trefoil.KeyValue.Engine.Backup;
using Trefoil.KeyValue.Engine.Persistence;
using Trefoil.KeyValue.Server;
using Trefoil.KeyValue.Server.Admin;
using Trefoil.KeyValue.Settings;
using Trefoil.Node.Backup;
using Trefoil.Node.Configuration;
using Trefoil.Node.Context;
using Trefoil.Node.Lifetime;
using Trefoil.Node.Upkeep;
using Trefoil.Primitives;
using Trefoil.Security;
using Trefoil.Sharding;
using Trefoil.Storage.Files;

namespace Trefoil.Node.Keys;

/// <summary>One key member of a node: its store, server, replication and migrations, without a listener.</summary>
/// <param name="Server">The server.</param>
/// <param name="Replication">Null in a static cluster.</param>
internal sealed record KeyMember(KeyValueServer Server, ShardReplication? Replication)
{
    /// <summary>Whether it is a replica that has not caught up with its shard since it started.</summary>
    public bool IsCatchingUp => Server.Member.View.IsReplica && Replication is { FirstSync.IsDone: false };

    /// <summary>Recovers the keys and joins the shard. What it starts goes onto <paramref name="stops"/>.</summary>
    public static (KeyMember? Member, StartFailure? Failure) Open(
        NodeContext node, MemberStart start, Prng random, Action stopRequested, Stack<Func<ValueTask>> stops)
    {
        var (config, log, time) = (node.Config, node.Log, node.Time);
        var store = ModelStore.Keys with { Hosted = start.Hosted };
        var own = start.Host;
        var disk = own is null ? node.Disk : new Subdirectory(node.Disk, store.Root);
        var used = own?.Member.Group.KeyBytes ?? 0;
        var hold = OpenHold(node, disk, start, stops);
        var storage = KeyRecovery.Open(node, disk, start, used, random, hold, out var failure);
        if (storage is null)
        {
            return (null, store.Blame(own is null ? failure : failure! with
            {
                Message = $"{store.Root}: {failure.Message}",
            }));
        }

        Shutdown.DiskFailing += storage.Mark.NoteDiskFailure;
        stops.Push(Shutdown.Step(() => Shutdown.DiskFailing -= storage.Mark.NoteDiskFailure));
        stops.Push(Shutdown.Step(storage.Dispose));
        var directory = own is null ? config.DataDir : Path.Join(config.DataDir, store.Root.TrimEnd('/'));
        var settings = SettingsOf(config, node.Security.Access, start.Port, directory);
        var server = new KeyValueServer(start.Keys, start.Cluster, time, settings, random.Fork(), storage)
        {
            HostParameters = own?.HostParameters ?? ConfigKeys.ReadOnlyParameters(config),
            Tls = node.Security.Tls,
            DiskFailed = node.DiskFailed,
            Gate = start.Gate,
            StopRequested = stopRequested,
            Member = { NodeFields = new OwnFindings(node).Fields },
        };
        server.Member.HasSystemTimestamps = SteadyClock.WallOf(time) == TimeProvider.System;
        server.Scripts.Log.Sink = (level, line) => KeyNotices.FromScript(log, level, line);
        server.Faulted += fault => Report(log, fault);
        stops.Push(Shutdown.Step(server.Dispose));
        FollowDisk(node.Status.Disk, server, stops);
        node.Status.Clock.Register(server.Store);

        // All members have the same settings, so only the first warns of them.
        server.Warn = own is null ? Warn : _ => { };
        if (Configure(server, config, node.Disk) is { } problem)
        {
            return (null, StartFailure.Configuration(problem));
        }

        if (own is null)
        {
            node.Status.Room.Publish = mark => server.Member.Published.Set(NodeSettings.DiskFull, mark);
            server.ApplyNewSettings();
        }
        else
        {
            server.Member.Join(own.Member.Group);
            server.ApplyNewSettings();
            (server.Rewritten, server.Warn) = (own.Rewritten, Warn);
        }

        var backup = new KeyCalls(server, node.Backup, settings.Directory, start.Hosted);
        stops.Push(Shutdown.Step(backup.Dispose));
        return (new(server, start.Control is null ? null : StartShard(node, server, start, stops)), null);

        void Warn(string warning) => KeyNotices.Warning(log, KeyNotices.About(server, warning));
    }

    /// <summary>Tells the server whether the disk hangs, also if that began before the server existed.</summary>
    private static void FollowDisk(DiskWatch disk, KeyValueServer server, Stack<Func<ValueTask>> stops)
    {
        var telling = new Lock();
        Action<bool> changed = _ => Tell();
        disk.Changed += changed;
        stops.Push(Shutdown.Step(() => disk.Changed -= changed));
        Tell();

        void Tell()
        {
            lock (telling)
            {
                server.SetDiskStalled(disk.Stall is not null);
            }
        }
    }

    private static WalHold? OpenHold(NodeContext node, IDisk disk, MemberStart start, Stack<Func<ValueTask>> stops)
    {
        var (holds, cluster) = (node.Status.Room.Holds, start.Cluster);
        var hold = holds.Open(disk, KeyStorageOptions.LogDirectory, HoldReport.Keys, Shard, node.Config.AppendOnly);
        stops.Push(Shutdown.Step(() => holds.Close(hold)));
        return hold;

        NodeId Shard() => cluster.Topology.Find(cluster.Self) is { } self ? KeyCallNames.ShardOf(self) : NodeId.None;
    }

    /// <summary>A fault in a command costs only its connection, unless it shows that shared state is broken.</summary>
    private static void Report(ILogger log, Exception fault)
    {
        if (fault is InvariantViolation)
        {
            Shutdown.AtOnce(log, fault);
        }

        if (fault is OutOfMemoryException)
        {
            KeyNotices.CommandLackedMemory(log); // Formatting a stack trace takes memory too, and could end the node.
            return;
        }

        NodeLog.CommandFaulted(log, fault);
    }

    private static ShardReplication StartShard(
        NodeContext node, KeyValueServer server, MemberStart start, Stack<Func<ValueTask>> stops)
    {
        var (control, name, log) = (start.Control!, node.Config.ClusterName, node.Log);
        var migrations = SlotMigrations.Start(server, start.Hosted, control, name, log, Fatal);
        stops.Push(Shutdown.Step(migrations.Dispose));
        server.Gate.ConfirmsReplies = node.Config.ConfirmReads ?? true;
        var replication = ShardReplication.Start(server, start, control, name, log, migrations, Fatal);
        control.Roles[start.Hosted] = replication;
        stops.Push(Shutdown.Step(() =>
        {
            control.Roles.TryRemove(start.Hosted, out _);
            control.Transport.ReplicaReceivers.TryRemove(start.Hosted, out _);
            control.Transport.MigrationReceivers.TryRemove(start.Hosted, out _);
            replication.Dispose();
        }));
        return replication;

        void Fatal(string reason)
        {
            NodeLog.CannotFollow(log, reason);
            Environment.FailFast($"trefoil: replication: {reason}");
        }
    }

    private static ServerSettings SettingsOf(NodeConfig config, AccessControl access, int port, string directory)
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
            Port = port,
            Directory = directory,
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
        // These are applied even at their defaults, because the process's limits or the cluster may change them.
        foreach (var row in ConfigTable.All.Where(row => row.Apply is not null
            && (config.Parameters.ContainsKey(row.Name) || row.Name is "maxclients" or "maxmemory" or "appendfsync")))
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
