using Trefoil.Backup;
using Trefoil.Backup.Keys;
using Trefoil.Client;
using Trefoil.Cluster.Failover.Clusters;
using Trefoil.Cluster.Harness;
using Trefoil.Cluster.Managed;
using Trefoil.Cluster.Migration;
using Trefoil.Primitives;
using Xunit;

namespace Trefoil.Cluster.Backup;

/// <summary>A client adds numbered keys while the cluster changes, so the number of keys at any time is known.</summary>
[Interop]
[Trait(Soak.Trait, "only")]
public sealed class KeyArchiveSoakTests
{
    private const int Stock = 20_000;
    private const int Moments = 25;

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_managed_cluster_grows_a_shard_and_loses_a_primary()
    {
        using var nodes = new SeededNodes("start", 6, seeds: 3, "--sharded", "--assertions", "false", "--timeseries", "false");
        await SeededNodes.StartAsync(nodes.All[..3]);
        await nodes.ShardsAsync(1);
        await RunAsync(nodes[0].Port, nodes[0].Api, async onceArchived =>
        {
            await SeededNodes.StartAsync(nodes.All[3..]);
            var primary = (await nodes.ShardsAsync(2))[1][0];
            await onceArchived(() => Task.Run(primary.Dispose));
            await SeededNodes.StartAsync(primary);
            await nodes.ShardsAsync(2);
        });
    }

    [Fact]
    public async Task Redis_cli_reshards_and_a_primary_dies()
    {
        await using var cluster = await TrefoilCluster.UpAsync("quorum");
        await cluster.SettledAsync();
        var (from, to, port) = (cluster.OwnersAt(1)(0), cluster.OwnersAt(1)(HashSlot.Count - 1), cluster.Local.Resp(1));
        await RunAsync(port, $"http://127.0.0.1:{port + 100}", async onceArchived =>
        {
            (await Tool.RunLongAsync(
                "redis-cli", "--cluster", "reshard", $"127.0.0.1:{port}", "--cluster-from", cluster.Id(from),
                "--cluster-to", cluster.Id(to), "--cluster-slots", "600", "--cluster-yes")).Ok();
            await onceArchived(() => cluster.KillAsync(to));
            await cluster.StartAsync(to);
            await cluster.SettledAsync();
        });
    }

    private static async Task RunAsync(int port, string api, Func<Func<Func<Task>, Task>, Task> change)
    {
        using ClusterLink link = ModelHarness.Link(api), exportLink = ModelHarness.Link(api);
        using ModelHarness first = new(), during = new();
        var (model, exporter) = (new KeyBackup(link, TimeProvider.System), new KeyBackup(exportLink, TimeProvider.System));
        await using var client = new ClusterClient([new HostPort("127.0.0.1", port)], new ClusterClientOptions(), TimeProvider.System);
        await new EveryType(client, Stock).WriteAsync();
        await first.ArchiveAsync(model);
        await exporter.ExportAsync(first, Token);

        using var turn = new SemaphoreSlim(1);
        var changed = Task.Run(() => change(OnceArchivedAsync), Token);
        var writing = WriteAsync(client, turn, changed);
        var archiving = Eventually.See("the archive", "has all writes", async () =>
        {
            await first.ArchiveAsync(model);
            return writing.IsCompleted && first.ThroughMs > (await writing)[^1];
        }, isDone => isDone, TimeSpan.FromMinutes(5));
        var beganMs = ModelHarness.NowMs;
        await exporter.ExportAsync(during, Token);
        var endedMs = ModelHarness.NowMs;
        await Task.WhenAll(changed, archiving);

        Assert.Empty(first.Gaps);
        during.Changes.AddRange(first.Changes);
        var acked = await writing;
        using var target = KeyBackupTests.StaticNode();
        await target.StartAsync();
        using var targetLink = ModelHarness.Link($"http://127.0.0.1:{target.ApiPort}");
        var restored = new KeyBackup(targetLink, TimeProvider.System);
        Assert.InRange((await restored.RestoreAsync(during, Token)).Items - Stock, Before(beganMs), Before(endedMs + 1) + 1);
        for (var moment = 0; moment <= Moments; moment++)
        {
            var ms = acked[0] + ((acked[^1] - acked[0]) * moment / Moments);
            var backup = ms > endedMs && moment % 2 == 0 ? during : first;
            backup.UntilMs = ms;
            Assert.InRange((await restored.RestoreAsync(backup, Token)).Items - Stock, Before(ms - 100), Before(ms + 1) + 1);
        }

        Assert.Equal(await model.DigestAsync(0, Token), await restored.DigestAsync(0, Token));

        int Before(long ms) => acked.Count(time => time < ms);

        // Writes that a killed node has not handed to the archiver have no exact times, and cannot be restored to.
        async Task OnceArchivedAsync(Func<Task> kill)
        {
            await turn.WaitAsync(Token);
            try
            {
                var pausedMs = ModelHarness.NowMs;
                await Eventually.See(
                    "the archive", "catches up", () => Task.FromResult(first.ThroughMs), ms => ms > pausedMs,
                    SeededNodes.Deadline);
                await kill();
            }
            finally
            {
                turn.Release();
            }
        }
    }

    /// <summary>Returns when each key was acknowledged.</summary>
    private static async Task<List<long>> WriteAsync(ClusterClient client, SemaphoreSlim turn, Task until)
    {
        var acked = new List<long>();
        while (!until.IsCompleted || acked.Count == 0)
        {
            await turn.WaitAsync(Token);
            await Eventually.See(
                "a write", "OK", async () => (await client.SendAsync("SET", $"n:{acked.Count}", "v")).Text,
                reply => reply == "OK", SeededNodes.Deadline);
            acked.Add(ModelHarness.NowMs);
            turn.Release();
        }

        return acked;
    }
}
