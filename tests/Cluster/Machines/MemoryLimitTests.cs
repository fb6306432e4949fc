using Trefoil.Cluster.Harness;
using Trefoil.Cluster.Lifecycle;
using Trefoil.Cluster.Managed;
using Xunit;
using static Trefoil.Cluster.Machines.Health;
using static Trefoil.Cluster.Managed.SeededNodes;

namespace Trefoil.Cluster.Machines;

/// <summary>Three nodes under a heap limit, which is how .NET applies a container's memory limit.</summary>
public sealed class MemoryLimitTests
{
    private const int MostValues = 4000;
    private static readonly string Value = new('x', 100_000);

    [Theory]
    [MemberData(nameof(AckModes.Sample), MemberType = typeof(AckModes))]
    public async Task A_full_cluster_refuses_keys_and_survives_the_loss_of_its_primary(string ack)
    {
        using var nodes = LimitedNodes(ack);
        var ledger = await FoundAsync(nodes, nodes.All);
        var shard = (await nodes.ShardsAsync(1))[0];
        var stored = await FillAsync(shard[1]);
        foreach (var node in nodes.All)
        {
            await Eventually.See("a full node", "claims and points, and OOM for keys", () => ledger.WriteAsync(node),
                refused => refused.StartsWith("takes no key: OOM") && refused.Count(c => c == ';') == 1, Deadline);
        }

        // An empty node copies all keys, and one that has missed as much as it holds catches up.
        shard[0].Destroy();
        await StartAsync(shard[0]);
        await nodes.AwaitCopiesAsync();
        shard = (await nodes.ShardsAsync(1))[0];
        shard[0].Dispose();
        await Eventually.Equals(
            "the failover", $"{stored.Length}", () => shard[1].CallAsync(["EXISTS", .. stored]), Deadline);
        await Eventually.See("DEL", "a count", () => shard[1].CallAsync(["DEL", .. stored]), IsCount, Deadline);
        stored = await FillAsync(shard[1]);
        await StartAsync(shard[0]);
        await nodes.AwaitCopiesAsync();

        Assert.Equal($"{stored.Length}", await shard[0].CallAsync(["DEL", .. stored]));
        await AwaitWellAsync(nodes, ledger);

        static bool IsCount(string reply) => int.TryParse(reply, out _);
    }

    private static SeededNodes LimitedNodes(string ack)
    {
        var nodes = new SeededNodes("start", 3, seeds: 3, AckModes.Flags(ack));
        nodes.All.ForEach(node => node.Variables["DOTNET_GCHeapHardLimit"] = "0x10000000"); // 256 MiB
        return nodes;
    }

    /// <summary>Writes large values until one is refused for lack of memory, and returns their keys.</summary>
    private static async Task<string[]> FillAsync(SeededNode node)
    {
        var stored = new List<string>();
        while (true)
        {
            var key = $"large{stored.Count}";
            var reply = await Eventually.See("SET", "OK or OOM", () => node.CallAsync("SET", key, Value),
                text => text == "OK" || text.StartsWith("OOM "), Deadline);
            if (reply != "OK")
            {
                Assert.InRange(stored.Count, 100, MostValues);
                return [.. stored];
            }

            stored.Add(key);
            Assert.True(stored.Count < MostValues, "the limit is not applied");
        }
    }
}
