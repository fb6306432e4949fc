using System.Diagnostics;
using StackExchange.Redis;
using Trefoil.Cluster.Harness;
using Trefoil.Cluster.Managed;
using Xunit;

namespace Trefoil.Cluster.Failover.Clients;

/// <summary>Client libraries through a rolling restart and a kill. The soak adds Sidekiq.</summary>
[Interop]
[Collection(FaultLane.Name)]
[Trait(Soak.Trait, "yes")]
public sealed class StockClientFailoverTests
{
    [Fact]
    public async Task A_rolling_restart_gives_clients_of_another_node_no_error_and_all_work_again_after_a_kill()
    {
        using var nodes = new SeededNodes("start", 3, seeds: 3, "--assertions", "false", "--timeseries", "false");
        var sentinels = StockClients.OpenSentinels(nodes.All);
        await SeededNodes.StartAsync(nodes.All);
        var home = (await nodes.ShardsAsync(1))[0][1];
        var others = nodes.All.FindAll(node => node != home);
        var clients = await StockClients.StartAsync(home.Port, [home.Port], sentinels, isFull: Soak.IsOn);
        try
        {
            await BeatAsync();
            var since = Stopwatch.GetTimestamp();
            foreach (var node in others)
            {
                await PromoteAsync(node);
                await node.StopAsync();
                await BeatAsync();
                await SeededNodes.StartAsync(node);
            }

            Assert.All(
                clients.Where(client => client.Name.EndsWith("direct", StringComparison.Ordinal)),
                client => Assert.Empty(client.ErrorsSince(since)));

            await PromoteAsync(others[0]);
            await nodes.ShardsAsync(1);
            await using var idle = await home.ConnectAsync();
            await Task.WhenAll(idle.SendAsync("SELECT", "2"), idle.SendAsync("SET", "kept", "yes"));
            await using (var reader = await ConnectionMultiplexer.ConnectAsync(
                $"127.0.0.1:{sentinels[0]},serviceName=mymaster,defaultDatabase=2"))
            {
                await Eventually.Equals(
                    "a replica", "yes",
                    async () => $"{await reader.GetDatabase().StringGetAsync("kept", CommandFlags.DemandReplica)}",
                    SeededNodes.Deadline);
            }

            others[0].Dispose();
            await BeatAsync();
            Assert.Equal("yes", (await idle.SendAsync("GET", "kept")).Text);
        }
        finally
        {
            await Task.WhenAll(clients.Select(client => client.DisposeAsync().AsTask()));
        }

        Task BeatAsync() => Task.WhenAll(clients.Select(client => client.BeatsAsync()));

        async Task PromoteAsync(SeededNode node)
        {
            if ((await nodes.ShardsAsync(1))[0][0] != node)
            {
                await Eventually.Equals(
                    "a hand-over", "OK", () => RespCall.LocalAsync(node.Port, "CLUSTER", "FAILOVER"),
                    SeededNodes.Deadline);
            }
        }
    }
}
