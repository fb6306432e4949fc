using Trefoil.Cluster.Gateway;
using Trefoil.Cluster.Harness;
using Trefoil.Cluster.Managed;
using Xunit;

namespace Trefoil.Cluster.Sharing;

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

/// <summary>Two clusters with all models, and a gateway, which every <see cref="SharedClusterTest"/> uses.</summary>
public sealed class SharedClusters : IAsyncLifetime
{
    private readonly SeededNodes _standalone = new("start", 3, seeds: 3);

    /// <summary>A node of the standalone cluster of three that is not its primary.</summary>
    internal SeededNode Replica { get; private set; } = null!;

    /// <summary>Two primaries. Key b is on node 1, and key a on node 2.</summary>
    internal LocalCluster Sharded { get; private set; } = null!;

    /// <summary>In front of <see cref="Sharded"/>.</summary>
    internal GatewayProcess Gateway { get; private set; } = null!;

    /// <summary>The RESP port on 127.0.0.1.</summary>
    public int Port(Entry entry) => entry switch
    {
        Entry.Standalone => Replica.Port,
        Entry.Sharded => Sharded.Resp(1),
        _ => Gateway.Port,
    };

    public async ValueTask InitializeAsync() => await Task.WhenAll(StartStandaloneAsync(), StartShardedAsync());

    /// <summary>Deletes all keys and function libraries.</summary>
    public async Task FlushAsync()
    {
        foreach (var port in Sharded.Indexes.Select(Sharded.Resp).Append(Replica.Port))
        {
            Assert.Equal("OK", await RespCall.RunAsync(port, "FLUSHALL"));
            Assert.Equal("OK", await RespCall.RunAsync(port, "FUNCTION", "FLUSH"));
        }
    }

    public async ValueTask DisposeAsync()
    {
        _standalone.Dispose();
        Gateway?.Dispose();
        if (Sharded is not null)
        {
            await Sharded.DisposeAsync();
        }
    }

    private async Task StartStandaloneAsync()
    {
        await SeededNodes.StartAsync(_standalone.All);
        Replica = (await _standalone.ShardsAsync(1))[0][1];
    }

    private async Task StartShardedAsync()
    {
        Sharded = await LocalCluster.WithAllModelsAsync(2, "--set", "require_signatures=false");
        Gateway = await GatewayProcess.StartAsync(Sharded);
    }
}
