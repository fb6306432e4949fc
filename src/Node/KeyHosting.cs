using System.Globalization;
using System.Net;
using Microsoft.Extensions.Logging;
using Trefoil.Http;
using Trefoil.KeyValue.Cluster;
using Trefoil.KeyValue.Persistence;
using Trefoil.KeyValue.Replication;
using Trefoil.KeyValue.Server;
using Trefoil.KeyValue.Store;
using Trefoil.KeyValue.Transport;
using Trefoil.Node.Cluster;
using Trefoil.Node.Configuration;
using Trefoil.Primitives;
using Trefoil.Storage;

namespace Trefoil.Node;

/// <summary>The key-value leaf of a node: what was acknowledged is back before its port opens.</summary>
internal static class KeyHosting
{
    /// <summary>Recovers the keys, then opens their port. <c>replicate</c> starts this node's part in its shard, if it has one.</summary>
    public static async Task<StartFailure?> ServeAsync(
        NodeConfig config, IPAddress bind, ILogger log, IDisk disk, Keyspace keys, IClusterSource source, ServingGate gate, TimeProvider time, Prng random,
        Stack<Func<ValueTask>> stops, Action stopRequested, Func<KeyValueServer, IDisposable?> replicate, CancellationToken cancellation)
    {
        if (SavePoint.Parse(config.Save) is not { } savePoints)
        {
            return StartFailure.Configuration($"save must be pairs of seconds and changes such as '3600 1 60 10000', not '{config.Save}'");
        }

        if (KeyRecovery.Open(
            config, log, disk, keys, source, time, random, error => NodeHost.StopAtOnce(log, error), out var failure)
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
            DiskFailed = error => NodeHost.StopAtOnce(log, error),
            Gate = gate,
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

        if (replicate(server) is { } replication)
        {
            stops.Push(NodeHost.Stop(replication.Dispose));
        }

        try
        {
            var listener = await RespListener.StartAsync(server, new IPEndPoint(bind, config.RespPort), cancellation);
            stops.Push(listener.DisposeAsync);
            return null;
        }
        catch (IOException error)
        {
            return StartFailure.Failed(
                $"port {config.RespPort} (resp_port) on {config.Bind} cannot be used: {error.Message}");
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
