using Trefoil.Cluster.Gateway;
using Trefoil.Cluster.Harness;
using Trefoil.Cluster.Managed;
using Xunit;

namespace Trefoil.Cluster.Libraries;

/// <summary>The ways in which an application reaches Trefoil.</summary>
public enum Entry
{
    /// <summary>A node of a standalone cluster that is not its primary.</summary>
    Standalone,

    /// <summary>A node of a Redis Cluster with two shards.</summary>
    Sharded,

    /// <summary>A gateway in front of that sharded cluster.</summary>
    Gateway,
}

/// <summary>The servers that all library tests share. Tests must not stop them, and each uses its own keys.</summary>
[CollectionDefinition(Name)]
public sealed class LibraryServers : ICollectionFixture<LibraryServers.Running>
{
    public const string Name = "libraries";

    public sealed class Running : IAsyncLifetime
    {
        // Long leases, since a busy machine must not cause a failover.
        private readonly SeededNodes _standalone = new(
            "start", 3, seeds: 3, "--assertions", "false", "--timeseries", "false",
            "--lease-ms", "15000", "--election-timeout-ms", "2000");

        private LocalCluster? _sharded;
        private GatewayProcess? _gateway;
        private int _replicaPort;

        /// <summary>The RESP port on 127.0.0.1.</summary>
        public int Port(Entry entry) => entry switch
        {
            Entry.Standalone => _replicaPort,
            Entry.Sharded => _sharded!.Resp(1),
            _ => _gateway!.Port,
        };

        public async ValueTask InitializeAsync() => await Task.WhenAll(StartStandaloneAsync(), StartShardedAsync());

        public async ValueTask DisposeAsync()
        {
            _standalone.Dispose();
            _gateway?.Dispose();
            if (_sharded is not null)
            {
                await _sharded.DisposeAsync();
            }
        }

        private async Task StartStandaloneAsync()
        {
            await SeededNodes.StartAsync(_standalone.All);
            _replicaPort = (await _standalone.ShardsAsync(1))[0][1].Port;
        }

        private async Task StartShardedAsync()
        {
            _sharded = await LocalCluster.UpAsync(2, LocalCluster.Steady);
            _gateway = await GatewayProcess.StartAsync(_sharded);
        }
    }
}
