using System.Diagnostics;
using Trefoil.Cluster.Failover.Clients;
using Trefoil.Cluster.Harness;
using Trefoil.Cluster.Lifecycle;
using Trefoil.Cluster.Managed;
using Xunit;
using static Trefoil.Cluster.Managed.SeededNodes;

namespace Trefoil.Cluster.Shards;

/// <summary>Clusters with one shard per machine grow, shrink, lose a machine and get it back.</summary>
[Interop]
public sealed class ScalingTests(ITestOutputHelper output)
{
    [Fact]
    [Trait(Soak.Trait, "yes")]
    public async Task Stock_clients_see_no_error_while_the_cluster_grows_and_shrinks()
    {
        using var nodes = new SeededNodes("start", Soak.Times(4, 8), seeds: 3, Layout.KeysOnly);
        await StartAsync(nodes.All.Take(3));
        await nodes.AwaitEvenAsync();
        await using var keys = new SpreadKeys(nodes.All.Take(3));
        var clients = await StockClients.InClusterModeAsync(nodes[0].Port);
        try
        {
            // ioredis connects again if its first request takes a second, which is before the cluster changes.
            await BeatAsync();
            var since = Stopwatch.GetTimestamp();
            foreach (var joining in nodes.All.Skip(3).Chunk(2))
            {
                await StartAsync(joining);
                await SettleAsync();
            }

            foreach (var leaving in nodes.All.Skip(1).SkipLast(2))
            {
                string[] drain = ["cluster", "drain", leaving.Address, "--node", nodes[0].Address];
                (await Tool.RunLongAsync(Tool.Trefoil, drain)).Ok();
                await BeatAsync();
                (await nodes[0].ClusterAsync("remove", leaving.Address)).Ok();
                await Eventually.Equals("the stores of its members", "", () => Task.FromResult(
                    string.Concat(Directory.GetDirectories(Path.Combine(leaving.Data, "members")))), Deadline);
                await leaving.StopAsync();
                await SettleAsync();
            }

            Assert.All(clients, client => Assert.True(
                client.ErrorsSince(since) is [],
                $"{client.Name}: {string.Join('\n', client.ErrorsSince(since).Take(5))}"));
            clients.ForEach(client => output.WriteLine($"{client.Name}: longest pause {client.PauseSince(since)}"));
        }
        finally
        {
            await Task.WhenAll(clients.Select(client => client.DisposeAsync().AsTask()));
        }

        await keys.VerifyAsync();

        Task BeatAsync() => Task.WhenAll(clients.Select(client => client.BeatsAsync()));

        async Task SettleAsync()
        {
            await nodes.AwaitEvenAsync(2 * Deadline);
            await nodes[0].CheckWithValkeyCliAsync();
            await BeatAsync();
        }
    }

    [Theory]
    [InlineData(5)]
    [InlineData(8)]
    [InlineData(24)]
    [Trait(Soak.Trait, Soak.Only)]
    public async Task Every_machine_has_its_share_again_after_a_return(int count)
    {
        using var nodes = new SeededNodes("start", count, seeds: 3, Layout.KeysOnly);
        var clock = Stopwatch.StartNew();
        foreach (var batch in nodes.All.Chunk(4))
        {
            await StartAsync(batch);
        }

        await nodes.AwaitEvenAsync(5 * Deadline);
        output.WriteLine($"{count} nodes were even after {clock.Elapsed.TotalSeconds:F0} s");
        await using var keys = new SpreadKeys(nodes.All);
        await keys.AwaitWritesAsync();

        nodes[1].Dispose();
        await keys.AwaitWritesAsync();
        await keys.VerifyAsync();
        clock.Restart();
        await StartAsync(nodes[1]);

        await nodes.AwaitEvenAsync();
        output.WriteLine($"and again {clock.Elapsed.TotalSeconds:F0} s after the return");
        await keys.VerifyAsync();
        await nodes[1].CheckWithValkeyCliAsync();
    }
}
