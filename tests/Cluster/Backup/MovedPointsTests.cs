using Trefoil.Backup.Points;
using Trefoil.Cluster.Harness;
using Trefoil.Cluster.TimeSeries;
using Trefoil.Sharding.Routing;
using Xunit;

namespace Trefoil.Cluster.Backup;

/// <summary>Points are backed up and archived from processes that are written to, killed and replaced.</summary>
public sealed class MovedPointsTests
{
    private const int Batch = 50;
    private static readonly TimeSpan Within = TimeSpan.FromSeconds(90);
    private static readonly string[] Points = ["--set", "timeseries=true", "--set", "assertions=false"];

    [Fact]
    [Trait(Soak.Trait, Soak.Only)]
    public async Task The_archive_has_every_acknowledged_point_while_a_new_node_replaces_a_killed_one()
    {
        var ended = TestContext.Current.CancellationToken;
        await using var cluster = await LocalCluster.WithAllModelsAsync(3, Points);
        Assert.Equal("OK", await cluster.CallAsync(1, "CONFIG", "SET", "timeseries-replace-after", "1"));
        using var link = ModelHarness.Link($"http://127.0.0.1:{cluster.BasePort + 101}");
        using var client = new InfluxClient(cluster.BasePort + 501);
        using var backup = new ModelHarness();
        var (model, written) = (new PointBackup(link, TimeProvider.System), 0);
        await client.QueryAsync("CREATE DATABASE db");
        await backup.ArchiveAsync(model);
        await WriteUntilAsync("some points", () => Task.FromResult(written >= 10 * Batch));
        var first = (await link.TopologyAsync(ended)).Nodes.Select(node => node.Id).ToList();

        await cluster.KillAsync(3);
        using var fourth = ServedNode.Joining(
            cluster.Resp(1), "--line-protocol-port", $"{Ports.Take()}", "--timeseries", "true", "--assertions", "false");
        var (starting, export) = (fourth.StartAsync(), model.ExportAsync(backup, ended));
        await WriteUntilAsync("all shards on the fourth", async () =>
            ShardRouter.Of(await link.TopologyAsync(ended), default)!.Shards.All(
                shard => shard.Owners.Except(first).Any()));
        await Task.WhenAll(starting, export);
        var (untilMs, acknowledged) = (await PointHosts.MarkAsync(), written);
        await WriteUntilAsync("a current archive", () => Task.FromResult(backup.ThroughMs > untilMs));

        Assert.Empty(backup.Gaps);
        await using var target = await PointHosts.AloneAsync();
        Assert.Equal(acknowledged, await target.RestoreAsync(backup, untilMs));
        Assert.Equal(
            await client.QueryAsync($"SELECT * FROM m WHERE time < {acknowledged}", "db"), await target.AskAsync("SELECT * FROM m"));

        Task WriteUntilAsync(string expected, Func<Task<bool>> isDone) => Eventually.See("writing", expected, async () =>
        {
            await client.MustWriteAsync(
                "db", string.Join('\n', Enumerable.Range(written, Batch).Select(i => $"m,t={i % 97} v={i}i {i}")));
            written += Batch;
            await backup.ArchiveAsync(model);
            return await isDone();
        }, done => done, Within);
    }
}
