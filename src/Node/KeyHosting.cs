using System.Globalization;
using Trefoil.Http;
using Trefoil.KeyValue.Persistence;
using Trefoil.KeyValue.Replication;
using Trefoil.KeyValue.Server;
using Trefoil.KeyValue.Store;
using Trefoil.KeyValue.Transport;
using Trefoil.Node.Cluster;
using Trefoil.Node.Configuration;
using Trefoil.Node.Migrations;
using Trefoil.Node.Recovery;
using Trefoil.Node.Replicas;
using Trefoil.Storage;

namespace Trefoil.Node;

/// <summary>The key-value leaf of a node: what was acknowledged is back before its port opens.</summary>
internal sealed class KeyHosting(NodeContext node, Action stopRequested) : IDataModel
{
    public async Task<StartFailure?> StartAsync(CancellationToken cancellation) =>
        ModelStore.Keys.Blame(await ServeAsync(cancellation));

    public string? Unready() => node.Cluster.AcceptsWrites ? null : node.Cluster.RefusalReason ?? "writes are refused";

    /// <summary>The control plane moves a leaving node's slots and replicas.</summary>
    public string? Drain() => null;

    private async Task<StartFailure?> ServeAsync(CancellationToken cancellation)
    {
        var (config, log, time, stops, source, disk, random) = node;
        var keys = node.Control?.Keys ?? new Keyspace();
        if (SavePoint.Parse(config.Save) is not { } savePoints)
        {
            return StartFailure.Configuration($"save must be pairs of seconds and changes such as '3600 1 60 10000', not '{config.Save}'");
        }

        if (KeyRecovery.Open(config, log, disk, keys, source, time, random, node.DiskFailed, out var failure)
            is not { } storage)
        {
            return failure;
        }

        stops.Push(NodeHost.Stop(storage.Dispose));
        var settings = SettingsOf(config, savePoints);
        if (source is ConsensusClusterSource member)
        {
            member.Password = () => settings.Password;
        }

        var server = new KeyValueServer(keys, source, time, settings, random.Fork(), storage)
        {
            DiskFailed = node.DiskFailed,
            Gate = node.Control?.Gate ?? ServingGate.AlwaysOpen(),
            MaxMemoryChanged = new HeapLimit(log).Apply,
            StopRequested = stopRequested,
            Warn = warning => KeyNotices.Warning(log, warning),
        };
        server.Faulted += fault => NodeLog.CommandFaulted(log, fault);
        stops.Push(NodeHost.Stop(server.Dispose));
        if (Configure(server, config, disk) is { } problem)
        {
            return StartFailure.Configuration(problem);
        }

        if (HeapLimit.Given > 0)
        {
            KeyNotices.MemoryLimited(
                log, HeapLimit.Given >> 20, settings.MaxMemory >> 20, settings.Limits.MaxBulk >> 20);
        }

        if (node.Control is { } control)
        {
            StartShard(server, control);
        }

        try
        {
            var listener = await RespListener.StartAsync(server, node.Endpoint(config.RespPort), cancellation);
            stops.Push(listener.DisposeAsync);
            return null;
        }
        catch (IOException error)
        {
            return node.PortFailure("resp_port", config.RespPort, error);
        }
    }

    /// <summary>Starts replication and slot migration for this node's shard.</summary>
    private void StartShard(KeyValueServer server, ControlHosting hosting)
    {
        var (source, control, transport, self) = (hosting.Source, hosting.Control, hosting.Transport, hosting.Address);
        var (name, log) = (node.Config.ClusterName, node.Log);
        var migrations = SlotMigrations.Start(server, source, control, transport, name, self, log, Fatal);
        node.Stops.Push(NodeHost.Stop(migrations.Dispose));
        var replication = ShardReplication.Start(
            server, source, control, transport, name, self, hosting.AtStart, log, migrations, Fatal);
        node.Stops.Push(NodeHost.Stop(replication.Dispose));
        hosting.Departure.HandOverShard = replication.HandOverToAsync;

        void Fatal(string reason)
        {
            NodeLog.CannotFollow(log, reason);
            Environment.FailFast($"trefoil: replication: {reason}");
        }
    }

    private static ServerSettings SettingsOf(NodeConfig config, IReadOnlyList<SavePoint> savePoints)
    {
        var settings = new ServerSettings
        {
            ClientRoom = Math.Max(1, Descriptors.ClientRoom()),
            MemoryRoom = HeapLimit.KeyRoom,
            Limits = new() { MaxQueryBuffer = config.Limits.QueryBufferBytes },
            Bind = config.Bind,
            Port = config.RespPort,
            Directory = config.DataDir,
            SavePoints = savePoints,
        };
        if (settings.MemoryRoom / 16 is > 0 and var share)
        {
            // A value is copied several times on its way to the log and the replicas.
            settings.Limits = new()
            {
                MaxBulk = Math.Min(settings.Limits.MaxBulk, share),
                MaxQueryBuffer = Math.Min(settings.Limits.MaxQueryBuffer, 4 * share),
            };
            settings.ReplicationBacklogBytes = Math.Min(settings.ReplicationBacklogBytes, share);
        }

        return settings;
    }

    /// <summary>Applies the configuration, then what CONFIG REWRITE stored; null, or what is wrong.</summary>
    private static string? Configure(KeyValueServer server, NodeConfig config, IDisk disk)
    {
        if (server.Configure("maxclients", config.MaxClients.ToString(CultureInfo.InvariantCulture)) is { } refusal)
        {
            return $"max_clients {config.MaxClients}: {refusal}";
        }

        if ((server.Configure("maxmemory-policy", config.MaxMemoryPolicy)
            ?? server.Configure("maxmemory", config.MaxMemory)) is { } wrong)
        {
            return $"maxmemory '{config.MaxMemory}', maxmemory_policy '{config.MaxMemoryPolicy}': {wrong}";
        }

        return RewrittenSettings.Attach(server, disk) is { } problem
            ? $"{problem} (in data_dir '{config.DataDir}')"
            : null;
    }
}
