using System.Collections.Concurrent;
using Trefoil.Cluster.Harness;
using Trefoil.Cluster.Lifecycle;
using Trefoil.Cluster.Managed;
using Xunit;
using static Trefoil.Cluster.Managed.SeededNodes;

namespace Trefoil.Cluster.Machines;

/// <summary>Clients flood all three models of three nodes, each with the heap of a container of 1 GiB.</summary>
[Trait(Soak.Trait, Soak.Only)]
public sealed class MemoryFloodTests
{
    private static readonly TimeSpan Duration = TimeSpan.FromMinutes(3);
    private static readonly string Value = new('x', 200_000);
    private readonly ConcurrentDictionary<string, bool> _seen = [];

    [Theory]
    [InlineData(1, 5000)]
    [InlineData(3, 20_000)]
    public async Task No_node_ends_and_all_start_again(int textWriters, int textsPerWrite)
    {
        using var nodes = new SeededNodes("start", 3, seeds: 3);
        nodes.All.ForEach(node => node.Variables["DOTNET_GCHeapHardLimit"] = "0x30000000");
        await StartAsync(nodes.All);
        await nodes.AwaitCopiesAsync();
        await Eventually.See(
            "a database", "200", () => NodeCalls.PostAsync($"{nodes.All[0].Influx}/query?q=CREATE+DATABASE+d", ""),
            answer => answer.Status == 200, Deadline);
        Assert.Equal(204, await WriteAsync(nodes.All[0], ["known v=1 1"]));

        using var flood = new CancellationTokenSource(Duration);
        Func<SeededNode, int, Task>[] floods =
        [
            SetAsync,
            (node, turn) => WriteAsync(node, Range(50_000).Select(n => $"pods{turn},pod={turn}-{n} v=1 1")),
            (node, turn) => WriteAsync(node, Range(20_000).Select(n => $"m{turn}x{n} v=1 1")),
            .. Enumerable.Repeat<Func<SeededNode, int, Task>>(
                (node, turn) => WriteTextsAsync(node, turn, textsPerWrite), textWriters),
            ClaimAsync,
            (node, turn) => NodeCalls.GetAsync($"{node.Influx}/query?db=d&q=SELECT+count(v)+FROM+/pods/+GROUP+BY+*"),
        ];
        await Task.WhenAll(floods.Select(RepeatAsync));

        nodes.All.ForEach(node => Assert.False(node.HasExited, node.Log));
        Assert.Equal(["claims are stored", "keys are refused", "series are refused"], _seen.Keys.Order());
        foreach (var node in nodes.All)
        {
            node.Dispose();
            await StartAsync(node);
            await Eventually.See(
                "a known series", "204", () => WriteAsync(node, ["known v=2 2"]), status => status == 204, Duration);
        }

        nodes.All.ForEach(node => Assert.False(node.HasExited, node.Log));

        async Task RepeatAsync(Func<SeededNode, int, Task> request)
        {
            for (var turn = 1; !flood.IsCancellationRequested && !nodes.All.Exists(node => node.HasExited); turn++)
            {
                // Under overload a request may fail in any way.
                await request(nodes.All[turn % 3], turn).ConfigureAwait(
                    ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
            }
        }
    }

    private static IEnumerable<int> Range(int count) => Enumerable.Range(0, count);

    private void See(string outcome, bool hasHappened)
    {
        if (hasHappened)
        {
            _seen[outcome] = true;
        }
    }

    private async Task SetAsync(SeededNode node, int turn)
    {
        var reply = await node.CallAsync("SET", $"key{turn}", Value);
        See("keys are refused", reply.StartsWith("OOM", StringComparison.Ordinal));
    }

    private Task<int> WriteTextsAsync(SeededNode node, int turn, int count) =>
        WriteAsync(node, Range(count).Select(n => $"texts,n={n % 10} s=\"{n}{Value[..1000]}\" {turn}{n:00000}"));

    private async Task ClaimAsync(SeededNode node, int turn)
    {
        var text = Value[..200];
        var claims = Range(2000).Select(n =>
            $$"""{"subject":"s/{{turn}}/{{n}}","predicate":"is","object":{"Text":"{{text}}"},"confidence":0.9}""");
        var (status, body) = await NodeCalls.PostAsync($"{node.Api}/v1/assertions:batch", string.Join('\n', claims));
        See("claims are stored", status == 200 && body.Contains("\"id\"", StringComparison.Ordinal));
    }

    private async Task<int> WriteAsync(SeededNode node, IEnumerable<string> lines)
    {
        var (status, body) = await NodeCalls.PostAsync($"{node.Influx}/write?db=d", string.Join('\n', lines));
        See("series are refused", body.Contains("no memory for new series", StringComparison.Ordinal));
        return status;
    }
}
