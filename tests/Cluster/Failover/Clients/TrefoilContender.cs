using Trefoil.Cluster.Harness;
using Trefoil.Cluster.Managed;
using Trefoil.Primitives;
using Xunit;

namespace Trefoil.Cluster.Failover.Clients;

/// <summary>Nodes of <c>trefoil start</c> at their defaults: three, or six in two shards.</summary>
internal sealed class TrefoilContender(bool isSharded) : IContender
{
    private const string Key = "pulse";

    private List<SeededNode> _shard = [];

    public SeededNodes Nodes { get; } = isSharded ? new("start", 6, seeds: 3, "--sharded") : new("start", 3, seeds: 3);

    public string Name => isSharded ? "Trefoil, sharded" : "Trefoil";

    /// <summary>If set, settling moves the primary to the Raft leader, or away from it.</summary>
    public bool? PrimaryLeads { get; set; }

    public async Task<int> SettleAsync()
    {
        foreach (var node in Nodes.All)
        {
            node.Variables["DOTNET_TrefoilHeapChecks"] = "0"; // as shipped
        }

        await SeededNodes.StartAsync(Nodes.All.Where(node => !node.IsRunning));
        await Eventually.See("the roles", "as asked", PlaceAsync, isPlaced => isPlaced, SeededNodes.Deadline);
        return Nodes.All.IndexOf(_shard[0]);
    }

    public Pulse Write(int primary)
    {
        var port = _shard[1 + (primary % 2)].Port;
        return EagerWriter.Start(
            Key, () => Task.FromResult(port), isSharded ? EagerWriter.Impatience : SeededNodes.Deadline);
    }

    public Task SignalAsync(int node, string signal) => Nodes[node].SignalAsync(signal);

    public async Task ReapAsync(int node)
    {
        await Eventually.See(
            "the node", "its end", () => Task.FromResult(Nodes[node].HasExited), has => has, SeededNodes.Deadline);
        Nodes[node].Dispose();
    }

    public async Task HandOverAsync(int primary) =>
        Assert.Equal("OK", await RespCall.LocalAsync(_shard[1].Port, "CLUSTER", "FAILOVER"));

    public void Dispose() => Nodes.Dispose();

    private async Task<bool> PlaceAsync()
    {
        var shards = await Nodes.ShardsAsync(isSharded ? 2 : 1);
        var owner = (await Nodes[0].TopologyAsync()).OwnerOf(HashSlot.Of("pulse"u8))!.Endpoints.RespPort;
        if (shards.Find(shard => shard[0].Port == owner) is not { } found)
        {
            return false;
        }

        _shard = found;
        var roles = await Task.WhenAll(_shard.Select(node => RespCall.LocalAsync(node.Port, "INFO", "raft")));
        var leader = Array.FindIndex(roles, info => info.Contains("raft_role:leader", StringComparison.Ordinal));
        if (PrimaryLeads is not { } leads || leads == (leader == 0))
        {
            return true;
        }

        await RespCall.LocalAsync(_shard[Math.Max(1, leader)].Port, "CLUSTER", "FAILOVER");
        return false;
    }
}
