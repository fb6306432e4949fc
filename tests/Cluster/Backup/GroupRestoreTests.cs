using Trefoil.Backup.Models;
using Trefoil.Backup.Points;
using Trefoil.Cluster.Harness;
using Trefoil.Cluster.TimeSeries;
using Trefoil.Sharding;
using Xunit;

namespace Trefoil.Cluster.Backup;

/// <summary>Backups that hold compressed groups, with archived changes in some of them.</summary>
public sealed class GroupRestoreTests
{
    private const string Everything = "SELECT * FROM m GROUP BY *";

    private static CancellationToken Ended => TestContext.Current.CancellationToken;

    [Fact]
    [Trait(Soak.Trait, Soak.Only)]
    public async Task Five_processes_take_groups_while_one_is_killed_and_it_gets_its_share_afterwards()
    {
        using var backup = new ModelHarness();
        var expected = await BackUpAsync(backup);
        await using var cluster =
            await LocalCluster.WithAllModelsAsync(5, "--set", "timeseries=true", "--set", "max_values_per_tag=2");
        using var link = ModelHarness.Link($"http://127.0.0.1:{cluster.BasePort + 101}");
        using var client = new InfluxClient(cluster.BasePort + 505);

        // The restored values need new versions, or this would delete them.
        await client.QueryAsync("CREATE DATABASE db; DROP DATABASE db");
        var calls = 0;
        var model = ModelOf(link, () => Interlocked.Increment(ref calls) == 1 ? cluster.KillAsync(5) : Task.CompletedTask);
        var digest = await model.RestoreAsync(backup, Ended);

        Assert.InRange(calls, 2, 100);
        Assert.Equal(digest, await model.DigestAsync(backup.HorizonMs, Ended));
        await cluster.RestartAsync(5);
        await Eventually.See(
            "the restarted node", "all points", async () => await client.QueryAsync(Everything, "db") == expected,
            isSame => isSame, PointHosts.Within);
    }

    [Fact]
    public async Task Groups_are_split_for_a_cluster_that_shards_by_time()
    {
        using var backup = new ModelHarness();
        var expected = await BackUpAsync(backup);
        await using var target = await PointHosts.ThreeAsync("{ ByTime = { duration_nanos = 1000 } }");

        var digest = await target.Model.RestoreAsync(backup, Ended);

        Assert.Equal(digest, await target.Model.DigestAsync(backup.HorizonMs, Ended));
        Assert.Equal(expected, await target.AskAsync(Everything));
    }

    /// <summary>Returns the answer that a restore must give.</summary>
    private static async Task<string> BackUpAsync(ModelHarness backup)
    {
        await using var source = await PointHosts.AloneAsync();
        await source.RunAsync("CREATE DATABASE db");
        await source.WriteAsync(
            string.Join('\n', Enumerable.Range(0, 40_000).Select(i => $"m,t={i % 10} v={i}.5,s=\"{i % 7}\" {i}")));
        await backup.ArchiveAsync(source.Model);
        await source.Model.ExportAsync(backup, Ended);
        Assert.Equal(2, backup.Records.Max(record => (int)record[0]));

        await source.WriteAsync("m,t=1 v=-1 20001\nm,t=2 v=-2 50000\nm,t=3 w=1 -3\nm,t=4 v=-4 39994");
        await source.RunAsync("DELETE FROM m WHERE t = '5' AND time > 100 AND time < 25000");
        backup.UntilMs = await PointHosts.MarkAsync();
        await backup.ArchiveAsync(source.Model);
        return await source.AskAsync(Everything);
    }

    private static PointBackup ModelOf(IClusterLink link, Func<Task> beforeGroups) =>
        new(new GroupCalls(link, beforeGroups), TimeProvider.System);

    /// <summary>Tells a test of each call that asks for groups or sends some.</summary>
    private sealed class GroupCalls(IClusterLink link, Func<Task> before) : IClusterLink
    {
        public Task<Topology> TopologyAsync(CancellationToken cancellation) => link.TopologyAsync(cancellation);

        public Task<T> RetryAsync<T>(Func<Topology, Task<T>> step, CancellationToken cancellation) =>
            link.RetryAsync(step, cancellation);

        public async Task<byte[]> CallAsync(
            NodeRecord node, string path, ReadOnlyMemory<byte> body, CancellationToken cancellation)
        {
            await (path.EndsWith("groups", StringComparison.Ordinal) ? before() : Task.CompletedTask);
            return await link.CallAsync(node, path, body, cancellation);
        }
    }
}
