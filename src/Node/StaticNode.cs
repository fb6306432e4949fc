using System.Net;
using System.Security.Cryptography;
using Microsoft.Extensions.Logging;
using Trefoil.Drivers.Peers;
using Trefoil.Http;
using Trefoil.KeyValue.Cluster;
using Trefoil.KeyValue.Replication;
using Trefoil.KeyValue.Store;
using Trefoil.Node.Assertions;
using Trefoil.Node.Cluster;
using Trefoil.Node.Configuration;
using Trefoil.Node.Recovery;
using Trefoil.Primitives;
using Trefoil.Sharding;
using Trefoil.Sharding.Routing;

namespace Trefoil.Node;

/// <summary>A node of a cluster that a file describes: nothing to agree on, so neither SWIM nor Raft.</summary>
internal static class StaticNode
{
    /// <summary>Reads the file; with it the configuration as the file completes it.</summary>
    public static async Task<(ClusterFile? Map, NodeConfig Config, StartFailure? Failure)> ReadAsync(NodeConfig config, ILogger log, CancellationToken cancellation)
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

    /// <summary>Starts all but gateway and time series.</summary>
    public static async Task<(ClusterPlace?, StartFailure?)> StartAsync(
        ClusterFile map, NodeConfig config, ILogger log, TimeProvider time, Stack<Func<ValueTask>> stops, Action stopRequested, CancellationToken cancellation)
    {
        if (!IPAddress.TryParse(config.Bind, out var bind))
        {
            return (null, StartFailure.Configuration(NodeHost.BindIs(config.Bind)));
        }

        if (DataDirectory.Open(config.DataDir, out var failure) is not { } directory)
        {
            return (null, failure);
        }

        stops.Push(NodeHost.Stop(directory.Dispose));
        NodeLog.Starting(log, NodeHost.Version, map.Self.Record.Id.ToString(), map.ClusterName, config.DataDir);
        var random = new Prng(BitConverter.ToUInt64(RandomNumberGenerator.GetBytes(8)));
        var source = new StaticClusterSource(map.Self.Record.Id, map.Topology);
        var peers = new StaticPeers(ShardRouter.Of(map), time);
        stops.Push(peers.DisposeAsync);
        var status = new NodeStatus(source, config) { StaticPeers = config.TimeSeries == false ? null : peers };
        (var assertions, failure) = await AssertionHosting.ListenAsync(config, bind, log, source, status, stops, cancellation);
        if (failure is not null)
        {
            return (null, failure);
        }

        // Nobody sends frames here: the port is for calls.
        var transport = PeerTransport.Listen(config.ClusterName, config.Secret, new IPEndPoint(bind, config.RpcPort), (_, _) => { }, out var problem);
        if (transport is null)
        {
            return (null, StartFailure.Failed(problem!));
        }

        stops.Push(NodeHost.Stop(transport.Dispose));
        transport.DescriptorCeiling = Descriptors.PeerCeiling;
        var calls = await PeerCalls.ServeAsync(config, transport, log, time, stops, cancellation);
        failure = ModelStore.Keys.Blame(await KeyHosting.ServeAsync(
            config, bind, log, directory.Disk, new Keyspace(), source, ServingGate.AlwaysOpen(), time, random, stops, stopRequested, _ => null, cancellation));
        failure ??= assertions?.Recover(calls, directory.Disk, source, time, random.Fork(), error => NodeHost.StopAtOnce(log, error), stops);
        return (new ClusterPlace(source, calls, status, () => peers.Router), failure);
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
