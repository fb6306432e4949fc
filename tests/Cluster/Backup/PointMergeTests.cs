using Trefoil.Backup;
using Trefoil.Backup.Models;
using Trefoil.Backup.Points;
using Trefoil.Cluster.Harness;
using Xunit;

namespace Trefoil.Cluster.Backup;

/// <summary>Points return into nodes in this process, which serve meanwhile.</summary>
public sealed class PointMergeTests
{
    private const string ByTime = "{ ByTime = { duration_nanos = 250 } }";
    private const string Points = "SELECT * FROM m; SELECT * FROM n";
    private const string Everything =
        $"SHOW RETENTION POLICIES ON db; SHOW CONTINUOUS QUERIES; {Points}; SELECT * FROM year.m";

    private static CancellationToken Ended => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Each_drop_is_logged_and_undone_and_a_later_restore_has_the_result(bool isStatic)
    {
        await using var hosts = await (isStatic ? PointHosts.ThreeAsync(ByTime) : PointHosts.AloneAsync());
        using var backup = new ModelHarness();
        await hosts.RunAsync(
            "CREATE DATABASE db; CREATE RETENTION POLICY year ON db DURATION 52w REPLICATION 1; "
            + "CREATE CONTINUOUS QUERY q ON db BEGIN SELECT count(v) INTO o FROM none GROUP BY time(1w) END");
        await hosts.WriteAsync(Lines("m", 0, 600) + "\nn s=\"text\",b=true 5");
        await hosts.WriteAsync($"m v=1i {(ModelHarness.NowMs - 86_400_000) * 1_000_000}", "db=db&rp=year");
        await BackUpAsync(hosts, backup);
        await hosts.WriteAsync(Lines("m", 600, 20) + "\nm,t=0 v=-1i 0");
        var before = await hosts.AskAsync(Everything);
        (string Statement, string Logged)[] mistakes =
        [
            ("DELETE FROM m WHERE t = '1' AND time >= 100 AND time < 300",
                "DELETE ON db FROM m WHERE t = '1', "
                + "from 1970-01-01T00:00:00.0000001Z, through 1970-01-01T00:00:00.000000299Z"),
            ("DROP SERIES FROM m, n", "DELETE ON db FROM m, n"),
            ("DROP MEASUREMENT m", "DROP MEASUREMENT m ON db"),
            ("DROP RETENTION POLICY autogen ON db", "DROP RETENTION POLICY autogen ON db"),
            ("DROP CONTINUOUS QUERY q ON db", "DROP CONTINUOUS QUERY q ON db"),
            ("DROP DATABASE db", "DROP DATABASE db"),
        ];
        foreach (var (statement, logged) in mistakes)
        {
            var act = await MakeAsync(hosts, backup, statement);
            var after = await hosts.AskAsync(Everything);
            await MergeAsync(hosts, backup, act, isDryRun: true);
            Assert.Equal((logged, after), (act.Text, await hosts.AskAsync(Everything)));

            Assert.Empty((await MergeAsync(hosts, backup, act)).Problems);

            Assert.NotEqual(before, after);
            Assert.Equal(Sorted(before), Sorted(await hosts.AskAsync(Everything)));
        }

        await using var target = await PointHosts.AloneAsync();
        await ArchiveAsync(hosts, backup);
        backup.EndsBeforeActs = false;
        await target.RestoreAsync(backup, backup.ThroughMs);
        Assert.Equal(await hosts.AskAsync(Points), await target.AskAsync(Points));
    }

