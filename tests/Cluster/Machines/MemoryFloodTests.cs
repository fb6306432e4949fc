using System.Collections.Concurrent;
using System.Diagnostics;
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
    private const int RequestsWhileUnread = 100;

    private static readonly TimeSpan Duration = TimeSpan.FromMinutes(3);
    private static readonly TimeSpan LongestFilling = TimeSpan.FromMinutes(8), WhileFull = TimeSpan.FromMinutes(1);
    private static readonly string[] Outcomes =
        ["claims are stored", "keys are refused", "points are stored by full nodes", "series are refused"];

    private static readonly string Value = new('x', 200_000);
    private readonly ConcurrentDictionary<string, bool> _seen = [];
    private readonly Stopwatch _flooding = new();
    private TimeSpan _lastNews;
    private int _endedRequests;

    /// <summary>A slow machine takes longer to fill the nodes, and they must be flooded while they are full.</summary>
    private bool GoesOn => _seen.Count < Outcomes.Length
        ? _flooding.Elapsed < LongestFilling
        : _flooding.Elapsed < Duration || _flooding.Elapsed < _lastNews + WhileFull;

    [Theory]
    [InlineData(1, 5000, false)]
    [InlineData(3, 20_000, false)]
    [InlineData(3, 10_000, true)]
    public async Task No_node_ends_and_all_start_again(int textWriters, int textsPerWrite, bool keysFillFirst)
    {
        using var nodes = new SeededNodes("start", 3, seeds: 3);
        nodes.All.ForEach(node => node.Variables["DOTNET_GCHeapHardLimit"] = "0x30000000");
        await StartAsync(nodes.All);
        await nodes.AwaitCopiesAsync();
        await Eventually.See(
            "a database", "200", () => NodeCalls.PostAsync($"{nodes.All[0].Influx}/query?q=CREATE+DATABASE+d", ""),
            answer => answer.Status == 200, Deadline);
        Assert.Equal(204, await WriteAsync(nodes.All[0], ["known v=1 1"]));
        Assert.Equal(204, await WriteTextsAsync(nodes.All[0], turn: 0, textsPerWrite));
        await PostLongClaimsAsync(nodes.All[0]);
        for (var turn = -1; keysFillFirst && _seen.IsEmpty; turn--)
        {
            await SetAsync(nodes.All[0], turn);
        }

        _flooding.Start();
        Func<SeededNode, int, Task>[] floods =
        [
            SetAsync,
            (node, turn) => WriteAsync(node, Range(50_000).Select(n => $"pods{turn},pod={turn}-{n} v=1 1")),
            (node, turn) => WriteAsync(node, Range(20_000).Select(n => $"m{turn}x{n} v=1 1")),
            .. Enumerable.Repeat<Func<SeededNode, int, Task>>(
                (node, turn) => WriteTextsAsync(node, turn, textsPerWrite), textWriters),
            WriteKnownAsync,
            ClaimAsync,
            .. Enumerable.Repeat<Func<SeededNode, int, Task>>(ReadClaimsSlowlyAsync, 4),
            (node, turn) => NodeCalls.GetAsync($"{node.Influx}/query?db=d&q=SELECT+count(v)+FROM+/pods/+GROUP+BY+*"),
        ];
        await Task.WhenAll(floods.Select(RepeatAsync));

        nodes.All.ForEach(node => Assert.False(node.HasExited, node.Log));
        Assert.Equal(Outcomes, _seen.Keys.Order());
        await Eventually.See(
            "a write of texts", "204", () => WriteTextsAsync(nodes.All[0], turn: 1, count: 5000),
            status => status == 204, Duration);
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
            for (var turn = 1; GoesOn && !nodes.All.Exists(node => node.HasExited); turn++)
            {
                // Under overload a request may fail in any way.
                await request(nodes.All[turn % 3], turn).ConfigureAwait(
                    ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
                Interlocked.Increment(ref _endedRequests);
            }
        }
    }

    private static IEnumerable<int> Range(int count) => Enumerable.Range(0, count);

    private static async Task PostLongClaimsAsync(SeededNode node)
    {
        var text = Value[..50_000];
        var claims = Range(200).Select(n =>
            $$"""{"subject":"long/{{n}}","predicate":"is","object":{"Text":"{{text}}"},"confidence":0.9}""");
        var (status, _) = await NodeCalls.PostAsync($"{node.Api}/v1/assertions:batch", string.Join('\n', claims));
        Assert.Equal(200, status);
    }

    /// <summary>Asks for 20 MB, lets other clients go on, and leaves without reading them.</summary>
    private async Task ReadClaimsSlowlyAsync(SeededNode node, int turn)
    {
        using var client = new HttpClient();
        using var answer = await client.GetAsync(
            new Uri($"{node.Api}/v1/query?prefix=long&lens=all&limit=1000"), HttpCompletionOption.ResponseHeadersRead);
        var until = Volatile.Read(ref _endedRequests) + RequestsWhileUnread;
        await Eventually.See(
            "requests of other clients", $"{until}", () => Task.FromResult(Volatile.Read(ref _endedRequests)),
            ended => ended >= until || !GoesOn, Deadline);
    }

    private void See(string outcome, bool hasHappened)
    {
        if (hasHappened && _seen.TryAdd(outcome, true))
        {
            _lastNews = _flooding.Elapsed;
        }
    }

    private async Task SetAsync(SeededNode node, int turn)
    {
        var reply = await node.CallAsync("SET", $"key{turn}", Value);
        See("keys are refused", reply.StartsWith("OOM", StringComparison.Ordinal));
    }

    private Task<int> WriteTextsAsync(SeededNode node, int turn, int count) =>
        WriteAsync(node, Range(count).Select(n => $"texts,n={n % 10} s=\"{n}{Value[..1000]}\" {turn}{n:00000}"));

    private async Task WriteKnownAsync(SeededNode node, int turn)
    {
        var isFull = _seen.ContainsKey("keys are refused") && _seen.ContainsKey("series are refused");
        var status = await WriteAsync(node, Range(1000).Select(n => $"known v={n} {turn}{n:000}"));
        See("points are stored by full nodes", isFull && status == 204);
    }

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
