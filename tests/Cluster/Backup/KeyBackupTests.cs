using Trefoil.Backup.Keys;
using Trefoil.Backup.Models;
using Trefoil.Client;
using Trefoil.Cluster.Failover.Clusters;
using Trefoil.Cluster.Harness;
using Trefoil.Cluster.Migration;
using Trefoil.Primitives;
using Xunit;

namespace Trefoil.Cluster.Backup;

public sealed class KeyBackupTests
{
    private static readonly TimeSpan Deadline = TimeSpan.FromSeconds(90);

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task The_archive_follows_a_move_and_a_failover_and_undoes_a_flush()
    {
        using var target = StaticNode();
        var started = target.StartAsync();
        await using var cluster = await TrefoilCluster.UpAsync("asynchronous", nodes: 4);
        await cluster.SettledAsync();
        using var link = ModelHarness.Link($"http://127.0.0.1:{cluster.Local.Resp(1) + 100}");
        using var backup = new ModelHarness();
        var model = new KeyBackup(link, TimeProvider.System);
        await using var client = Client(cluster.Local.Resp(1));
        await new EveryType(client, 2000).WriteAsync();
        await backup.ArchiveAsync(model);
        var (source, other) = (cluster.OwnersAt(1)(0), cluster.OwnersAt(1)(HashSlot.Count - 1));
        Assert.All([source, other], primary => Assert.Equal("shop", cluster.Say(primary, "FUNCTION", "LOAD", FixedData.Library)));
        await using (var writer = new SteadyWriter(cluster.Local.Resp(1), "counter", 200))
        {
            Assert.Equal("OK", cluster.Move(source, other, 0, 2000));
            await model.ExportAsync(backup, Token);
            await cluster.CleanAsync(source, Deadline);
            await writer.StopAsync();
        }

        var moved = await MomentAsync(model);
        var replica = cluster.ReplicaOf(other);
        Assert.Equal("OK", cluster.Say(replica, "CLUSTER", "FAILOVER"));
        await Eventually.Equals("the replica leads", "master", () => cluster.Local.FieldAsync(replica, "role", "INFO"), Deadline);
        await new EveryType(client, 500).WriteAsync();
        var failedOver = await MomentAsync(model);
        Assert.Equal("OK", cluster.Say(replica, "FLUSHALL"));
        var flushed = await MomentAsync(model);
        await ArchiveThroughAsync(backup, model, flushed.Ms);

        await started;
        Assert.Empty(backup.Gaps);
        Assert.InRange(flushed.Digest.Items, 1, failedOver.Digest.Items - 1);
        using var targetLink = ModelHarness.Link($"http://127.0.0.1:{target.ApiPort}");
        var restored = new KeyBackup(targetLink, TimeProvider.System);
        Assert.Contains("not found", await RespCall.RunAsync(target.Port, "FCALL", "greet", "0"), StringComparison.Ordinal);
        foreach (var (ms, digest) in new[] { flushed, moved, failedOver })
        {
            backup.UntilMs = ms;
            Assert.Equal(digest, await restored.RestoreAsync(backup, Token));
            Assert.Equal(digest, await restored.DigestAsync(backup.HorizonMs, Token));
            Assert.Equal("hello", await RespCall.RunAsync(target.Port, "FCALL", "greet", "0"));
        }
    }

    /// <summary>The keys fit in one WAL segment, so no snapshot trims what the archiver has not read.</summary>
    [Theory]
    [Trait(Soak.Trait, "only")]
    [InlineData(150_000, "")]
    [InlineData(150_000, "{tag}")]
    public async Task A_node_that_is_killed_under_an_archiver_leaves_no_gap(int keys, string tag)
    {
        using ServedNode source = StaticNode(), target = StaticNode();
        await Task.WhenAll(source.StartAsync(), target.StartAsync());
        using var link = ModelHarness.Link($"http://127.0.0.1:{source.ApiPort}");
        using var targetLink = ModelHarness.Link($"http://127.0.0.1:{target.ApiPort}");
        using var backup = new ModelHarness();
        var (model, restored) = (new KeyBackup(link, TimeProvider.System), new KeyBackup(targetLink, TimeProvider.System));
        await TimedAsync("load", () => LoadAsync(source.Port, tag + "a", keys));
        await backup.ArchiveAsync(model);
        await TimedAsync("export", () => model.ExportAsync(backup, Token));
        await TimedAsync("restore", () => restored.RestoreAsync(backup, Token));
        await LoadAsync(source.Port, tag + "b", keys);
        await source.KillAsync();
        await source.StartAsync();
        var (ms, digest) = await MomentAsync(model);
        await TimedAsync("archive", () => ArchiveThroughAsync(backup, model, ms));
        Assert.Empty(backup.Gaps);
        backup.UntilMs = ms;
        await TimedAsync("restore with changes", async () => Assert.Equal(digest, await restored.RestoreAsync(backup, Token)));

        Assert.Equal(2 * keys, digest.Items);
        await TimedAsync("digest", async () => Assert.Equal(digest, await restored.DigestAsync(0, Token)));
    }

    /// <summary>Clients find nodes by the ports in their cluster file.</summary>
    internal static ServedNode StaticNode()
    {
        var node = ServedNode.Create();
        File.AppendAllText(
            Path.Combine(node.Directory, "cluster.toml"), $"\nresp_port = {node.Port}\napi_port = {node.ApiPort}\n");
        return node;
    }

    private static ClusterClient Client(int port) =>
        new([new HostPort("127.0.0.1", port)], new ClusterClientOptions(), TimeProvider.System);

    private static async Task LoadAsync(int port, string prefix, int keys)
    {
        await using var client = Client(port);
        var value = new string('v', 64);
        foreach (var batch in Enumerable.Range(0, keys).Chunk(2000))
        {
            var replies = await Task.WhenAll(batch.Select(async key => await client.SendAsync("SET", $"{prefix}{key}", value)));
            Assert.DoesNotContain(replies, reply => reply.IsError);
        }
    }

    private static async Task TimedAsync(string what, Func<Task> work)
    {
        var began = ModelHarness.NowMs;
        await work();
        TestContext.Current.TestOutputHelper?.WriteLine($"{what}: {ModelHarness.NowMs - began} ms");
    }

    /// <summary>A time after all earlier writes and before all later ones, and the keys at that time.</summary>
    private static async Task<(long Ms, ModelDigest Digest)> MomentAsync(KeyBackup model)
    {
        var digest = await model.DigestAsync(0, Token);
        var ms = ModelHarness.NowMs;
        await Eventually.See("the clock", "moves on", () => Task.FromResult(ModelHarness.NowMs), now => now > ms, Deadline);
        return (ms, digest);
    }

    private static Task<long> ArchiveThroughAsync(ModelHarness backup, KeyBackup model, long ms) => Eventually.See(
        "the archive", $"reaches {ms}",
        async () =>
        {
            await backup.ArchiveAsync(model);
            return backup.ThroughMs;
        },
        through => through >= ms, Deadline);
}
