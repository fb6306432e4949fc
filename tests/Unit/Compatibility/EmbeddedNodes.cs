using System.Collections.Concurrent;
using Microsoft.Extensions.Logging;
using Trefoil.Client;
using Trefoil.Node;
using Trefoil.Node.Configuration;
using Trefoil.Primitives;
using Trefoil.Unit.Testing;
using Trefoil.Wire.Resp;
using Xunit;

namespace Trefoil.Unit.Compatibility;

/// <summary>Starts nodes inside the test process, in a temporary directory, and collects their log lines.</summary>
internal sealed class EmbeddedNodes : ILoggerFactory, ILogger
{
    public static readonly TimeSpan Deadline = TimeSpan.FromSeconds(30);

    private readonly string _root = Directory.CreateTempSubdirectory("trefoil-compatibility-").FullName;

    public ConcurrentQueue<string> Lines { get; } = new();

    public TimeProvider Time { get; init; } = TimeProvider.System;

    public NodeConfig Config(string name) => new()
    {
        DataDir = Directory.CreateDirectory(Path.Combine(_root, name)).FullName,
        Assertions = false,
        TimeSeries = false,
        RespPort = Loopback.FreePort(),
        ApiPort = Loopback.FreePort(),
        RpcPort = Loopback.FreePort(),
        SwimPort = Loopback.FreePort(),
        SwimProfile = "local",
    };

    public async Task<NodeHost> StartAsync(NodeConfig config)
    {
        var (host, failure) = await TryStartAsync(config);
        Assert.True(host is not null, failure?.Message);
        await Eventually.True("the node is in a cluster", () => host.Cluster.Topology.Nodes.Count > 0, Deadline);
        return host;
    }

    public async Task<string> RefusalAsync(NodeConfig config)
    {
        var (host, failure) = await TryStartAsync(config);
        await using (host)
        {
            Assert.True(failure is not null, "the node started");
            return failure.Message;
        }
    }

    public static async Task<RespReply> SendAsync(NodeConfig node, string command, bool isLocal = false)
    {
        var (connection, failure) = await RespConnection.ConnectAsync(
            new HostPort(node.Bind, node.RespPort), Deadline, TimeProvider.System, Cancellation);
        Assert.True(connection is not null, failure);
        await using (connection)
        {
            Assert.True(!isLocal || (await connection.SendAsync(["TREFOIL.LOCAL"])).Text == "OK");
            return await connection.SendAsync(command.Split(' '));
        }
    }

    public void Dispose() => Directory.Delete(_root, recursive: true);

    ILogger ILoggerFactory.CreateLogger(string categoryName) => this;

    void ILoggerFactory.AddProvider(ILoggerProvider provider) => throw new NotSupportedException();

    IDisposable? ILogger.BeginScope<TState>(TState state) => null;

    bool ILogger.IsEnabled(LogLevel logLevel) => true;

    void ILogger.Log<TState>(
        LogLevel logLevel, EventId eventId, TState state, Exception? exception,
        Func<TState, Exception?, string> formatter) => Lines.Enqueue(formatter(state, exception));

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    private Task<(NodeHost? Host, StartFailure? Failure)> TryStartAsync(NodeConfig config) =>
        NodeHost.StartAsync(
            config.ClusterFile.Length > 0 ? config : config with { FoundingWaitMs = 0 }, this, Time, Cancellation);
}
