using Trefoil.Cluster.Harness;
using Trefoil.Cluster.Lifecycle;
using Trefoil.Cluster.Managed;
using Xunit;

namespace Trefoil.Cluster.Limits;

/// <summary>Keys and the catalog of time series at a node with a heap limit.</summary>
public sealed class CatalogLimitTests
{
    private const int PerWrite = 20_000;

    [Fact]
    public async Task A_full_catalog_refuses_new_series_lowers_maxmemory_and_is_loaded_again()
    {
        using var nodes = new SeededNodes("start", 1, seeds: 1);
        var node = nodes.All[0];
        node.Variables["DOTNET_GCHeapHardLimit"] = "0x10000000"; // 256 MiB
        await SeededNodes.StartAsync(node);
        await Eventually.See(
            "a database", "200", () => NodeCalls.PostAsync($"{node.Influx}/query?q=CREATE+DATABASE+d", ""),
            answer => answer.Status == 200, SeededNodes.Deadline);
        var before = await MaxMemoryAsync();

        var (writes, answer) = (0, (Status: 204, Body: ""));
        for (; answer.Status == 204 && writes < 40; writes++)
        {
            var lines = Enumerable.Range(0, PerWrite).Select(n => $"m{writes},pod={n}{new string('x', 100)} v=1 1");
            answer = await NodeCalls.PostAsync($"{node.Influx}/write?db=d", string.Join('\n', lines));
        }

        Assert.Equal(400, answer.Status);
        Assert.Contains("no memory for new series", answer.Body, StringComparison.Ordinal);
        await Eventually.See("maxmemory", "less", MaxMemoryAsync, bytes => bytes < before / 4, SeededNodes.Deadline);

        node.Dispose();
        await SeededNodes.StartAsync(node);
        await Eventually.See(
            "the first points", $"{PerWrite}",
            () => NodeCalls.GetAsync($"{node.Influx}/query?db=d&q=SELECT+count(v)+FROM+m0"),
            count => count.Body.Contains($",{PerWrite}]", StringComparison.Ordinal), SeededNodes.Deadline);
        Assert.Equal("OK", await node.CallAsync("SET", "k", "v"));

        async Task<long> MaxMemoryAsync() => long.Parse(
            (await node.CallAsync("INFO", "memory")).Split("\r\n")
                .Single(line => line.StartsWith("maxmemory:", StringComparison.Ordinal))[10..], null);
    }
}
