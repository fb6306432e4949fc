using System.Diagnostics;
using System.Text;
using Trefoil.Cluster.Harness;
using Xunit;

namespace Trefoil.Cluster.TimeSeries;

/// <summary>kill -9 of one of three nodes that keep the same points, while they are written.</summary>
public sealed class ReturnTests
{
    private const int Before = 10_000;
    private const int Meanwhile = 20_000;
    private const int InBatch = 50;
    private static readonly TimeSpan Pace = TimeSpan.FromMilliseconds(20);
    private static readonly TimeSpan Within = TimeSpan.FromSeconds(60);
    private long _written;

    private static long NowMs => TimeProvider.System.GetUtcNow().ToUnixTimeMilliseconds();

    [Fact]
    [Trait(Soak.Trait, Soak.Only)]
    public async Task A_node_that_comes_back_has_the_same_points_as_the_others_within_a_minute()
    {
        using var cluster = await PointCluster.StartAsync(nodes: 3, copies: 3, "Quorum");
        using var ended = new CancellationTokenSource();
        var writers = Enumerable.Range(0, 2).Select(node => WriteAsync(cluster.Clients[node], node, ended.Token)).ToArray();
        await WrittenAsync(Before);
        await cluster.Nodes[2].KillAsync();
        await WrittenAsync(Before + Meanwhile);

        var clock = Stopwatch.StartNew();
        await cluster.Nodes[2].StartAsync();
        var (started, back) = (clock.Elapsed, NowMs);
        await SameAsync("after its return, under load", cluster, back);
        var equal = clock.Elapsed;
        await ended.CancelAsync();
        await Task.WhenAll(writers);
        await SameAsync("after the load", cluster, NowMs + 3_600_000);

        TestContext.Current.SendDiagnosticMessage(
            $"{_written} points: back after {started.TotalSeconds:0.0} s, equal up to then after {equal.TotalSeconds:0.0} s, everything equal after {clock.Elapsed.TotalSeconds:0.0} s");
        foreach (var client in cluster.Clients)
        {
            var row = Assert.Single(await client.RowsAsync("SELECT count(n) FROM load", "k"));
            Assert.Equal(_written, row[1].GetInt64());
        }
    }

    private static Task<string> SameAsync(string phase, PointCluster cluster, long throughMs) =>
        Eventually.See(phase, "the same digests on all nodes", () => cluster.DigestsAsync(throughMs), digests => !digests.Contains('\n'), Within);

    private Task<long> WrittenAsync(int points) =>
        Eventually.See("writing", $"{points} points acknowledged", () => Task.FromResult(Interlocked.Read(ref _written)), written => written >= points, Within);

    private async Task WriteAsync(InfluxClient client, int writer, CancellationToken ended)
    {
        using var pace = new PeriodicTimer(Pace);
        for (var number = 0; !ended.IsCancellationRequested; await pace.WaitForNextTickAsync(CancellationToken.None))
        {
            var (batch, first) = (new StringBuilder(), number);
            var nowNs = NowMs * 1_000_000;
            for (; number < first + InBatch; number++)
            {
                batch.Append($"load,writer={writer},host={number % 50} n={number}i {nowNs + number}\n");
            }

            await client.MustWriteAsync("k", batch.ToString());
            Interlocked.Add(ref _written, number - first);
        }
    }
}
