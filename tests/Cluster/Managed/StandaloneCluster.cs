using Trefoil.Cluster.Harness;
using Xunit;

namespace Trefoil.Cluster.Managed;

/// <summary>Three nodes of <c>trefoil start</c> that hold only keys. It is a class fixture too.</summary>
public sealed class StandaloneCluster : IAsyncLifetime
{
    public StandaloneCluster() : this([])
    {
    }

    private StandaloneCluster(string[] flags) =>
        Nodes = new("start", 3, seeds: 3, ["--assertions", "false", "--timeseries", "false", .. flags]);

    internal SeededNodes Nodes { get; }

    /// <summary>Returns once all three nodes are in sync. The flags must not ask for a password or TLS.</summary>
    internal static async Task<StandaloneCluster> StartAsync(params string[] flags)
    {
        var cluster = new StandaloneCluster(flags);
        try
        {
            await cluster.InitializeAsync();
            return cluster;
        }
        catch
        {
            await cluster.DisposeAsync();
            throw;
        }
    }

    public async ValueTask InitializeAsync()
    {
        await SeededNodes.StartAsync(Nodes.All);
        await Nodes.ShardsAsync(1);
    }

    /// <summary>Waits until a running node is the primary by its own account.</summary>
    internal async Task<SeededNode> PrimaryAsync() => (await Eventually.See(
        "failover", "a running primary", FindPrimaryAsync, node => node is not null, SeededNodes.Deadline))!;

    /// <summary>A running node that is not the primary.</summary>
    internal async Task<SeededNode> ReplicaAsync()
    {
        var primary = await PrimaryAsync();
        return Nodes.All.First(node => node.IsRunning && node != primary);
    }

    public ValueTask DisposeAsync()
    {
        Nodes.Dispose();
        return ValueTask.CompletedTask;
    }

    private async Task<SeededNode?> FindPrimaryAsync()
    {
        foreach (var node in Nodes.All.Where(node => node.IsRunning))
        {
            var topology = await node.TopologyAsync();
            if (topology.OwnerOf(0) is { } owner && owner.Endpoints.RespPort == node.Port
                && topology.ShardOf(owner.Id) is { IsElecting: false })
            {
                return node;
            }
        }

        return null;
    }
}
