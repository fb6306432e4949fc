using System.Diagnostics;
using System.Globalization;
using System.Net;
using System.Text.RegularExpressions;
using Trefoil.Cluster.Harness;
using Trefoil.Cluster.Managed;
using Xunit;

namespace Trefoil.Cluster.Assertions;

/// <summary>What it costs two nodes to be equal again, as the kernel counts it. <c>./build.sh bench heal</c> does the same with a million claims.</summary>
[Interop]
public sealed partial class HealTests
{
    private const int Shared = 20_000;
    private const int Missed = 200;
    private static readonly TimeSpan Within = TimeSpan.FromSeconds(30);

    [Fact]
    public async Task What_a_node_missed_it_gets_for_less_than_five_times_the_bytes()
    {
        await using var cluster = await ClaimCluster.UpAsync(2, "--set", "assertion_shards=1", "--set", "timeseries=false");
        await cluster.KeepOnAsync(2);
        using var judge = new ClaimJudge(cluster.Api(1));
        var random = new Random(1);
        foreach (var batch in Enumerable.Range(0, Shared).Select(i => PostedClaim.Make(0, i, random)).Chunk(5000))
        {
            await ClaimWriter.PostBatchAsync(judge.Client, batch);
        }

        await Eventually.See("after the load", "equal roots", cluster.DifferencesAsync, differences => differences == 0, Within);
        await cluster.Nodes.KillAsync(2);
        var before = (await cluster.RangesAsync(1))[0].Bytes;
        await ClaimWriter.PostBatchAsync(judge.Client, [.. Enumerable.Range(0, Missed).Select(i => PostedClaim.Make(1, i, random))], "?ack=local");
        var difference = (await cluster.RangesAsync(1))[0].Bytes - before;

        // The connections of the node that was killed are gone: all that those of the new one carry is counted.
        var clock = Stopwatch.StartNew();
        await cluster.Nodes.RestartAsync(2);
        await Eventually.See("after the restart", "equal roots", cluster.DifferencesAsync, differences => differences == 0, Within);
        var moved = await MovedAsync(cluster);

        TestContext.Current.SendDiagnosticMessage($"{Missed} claims of {difference} bytes: equal after {clock.Elapsed.TotalSeconds:0.00} s and {moved} bytes between the nodes");
        Assert.InRange(moved, difference, 5 * difference);
        Assert.Equal(HttpStatusCode.OK, (await cluster.SendAsync(2, HttpMethod.Get, "/v1/query?prefix=kill&limit=1")).Status);
    }

    [Fact]
    public async Task The_node_that_takes_a_write_keeps_it_for_an_absent_owner_also_across_its_own_restart()
    {
        using var nodes = new SeededNodes("start", 3, seeds: 3);
        await SeededNodes.StartAsync(nodes.All);
        await nodes.AwaitCopiesAsync();
        var (writer, absent) = (nodes[0], nodes[2]);
        using var client = new HttpClient { BaseAddress = new(writer.Api) };
        var random = new Random(1);
        absent.Dispose();

        await ClaimWriter.PostBatchAsync(client, [.. Enumerable.Range(0, Missed).Select(i => PostedClaim.Make(0, i, random))]);

        var kept = await Eventually.See("the hints", "some bytes", HintBytesAsync, bytes => bytes > 0, Within);
        await writer.StopAsync();
        await SeededNodes.StartAsync(writer);
        Assert.Equal(kept, await HintBytesAsync());
        await SeededNodes.StartAsync(absent);
        await Eventually.See("the hints", "no bytes", HintBytesAsync, bytes => bytes == 0, Within);
        Assert.DoesNotContain("hints of", writer.Log, StringComparison.Ordinal); // None was dropped.
        var held = await client.GetStringAsync($"{absent.Api}/metrics", TestContext.Current.CancellationToken);
        Assert.Contains($"trefoil_assertions_claims {Missed}\n", held, StringComparison.Ordinal);

        async Task<long> HintBytesAsync()
        {
            var metrics = await client.GetStringAsync("/metrics", TestContext.Current.CancellationToken);
            return long.Parse(HintBytes().Match(metrics).Groups[1].Value, CultureInfo.InvariantCulture);
        }
    }

    [GeneratedRegex(@"trefoil_hint_bytes\{model=""assertions""\} (\d+)")]
    private static partial Regex HintBytes();

    /// <summary>Bytes that the connections between the nodes have carried: gRPC, and Raft's messages too.</summary>
    private static async Task<long> MovedAsync(ClaimCluster cluster)
    {
        var shown = (await Tool.RunAsync("ss", "-tnHi", "dport", $"= :{cluster.Nodes.Rpc(1)}", "or", "dport", $"= :{cluster.Nodes.Rpc(2)}")).Ok().Output;
        return Counted().Matches(shown).Sum(count => long.Parse(count.Groups[1].Value, CultureInfo.InvariantCulture));
    }

    [GeneratedRegex(@"\bbytes_(?:sent|received):(\d+)")]
    private static partial Regex Counted();
}