    [Fact]
    public async Task What_clients_wrote_wins_and_what_cannot_return_is_reported()
    {
        await using var hosts = await PointHosts.AloneAsync();
        using var backup = new ModelHarness();
        var oldNs = (ModelHarness.NowMs - 86_400_000) * 1_000_000;
        await hosts.RunAsync("CREATE DATABASE db");
        await hosts.WriteAsync($"m v=5,w=5 1\nm v=5 2\nm v=5 3\nn v=5,w=5 1\nother v=5 1\nold v=5 {oldNs}");
        await BackUpAsync(hosts, backup);
        await hosts.RunAsync("DELETE FROM m WHERE time < 3");
        await hosts.WriteAsync("m v=1 1");
        await hosts.WriteAsync("m v=1 3");
        var deletion = await LastActAsync(hosts, backup);
        await hosts.RunAsync("DROP MEASUREMENT other");
        await MergeAsync(hosts, backup, deletion);

        Assert.Contains("[[1,1,5],[2,5,null],[3,1,null]]", await hosts.AskAsync("SELECT v, w FROM m"));
        Assert.DoesNotContain("other", await hosts.AskAsync("SHOW MEASUREMENTS"));

        var drop = await MakeAsync(hosts, backup, "DROP MEASUREMENT n");
        await hosts.WriteAsync("n v=\"text\" 2");
        var mistyped = await MergeAsync(hosts, backup, drop);
        var beside = await MergeAsync(
            hosts, backup, drop with { Undo = [new PointSelection("db", "n") { Into = "copy" }] });

        Assert.Contains("The field v of n now has another type", Assert.Single(mistyped.Problems));
        Assert.Contains("[[1,null,5],[2,\"text\",null]]", await hosts.AskAsync("SELECT v, w FROM n"));
        Assert.Equal(["database copy", "retention policy autogen"], beside.Created);
        Assert.Contains("[[1,5,5]]", await hosts.AskAsync("SELECT v, w FROM copy..n"));

        var shortened = await MakeAsync(
            hosts, backup, "ALTER RETENTION POLICY autogen ON db DURATION 1h SHARD DURATION 1h");
        var expired = await MergeAsync(hosts, backup, shortened);
        await hosts.RunAsync(shortened.FirstStatement!);

        Assert.Equal(1, expired.Measurements[("autogen", "old")].Expired);
        Assert.Contains(shortened.FirstStatement!, Assert.Single(expired.Problems));
        Assert.Empty((await MergeAsync(hosts, backup, shortened)).Problems);
        Assert.Contains($"[[{oldNs},5]]", await hosts.AskAsync("SELECT v FROM old"));

        foreach (var misspelt in (PointSelection[])[new("bd"), new("db", "mm")])
        {
            var failure = await Assert.ThrowsAsync<BackupFailure>(
                () => MergeAsync(hosts, backup, drop with { Undo = [misspelt] }));
            Assert.Contains("Check its name", failure.Message);
        }
    }

    private static string Lines(string measurement, int first, int count) =>
        string.Join('\n', Enumerable.Range(first, count).Select(i => $"{measurement},t={i % 3} v={i}i {i}"));

    /// <summary>A retention policy that returns is listed last.</summary>
    private static string[] Sorted(string answer) => [.. answer.Split('[', ']').Order(StringComparer.Ordinal)];

    private static async Task BackUpAsync(PointHosts hosts, ModelHarness backup)
    {
        await backup.ArchiveAsync(hosts.Model);
        await hosts.Model.ExportAsync(backup, Ended);
    }

    private static async Task ArchiveAsync(PointHosts hosts, ModelHarness backup)
    {
        var nowMs = await PointHosts.MarkAsync();
        await Eventually.See("the archive", "the present", ReadAsync, atMs => atMs > nowMs, PointHosts.Within);

        async Task<long> ReadAsync()
        {
            await backup.ArchiveAsync(hosts.Model);
            return backup.ThroughMs;
        }
    }

    private static async Task<DestructiveAct> MakeAsync(PointHosts hosts, ModelHarness backup, string mistake)
    {
        await PointHosts.MarkAsync();
        await hosts.RunAsync(mistake);
        return await LastActAsync(hosts, backup);
    }

    private static async Task<DestructiveAct> LastActAsync(PointHosts hosts, ModelHarness backup)
    {
        await ArchiveAsync(hosts, backup);
        var acts = new PointActs();
        await acts.BeginAsync(backup, Ended);
        backup.Changes.ForEach(change => acts.Read(change));
        return acts.Acts.Last();
    }

    private static Task<PointMergeReport> MergeAsync(
        PointHosts hosts, ModelHarness backup, DestructiveAct act, bool isDryRun = false)
    {
        (backup.UntilMs, backup.EndsBeforeActs) = (act.AtMs, true);
        var merge = new LivePointMerge(hosts.Link, TimeProvider.System, (PointSelection)act.Undo[0], isDryRun)
        {
            ReadLaterChanges = backup.ReadChangesAsync,
        };
        return merge.RunAsync(backup, act.AtMs, Ended);
    }
}
