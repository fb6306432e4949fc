using Trefoil.Backup.Repository;
using Trefoil.Cluster.Harness;
using Trefoil.Cluster.Managed;
using Xunit;
using static Trefoil.Cluster.Backup.WriteHistory;

namespace Trefoil.Cluster.Backup;

/// <summary>The nodes hold their WALs while the repository or the archiver is away.</summary>
public sealed class ArchiveOutageTests
{
    /// <summary>More than the backlog, and than a segment of the WAL and what comes before the next snapshot.</summary>
    private const int BallastMiB = 80;

    private static readonly string[] FrequentSnapshots = ["--auto-aof-rewrite-min-size", "8mb"];

    [Fact]
    public Task An_outage_with_a_killed_archiver_and_a_rolling_restart_leaves_no_gap() =>
        SurviveAsync(TimeSpan.Zero, killsArchiver: true);

    [Fact]
    [Trait(Soak.Trait, Soak.Only)]
    public Task Key_members_hold_their_own_wals() =>
        SurviveAsync(TimeSpan.Zero, killsArchiver: true, "--shards", "auto");

    [Fact]
    [Trait(Soak.Trait, Soak.Only)]
    public Task Ten_minutes_without_the_repository_and_a_rolling_restart_leave_no_gap() =>
        SurviveAsync(TimeSpan.FromMinutes(10), killsArchiver: false);

    [Fact]
    public async Task Beyond_the_budget_the_wal_goes_and_the_archive_reports_a_gap()
    {
        using var repository = new TestRepository();
        await using var site = await Site.StartAsync(1, null, [.. FrequentSnapshots, "--archive-wal-size", "1mb"]);
        var node = site.Running.Single();
        await site.QueryAsync("CREATE DATABASE d");
        using (var first = await StartArchiverAsync(repository, site))
        {
            (await first.TerminateAsync()).Ok();
        }

        await site.InsistAsync("/write?db=d", "m v=1");
        await WriteBallastAsync(site);
        await node.LogsAsync("raise archive_wal_size");
        await RestartAsync(site, node);
        await Eventually.True("the budget holds", () => HeldBytes(node, "") <= 1 << 20, Site.Deadline);

        using var second = repository.Start("archive", site);
        await second.SaysAsync("is complete");
        var gap = Assert.Single((await repository.JsonAsync("list", null)).GetProperty("gaps").EnumerateArray());
        Assert.Equal("keys", gap.GetProperty("model").GetString());
    }

    private static async Task SurviveAsync(TimeSpan outage, bool killsArchiver, params string[] flags)
    {
        using var repository = new TestRepository();
        await using var history = new WriteHistory();
        await using (var site = await Site.StartAsync(3, null, [.. FrequentSnapshots, .. flags]))
        {
            await site.QueryAsync("CREATE DATABASE d");
            using var first = await StartArchiverAsync(repository, site);
            history.Start(site, spansSlots: flags.Length == 0);
            var (away, endMs) = (repository.Location + "-away", NowMs + (long)outage.TotalMilliseconds);
            Directory.Move(repository.Location, away);
            await first.SaysAsync("Waiting for the repository");
            await WriteBallastAsync(site);
            await Eventually.True(
                "snapshots trim the WALs", () => site.Running.All(node => HeldBytes(node, "kv") > 0), Site.Deadline);
            await (killsArchiver ? first.KillAsync() : Task.CompletedTask);
            foreach (var node in site.Running.ToList())
            {
                await RestartAsync(site, node);
                await history.GrowAsync();
            }

            await Eventually.True("the outage ends", () => NowMs >= endMs, outage + Site.Deadline);
            await history.StopAsync();
            Directory.Move(away, repository.Location);
            using var second = killsArchiver ? repository.Start("archive", site) : null;
            await AwaitArchivedAsync(repository);
            await Eventually.True(
                "the WALs go", () => site.Running.All(node => HeldBytes(node, "") == 0), Site.Deadline);
            (await (second ?? first).TerminateAsync()).Ok();
        }

        var list = await repository.JsonAsync("list", null);
        Assert.Empty(list.GetProperty("gaps").EnumerateArray());
        Assert.Single(list.GetProperty("backups").EnumerateArray());
        await using var target = await Site.StartAsync(1);
        await repository.JsonAsync("restore", target);
        await history.CompareAsync(target, NowMs, NowMs);
        Assert.Equal(BallastMiB, (await target.Keys.SendAsync("LLEN", "{ballast}:count")).Integer);
    }

    /// <summary>Returns once there is a base backup, and the archive has passed the beginning of every hold.</summary>
    private static async Task<BackgroundVerb> StartArchiverAsync(TestRepository repository, Site site)
    {
        var archiver = repository.Start("archive", site);
        try
        {
            await archiver.SaysAsync("is complete");
            await Eventually.True(
                "the holds begin",
                () => site.Running.All(node => File.Exists(Path.Combine(node.Data, "wal", "ts", "archives"))),
                Site.Deadline);
            await site.Keys.SendAsync("SET", "begun", "yes"); // An idle archive advances only every few seconds.
            await AwaitArchivedAsync(repository);
            return archiver;
        }
        catch
        {
            archiver.Dispose();
            throw;
        }
    }

    private static Task<ArchiveHealth> AwaitArchivedAsync(TestRepository repository)
    {
        var (nowMs, archive) = (NowMs, new BackupRepository(repository.Store, TimeProvider.System));
        return Eventually.See(
            "the archive", "catches up",
            () => RepositoryCheck.RunAsync(archive, null, TimeSpan.FromHours(1), null, default),
            health => health.ThroughMs > nowMs, Site.Deadline);
    }

    private static async Task WriteBallastAsync(Site site)
    {
        var value = new string('b', 1 << 20);
        for (var i = 0; i < BallastMiB; i++)
        {
            Assert.Equal("OK", (await site.Keys.SendAsync("SET", "{ballast}", value)).Text);
            Assert.Equal(i + 1, (await site.Keys.SendAsync("RPUSH", "{ballast}:count", "x")).Integer);
        }
    }

    private static async Task RestartAsync(Site site, SeededNode node)
    {
        await node.StopAsync();
        await SeededNodes.StartAsync(node);
        await site.SettleAsync();
    }

    /// <summary>In all WAL directories whose names end so. A file that goes meanwhile counts as empty.</summary>
    private static long HeldBytes(SeededNode node, string model) => Directory
        .EnumerateFiles(node.Data, "*.held", SearchOption.AllDirectories).Select(path => new FileInfo(path))
        .Where(file => file.Exists && file.DirectoryName!.EndsWith(model, StringComparison.Ordinal))
        .Sum(file => file.Length);
}
