using Trefoil.Backup;
using Trefoil.Backup.Models;
using Trefoil.Backup.Points;
using Trefoil.Backup.Repository;
using Trefoil.Backup.Runs;
using Trefoil.Backup.Stores;
using Trefoil.Cluster.Harness;
using Trefoil.Sharding;
using Trefoil.TimeSeries.Export;
using Xunit;

namespace Trefoil.Cluster.Backup;

/// <summary>Backups of points between nodes in this process.</summary>
public sealed class PointBackupTests
{
    private const string ByTime = "{ ByTime = { duration_nanos = 1000 } }";
    private const string Everything = "SHOW DATABASES; SHOW RETENTION POLICIES ON db; SHOW CONTINUOUS QUERIES; "
        + "SELECT * FROM m; SELECT * FROM n";

    private const string Weekly = "ON db BEGIN SELECT count(v) INTO o FROM none GROUP BY time(1w) END";

    private static CancellationToken Ended => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_standalone_node_is_restored_with_its_policies_and_every_type_and_gives_equal_records_once_sealed()
    {
        await using var source = await PointHosts.AloneAsync();
        await using var target = await PointHosts.AloneAsync();
        using ModelHarness backup = new(), again = new();
        var nowNs = ModelHarness.NowMs * 1_000_000;
        await source.RunAsync(
            "CREATE DATABASE db; CREATE RETENTION POLICY \"a day\" ON db DURATION 1d REPLICATION 2; CREATE DATABASE bare; "
            + $"DROP RETENTION POLICY autogen ON bare; CREATE CONTINUOUS QUERY q {Weekly}");
        await source.WriteAsync(
            "m,t=\uFF5E f=-0.5,i=-7i,u=9u,b=true,s=\"é\" -5\nm,t=😀 s=\"\" 9223372036854775806\nm i=1i 0");
        await source.WriteAsync(string.Join('\n', Enumerable.Range(0, 5000).Select(i => $"n,t={i % 2} v={i}i {i * i}")));
        await source.WriteAsync($"m f=1 {nowNs}\nm f=2 {nowNs - 86_100_000_000_000}", "db=db&rp=a+day");

        await source.Model.ExportAsync(backup, Ended);
        await source.StopAsync(0);
        await source.StartAsync(0);
        await source.Model.ExportAsync(again, Ended);

        Assert.Equal(backup.Records, again.Records);
        Assert.Equal(5005, backup.Parts.Sum(part => part.Items));
        Assert.False(await target.Model.HasDataAsync(Ended));
        for (var run = 0; run < 2; run++)
        {
            // One point expires before the horizon: it is restored, and not counted.
            Assert.Equal(5004, await target.RestoreAsync(backup));
            const string Query = $"{Everything}; SELECT * FROM \"a day\".m; SHOW RETENTION POLICIES ON bare";
            Assert.Equal(await source.AskAsync(Query), await target.AskAsync(Query));
        }

        Assert.True(await target.Model.HasDataAsync(Ended));
        var digest = await source.Model.DigestAsync(backup.HorizonMs, Ended);
        Assert.Equal(digest, await target.Model.DigestAsync(backup.HorizonMs, Ended));
        await target.WriteAsync("m i=2i 0");
        Assert.NotEqual(digest, await target.Model.DigestAsync(backup.HorizonMs, Ended));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_restore_until_a_time_answers_as_the_source_did_then(bool fromCluster)
    {
        await using var source = await (fromCluster ? PointHosts.ThreeAsync(ByTime) : PointHosts.AloneAsync());
        await using var target = await (fromCluster ? PointHosts.AloneAsync() : PointHosts.ThreeAsync(ByTime));
        using var backup = new ModelHarness();
        const string All = "db=db&consistency=all";
        await source.RunAsync($"CREATE DATABASE db; CREATE CONTINUOUS QUERY q {Weekly}");
        await source.WriteAsync("m,t=a v=1,w=1 1\nm,t=b v=2,w=2 1500\nn v=3 2500", All);
        await backup.ArchiveAsync(source.Model);
        await source.WriteAsync("m,t=a v=4 1\nm,t=c v=5,w=5 3", All);
        await source.Model.ExportAsync(backup, Ended);
        var states = new List<(long UntilMs, string Answer)>();
        foreach (var step in (Func<Task>[])[
            () => Task.CompletedTask,
            () => source.WriteAsync("m,t=a w=9 1\nm,t=a w=0 1\nm,t=b v=\"refused\" 7\nm,t=b v=6 2000", All, status: 400),
            () => source.RunAsync("DELETE FROM m WHERE t = 'b' AND time < 1800"),
            () => source.WriteAsync("m,t=b v=7 1500", All),
            () => source.RunAsync("DROP MEASUREMENT n; CREATE RETENTION POLICY week ON db DURATION 7d REPLICATION 1"),
            () => source.WriteAsync("n v=\"another type\" 9", All),
            () => source.RunAsync($"DROP CONTINUOUS QUERY q ON db; CREATE CONTINUOUS QUERY r {Weekly}"),
            () => source.RunAsync("DROP DATABASE db"),
            () => source.RunAsync("CREATE DATABASE db WITH NAME fresh")])
        {
            await step();
            states.Add((await PointHosts.MarkAsync(), await source.AskAsync(Everything)));
        }

        await backup.ArchiveAsync(source.Model);

        Assert.Empty(backup.Gaps);
        Assert.Distinct(states.Select(state => state.Answer));
        foreach (var (untilMs, answer) in states)
        {
            await target.RestoreAsync(backup, untilMs);
            Assert.Equal(answer, await target.AskAsync(Everything));
            await target.RunAsync("DROP DATABASE db");
        }
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_deletion_keeps_to_its_policy_in_the_archive_and_in_a_later_backup(bool fromCluster)
    {
        await using var source = await (fromCluster ? PointHosts.ThreeAsync(ByTime) : PointHosts.AloneAsync());
        await using var target = await PointHosts.AloneAsync();
        using ModelHarness archived = new(), later = new();
        const string Points = "m v=1 1\nm v=2 2\nn v=3 3", Query = "SELECT * FROM m, n; SELECT * FROM p.m, p.n";
        await source.RunAsync("CREATE DATABASE db; CREATE RETENTION POLICY p ON db DURATION INF REPLICATION 1");
        await source.WriteAsync(Points, "db=db&consistency=all");
        await source.WriteAsync(Points, "db=db&rp=p&consistency=all");
        await archived.ArchiveAsync(source.Model);
        await source.Model.ExportAsync(archived, Ended);

        await source.RunAsync("DELETE FROM p.m WHERE time < 2; DELETE FROM p.n");
        var untilMs = await PointHosts.MarkAsync();
        await archived.ArchiveAsync(source.Model);
        await source.Model.ExportAsync(later, Ended);

        Assert.Equal(4, await target.RestoreAsync(archived, untilMs));
        Assert.Equal(await source.AskAsync(Query), await target.AskAsync(Query));
        await target.RunAsync("DROP DATABASE db");
        Assert.Equal(4, await target.RestoreAsync(later));
        Assert.Equal(await source.AskAsync(Query), await target.AskAsync(Query));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_backup_reads_only_the_parts_that_have_changed_or_lost_a_chunk(bool fromCluster)
    {
        await using var source = await (fromCluster ? PointHosts.ThreeAsync("\"BySeries\"") : PointHosts.AloneAsync());
        using var folder = new ModelHarness();
        var repository = new BackupRepository(new DirectoryStore(folder.Scratch, TimeProvider.System), TimeProvider.System);
        await source.RunAsync("CREATE DATABASE db");

        // These compress badly, so that their part is too large to be kept in the manifest.
        await source.WriteAsync(string.Join('\n', Enumerable.Range(0, 1000).Select(i => $"m v={Math.Sqrt(i)} {i}")));
        IReadOnlyList<ManifestPart> previous = [];

        Assert.Equal((1, 1000), await BackUpAsync());
        Assert.Equal((0, 1000), await BackUpAsync());
        await source.WriteAsync("m v=1 4000000000000000000");
        Assert.Equal((1, 1001), await BackUpAsync());
        await source.WriteAsync("m v=-5 5");
        Assert.Equal((1, 1001), await BackUpAsync());
        await source.RunAsync("DELETE FROM m WHERE time < 10");
        Assert.Equal((1, 991), await BackUpAsync());
        Directory.Delete(Path.Combine(folder.Scratch, "chunks"), recursive: true);
        Assert.Equal((1, 991), await BackUpAsync());

        async Task<(int Pages, long Points)> BackUpAsync()
        {
            var pages = 0;
            var link = new WatchedLink(source.Link, (_, _) => Task.FromResult(Interlocked.Increment(ref pages)));
            var sizes = new Manifest(1, "", "", "", 0, 0, 1, [new("", previous)]).ChunkSizes();
            await using var uploads =
                new ChunkUploads(repository, await ObjectListing.OfChunksAsync(repository, Ended), sizes, Ended);
            var writer = new SnapshotWriter(uploads, new(0, TimeProvider.System), new(RunPhase.Export, "", null), previous);
            await new PointBackup(link, TimeProvider.System).ExportAsync(writer, Ended);
            await uploads.FinishAsync();
            previous = writer.Parts;
            return (pages, previous.Sum(part => part.Items));
        }
    }

    [Fact]
    public async Task An_export_has_what_its_owner_missed_goes_on_when_that_stops_and_refuses_to_read_a_minority()
    {
        await using var source = await PointHosts.ThreeAsync("\"ByMeasurement\"");
        using ModelHarness backup = new(), again = new(), refused = new();
        await source.RunAsync("CREATE DATABASE db");
        await source.WriteAsync(string.Join('\n', Enumerable.Range(0, 3000).Select(i => $"big s=\"{i,1000}\" {i}")));

        // Node 1 misses writes and a deletion, and no hint will bring them.
        await source.StopAsync(1);
        await source.WriteAsync(string.Join('\n', Enumerable.Range(0, 30).Select(i => $"m{i} v={i} 1")));
        await source.RunAsync("DROP MEASUREMENT m7");
        await source.StopAsync(2);
        source.LoseHints(2);
        await Task.WhenAll(source.StartAsync(1), source.StartAsync(2));
        await source.Model.ExportAsync(backup, Ended);
        Assert.Equal(3029, backup.Parts.Sum(part => part.Items));

        var stopped = -1;
        var link = new WatchedLink(source.Link, async (node, request) =>
        {
            if (request.After is not null && stopped < 0)
            {
                await source.StopAsync(stopped = source.NodeAt(node.Endpoints.ApiPort));
            }
        });
        await new PointBackup(link, TimeProvider.System).ExportAsync(again, Ended);
        Assert.InRange(stopped, 0, 2);
        Assert.Equal(backup.Records, again.Records);

        await source.StopAsync((stopped + 1) % 3);
        var impatient = new WatchedLink(source.Link, (_, _) => Task.CompletedTask, retries: false);
        var failure = await Assert.ThrowsAsync<BackupFailure>(
            () => new PointBackup(impatient, TimeProvider.System).ExportAsync(refused, Ended));
        Assert.Contains("needs 2 of its 3 owners", failure.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_archive_goes_on_without_one_of_three_owners_and_reports_a_gap_when_two_lose_their_backlog()
    {
        await using var source = await PointHosts.ThreeAsync("\"BySeries\"");
        using var archive = new ModelHarness();
        await archive.ArchiveAsync(source.Model);
        await source.RunAsync("CREATE DATABASE db");
        await source.WriteAsync("m v=1 1", "db=db&consistency=all");
        await archive.ArchiveAsync(source.Model);
        Assert.Single(archive.Changes, record => ChangeRecord.TryRead(record)!.Points is not null);

        await source.WriteAsync("m v=2 2", "db=db&consistency=all");
        await source.StopAsync(0);
        await source.WriteAsync("m v=3 3");
        await CatchesUpAsync(archive, source);
        await source.StartAsync(0);
        await CatchesUpAsync(archive, source);
        await CatchesUpAsync(archive, source);
        Assert.Empty(archive.Gaps);

        await source.WriteAsync("m v=4 4", "db=db&consistency=all");
        var lostMs = await PointHosts.MarkAsync();
        await Task.WhenAll(source.StopAsync(0), source.StopAsync(1));
        await archive.ArchiveAsync(source.Model);
        Assert.True(archive.ThroughMs < lostMs, "one owner alone may lack an acknowledged write");
        await Task.WhenAll(source.StartAsync(0), source.StartAsync(1));
        await CatchesUpAsync(archive, source);
        Assert.InRange(lostMs, archive.Gaps[0].FromMs, archive.Gaps[^1].ToMs);
    }

    [Fact]
    public async Task A_restart_of_a_standalone_node_is_a_gap_only_if_a_write_was_not_read()
    {
        await using var source = await PointHosts.AloneAsync();
        using var archive = new ModelHarness();
        await archive.ArchiveAsync(source.Model);
        await source.RunAsync("CREATE DATABASE db");
        await archive.ArchiveAsync(source.Model);
        await source.StopAsync(0);
        await source.StartAsync(0);
        await CatchesUpAsync(archive, source);
        Assert.Empty(archive.Gaps);

        await source.WriteAsync("m v=1 1");
        await source.StopAsync(0);
        await source.StartAsync(0);
        await CatchesUpAsync(archive, source);
        Assert.Single(archive.Gaps);
    }

    [Fact]
    public async Task Malformed_calls_are_refused_and_a_node_without_time_series_says_so()
    {
        await using var on = await PointHosts.AloneAsync();
        await using var off = await PointHosts.AloneAsync(isOn: false);
        var node = (await on.Link.TopologyAsync(Ended)).Nodes[0];
        string[] paths =
        [
            "backup/points/map", "backup/points/schema", "backup/points/catch-up",
            "backup/points/changes", "restore/points/database", "restore/points/fields", "restore/points/write",
            "restore/points/queries", "backup/points/sums", "backup/points/export-groups", "restore/points/groups",
        ];
        foreach (var path in paths)
        {
            foreach (var body in (byte[][])[[], [2], [1, 2, 65], [1, 1, 100, 1, 112, 0, 0], [1, .. Enumerable.Repeat((byte)255, 40)]])
            {
                var refusal = await Assert.ThrowsAsync<BackupFailure>(
                    () => on.Link.CallAsync(node, "/v1/" + path, body, Ended));
                Assert.True(refusal.Status == 400, refusal.Message);
            }
        }

        Assert.False(await on.Model.HasDataAsync(Ended));
        Assert.False(await off.Model.IsOnAsync(Ended));
    }

    private static async Task CatchesUpAsync(ModelHarness archive, PointHosts source)
    {
        var nowMs = await PointHosts.MarkAsync();
        await Eventually.See("archiving", $"a time after {nowMs}", () => source.Link.RetryAsync(async _ =>
        {
            await archive.ArchiveAsync(source.Model);
            return archive.ThroughMs;
        }, Ended), throughMs => throughMs > nowMs, PointHosts.Within);
    }

    /// <summary>Shows a test each request for a page before it is sent.</summary>
    private sealed class WatchedLink(IClusterLink link, Func<NodeRecord, ExportRequest, Task> before, bool retries = true)
        : IClusterLink
    {
        public Task<Topology> TopologyAsync(CancellationToken cancellation) => link.TopologyAsync(cancellation);

        public async Task<T> RetryAsync<T>(Func<Topology, Task<T>> step, CancellationToken cancellation) =>
            await (retries ? link.RetryAsync(step, cancellation) : step(await link.TopologyAsync(cancellation)));

        public async Task<byte[]> CallAsync(
            NodeRecord node, string path, ReadOnlyMemory<byte> body, CancellationToken cancellation)
        {
            if (path.EndsWith("/export-groups", StringComparison.Ordinal) && BackupMessage.TryRead(body.Span, ExportRequest.Read, out var request))
            {
                await before(node, request);
            }

            return await link.CallAsync(node, path, body, cancellation);
        }
    }
}
