using System.Net;
using System.Net.Sockets;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using Trefoil.Node;
using Trefoil.Node.Configuration;
using Trefoil.Unit.KeyValue.Transport;
using Trefoil.Unit.Testing;
using Xunit;

namespace Trefoil.Unit.Node;

/// <summary>What a client can do as soon as a node says that it is ready, however slow its control thread is.</summary>
public sealed class FirstRequestTests : IDisposable
{
    private readonly string _directory = Directory.CreateTempSubdirectory("trefoil-node-").FullName;

    [Fact]
    public async Task A_node_shows_the_cluster_that_it_founded_and_after_a_restart_what_its_log_has()
    {
        var config = new NodeConfig
        {
            DataDir = _directory,
            Assertions = false,
            TimeSeries = false,
            RespPort = Loopback.FreePort(),
            ApiPort = Loopback.FreePort(),
            RpcPort = Loopback.FreePort(),
            SwimPort = Loopback.FreePort(),
            ReplicationMode = "quorum",
        };
        await VisitAsync(config, async client =>
        {
            Assert.Equal("+OK", await client.CallAsync("ACL", "SETUSER", "ann", "on"));
            Assert.Contains("quorum", await client.CallAsync("CONFIG", "GET", "replication-mode"));
            Assert.Equal("+OK", await client.CallAsync("CLUSTER", "ADDSLOTSRANGE", "0", "16383"));
        });

        // After a crash the copy of the topology is older than the log.
        File.Delete(Path.Combine(_directory, "topology"));
        await VisitAsync(config, async client =>
        {
            Assert.Contains("cluster_slots_assigned:16384", await client.CallAsync("CLUSTER", "INFO"));
            Assert.Equal(":1", await client.CallAsync("ACL", "DELUSER", "ann"));
            Assert.Equal("+OK", await client.CallAsync("SET", "key", "value"));
        });
    }

    public void Dispose() => Directory.Delete(_directory, recursive: true);

    private static async Task VisitAsync(NodeConfig config, Func<LoopbackClient, Task> visit)
    {
        using var log = new StallingLog();
        var token = TestContext.Current.CancellationToken;
        var (host, failure) = await NodeHost.StartAsync(config, log, TimeProvider.System, token);
        Assert.True(host is not null, failure?.Message);
        await using (host)
        {
            var socket = new Socket(SocketType.Stream, ProtocolType.Tcp);
            using var client = new LoopbackClient(socket);
            await socket.ConnectAsync(IPAddress.Loopback, config.RespPort, token);
            await visit(client);
        }
    }

    /// <summary>Stalls the control thread in its first round, as a slow disk does.</summary>
    private sealed class StallingLog : ILoggerFactory, ILogger
    {
        private static readonly TimeSpan Stall = TimeSpan.FromSeconds(1);
        private bool _hasStalled;

        public void Log<T>(LogLevel level, EventId id, T state, Exception? error, Func<T, Exception?, string> format)
        {
            if (Thread.CurrentThread.Name == "control" && !_hasStalled)
            {
                _hasStalled = true;
                TestContext.Current.CancellationToken.WaitHandle.WaitOne(Stall);
            }
        }

        public bool IsEnabled(LogLevel logLevel) => true;

        public IDisposable? BeginScope<T>(T state)
            where T : notnull => NullLogger.Instance.BeginScope(state);

        public ILogger CreateLogger(string categoryName) => this;

        public void AddProvider(ILoggerProvider provider) => throw new NotSupportedException();

        public void Dispose()
        {
        }
    }
}
