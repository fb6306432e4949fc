using System.Net;
using System.Security.Cryptography;
using Microsoft.Extensions.Logging;
using Trefoil.Drivers.Peers;
using Trefoil.Http;
using Trefoil.KeyValue.Cluster;
using Trefoil.Node.Configuration;
using Trefoil.Node.Security;
using Trefoil.Primitives;
using Trefoil.Sharding;

namespace Trefoil.Node;

/// <summary>A node of a cluster that a file describes: nothing to agree on, so neither SWIM nor Raft.</summary>
internal static class StaticNode
{
    /// <summary>Reads the file and opens the data directory. No socket is bound.</summary>
    public static async Task<(NodeContext?, StartFailure?)> OpenAsync(
        NodeConfig config, NodeSecurity security, ILogger log, TimeProvider time, Stack<Func<ValueTask>> stops,
        CancellationToken cancellation)
    {
        (var map, config, var failure) = await ReadAsync(config, log, cancellation);
        if (map is null || !IPAddress.TryParse(config.Bind, out _))
        {
            return (null, failure ?? StartFailure.Configuration(NodeHost.BindIs(config.Bind)));
        }

        if (DataDirectory.Open(config.DataDir, out failure) is not { } directory)
        {
            return (null, failure);
        }

        stops.Push(NodeHost.Stop(directory.Dispose));
        NodeLog.Starting(log, NodeHost.Version, map.Self.Record.Id.ToString(), map.ClusterName, config.DataDir);
        var random = new Prng(BitConverter.ToUInt64(RandomNumberGenerator.GetBytes(8)));
        var source = new StaticClusterSource(map.Self.Record.Id, map.Topology);
        return (new(config, log, time, stops, source, directory.Disk, random)
        {
            StaticCluster = map,
            Security = security,
        }, null);
    }

    /// <summary>Opens <c>rpc_port</c>, which carries only gRPC here.</summary>
    public static (PeerTransport?, StartFailure?) Listen(NodeContext node)
    {
        var config = node.Config;
        var transport = PeerTransport.Listen(
            config.ClusterName, node.Security.Peers, node.Endpoint(config.RpcPort), (_, _) => { }, out var problem);
        if (transport is null)
        {
            return (null, StartFailure.Failed(problem!));
        }

        node.Stops.Push(NodeHost.Stop(transport.Dispose));
        transport.DescriptorCeiling = Descriptors.PeerCeiling;
        return (transport, null);
    }

    /// <summary>Reads the file; with it the configuration as the file completes it.</summary>
    private static async Task<(ClusterFile? Map, NodeConfig Config, StartFailure? Failure)> ReadAsync(NodeConfig config, ILogger log, CancellationToken cancellation)
    {
        string text;
        try
        {
            text = await File.ReadAllTextAsync(config.ClusterFile, cancellation);
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            return (null, config, StartFailure.Configuration($"cluster_file '{config.ClusterFile}' cannot be read: {error.Message}"));
        }

        var read = ClusterFile.Read(text, config.ClusterFile, config.NodeId.Length > 0 ? config.NodeId : null);
        if (read is not ClusterFileResult.Loaded { File: var map })
        {
            return (null, config, StartFailure.Configuration(string.Join('\n', ((ClusterFileResult.Failed)read).Errors)));
        }

        foreach (var warning in map.Warnings)
        {
            NodeLog.ClusterFileWarning(log, warning);
        }

        return (map, Complete(config, map), null);
    }

    /// <summary>One file may serve all nodes, so ports that this one is not told of otherwise are those that the file tells the others.</summary>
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
