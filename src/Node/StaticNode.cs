using System.Net;
using System.Security.Cryptography;
using Microsoft.Extensions.Logging;
using Trefoil.KeyValue.Cluster;
using Trefoil.Node.Configuration;
using Trefoil.Node.Context;
using Trefoil.Node.Lifetime;
using Trefoil.Node.Security;
using Trefoil.Node.Static;
using Trefoil.Primitives;
using Trefoil.Security;
using Trefoil.Sharding;

namespace Trefoil.Node;

/// <summary>A node of a cluster defined by a file. It needs no agreement, so it runs neither SWIM nor Raft.</summary>
internal static class StaticNode
{
    /// <summary>Reads the file and opens the data directory. No socket is bound.</summary>
    public static async Task<(NodeContext?, StartFailure?)> OpenAsync(
        NodeConfig config, NodeSecurity security, ILogger log, TimeProvider time, Stack<Func<ValueTask>> stops,
        CancellationToken cancellation)
    {
        var load = Loader(config);
        var read = await Task.Run(load, cancellation);
        if (read is not ClusterFileResult.Loaded { File: var map })
        {
            var errors = string.Join('\n', ((ClusterFileResult.Failed)read).Errors);
            return (null, StartFailure.Configuration(errors) with
            {
                HasPlace = errors.StartsWith($"{config.ClusterFile}: ", StringComparison.Ordinal),
            });
        }

        foreach (var warning in map.Warnings)
        {
            NodeLog.ClusterFileWarning(log, warning);
        }

        config = Complete(config, map);
        if (config.ProblemWith(agreedAck: null) is { } problem)
        {
            return (null, StartFailure.Configuration(problem));
        }

        if (!IPAddress.TryParse(config.Bind, out _))
        {
            return (null, StartFailure.Configuration(NodeHost.BindIs(config.Bind)));
        }

        if (DataDirectory.Open(config.DataDir, out var failure) is not { } directory)
        {
            return (null, failure);
        }

        stops.Push(Shutdown.Step(directory.Dispose));
        NodeLog.Starting(log, Build.Version, map.Self.Record.Id.ToString(), map.ClusterName, config.DataDir);
        var random = new Prng(BitConverter.ToUInt64(RandomNumberGenerator.GetBytes(8)));
        var ack = new Setting(PortableSettings.AckKey, config.ReplicationAck);
        var topology = map.Topology with { Settings = [.. map.Topology.Settings, ack] };
        var source = new StaticClusterSource(map.Self.Record.Id, topology) { File = map };
        if (StaticMark.Load(source, directory.Disk) is { } damage)
        {
            return (null, StartFailure.Failed(damage));
        }

        var shards = new WatchedClusterFile(source, load, log);

        // A pipe has no length, and reading it again could block.
        if (new FileInfo(config.ClusterFile) is { Exists: true, Length: > 0 })
        {
            var interval = WatchedClusterFile.Interval;
            stops.Push(time.CreateTimer(_ => shards.Reload(), null, interval, interval).DisposeAsync);
        }

        return (new(config, log, time, stops, source, directory.Disk, random)
        {
            Kind = new StaticKind(source, shards, directory.Disk),
            Security = security,
        }, null);
    }

    /// <summary>Reads the file. Unchanged text is not parsed again.</summary>
    private static Func<ClusterFileResult> Loader(NodeConfig config)
    {
        var (path, self) = (config.ClusterFile, config.NodeId.Length > 0 ? config.NodeId : null);
        (string Text, ClusterFileResult Result)? last = null;
        return () => ClusterFile.LoadWith(path, TextFile.ReadAllText, text => (last = last?.Text == text
            ? last
            : (text, ClusterFile.Read(text, path, self)))!.Value.Result);
    }

    /// <summary>Takes ports left at their defaults from the cluster file, so one file can serve all nodes.</summary>
    private static NodeConfig Complete(NodeConfig config, ClusterFile map)
    {
        var (told, unset) = (map.Self.Record.Endpoints, new NodeConfig());
        return config with
        {
            ClusterName = map.ClusterName,
            RespPort = Port(config.RespPort, unset.RespPort, told.RespPort),
            ApiPort = Port(config.ApiPort, unset.ApiPort, told.ApiPort),
            GatewayPort = Port(config.GatewayPort, unset.GatewayPort, told.GatewayPort),
            RpcPort = Port(config.RpcPort, unset.RpcPort, told.RpcPort),
            LineProtocolPort = Port(config.LineProtocolPort, unset.LineProtocolPort, told.LineProtocolPort),
        };
    }

    private static int Port(int configured, int unset, int told) => configured == unset ? told : configured;
}
