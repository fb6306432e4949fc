using System.Text.Json;
using Trefoil.Backup.Repository;
using Trefoil.Cluster.Backup;
using Trefoil.Cluster.Compatibility;
using Trefoil.Cluster.Harness;
using Xunit;

namespace Trefoil.Cluster.Standby;

/// <summary>Both sites use one repository, from machines whose clocks are wrong and from the last release.</summary>
[Interop]
public sealed class SharedRepositoryTests : IDisposable
{
    private readonly SharedRepository _shared = new();

    private TestRepository Repository => _shared.Plain;

    private string[] From => _shared.From;

    private string[] To => _shared.To;

    public void Dispose() => _shared.Dispose();

    [Fact]
    public async Task After_a_promotion_the_newest_data_and_a_time_before_a_mistake_are_restored()
    {
        var (east, west) = await Region.StartPairAsync(2, 2);
        await using var first = east;
        await using var second = west;
        var data = await FixedData.WriteAsync(east.Site, bulkKeys: 10);
        using var eastArchiver = _shared.Start("+1d", ["backup", "archive", .. To, .. east.Site.Options]);
        using var follower = _shared.Start("-1d", ["standby", "follow", .. From, .. west.Site.Options]);
        await follower.SaysAsync("Following");
        using var westArchiver = _shared.Start("-1h", ["backup", "archive", .. To, .. west.Site.Options]);
        await westArchiver.SaysAsync("is complete");
        await RunAsync("+1d", ["backup", "create", .. To, .. east.Site.Options]);
        await eastArchiver.KillAsync();

        await RunAsync("+1d", ["standby", "promote", "--yes", .. From, .. west.Site.Options]);
        Assert.Equal("OK", (await west.Site.Keys.SendAsync("SET", "a", "wanted")).Text);
        await ArchivedAsync(WriteHistory.NowMs);
        var beforeMs = WriteHistory.NowMs;
        await Eventually.True("a later time", () => WriteHistory.NowMs > beforeMs + 1, Site.Deadline);
        Assert.Equal("OK", (await west.Site.Keys.SendAsync("SET", "a", "mistake")).Text);
        await RunAsync("-20s", ["backup", "create", .. To, .. west.Site.Options]);
        await RunAsync("+3d", ["backup", "prune", "--keep", "2", .. From]);
        await RunAsync("+1d", ["backup", "check", .. From, .. west.Site.Options]);
        (await westArchiver.TerminateAsync()).Ok();

        await Task.WhenAll(RestoresAsync("mistake", "latest"), RestoresAsync("wanted", UnixTime.Text(beforeMs)));
        var manifests = Directory.GetFiles(Path.Combine(Repository.Location, "backups")).Select(File.ReadAllText).ToList();
        Assert.Equal(2, manifests.Count);
        Assert.All(manifests, text => Assert.Matches("""{"database":"","first":"[^"]*","last":"[a-z]""", text));
        Assert.All(manifests, text => Assert.Contains("""{"database":"d","first":"r""", text, StringComparison.Ordinal));

        async Task RestoresAsync(string value, string until)
        {
            await using var target = await Site.StartAsync(1);
            await RunAsync("+1d", ["backup", "restore", "--until", until, .. From, .. target.Options]);
            Assert.Equal(value, (await target.Keys.SendAsync("GET", "a")).Text);
            await data.CompareAsync(target);
        }
    }

    [Fact]
    public async Task The_last_release_follows_and_restores_an_archive_that_this_one_continues()
    {
        var old = Release.LastBuilt().Program;
        await using var source = await Site.StartLoneAsync(old, "--timeseries", "false");
        await using var standby = await Site.StartLoneAsync(old, "--timeseries", "false");
        using var before = new BackgroundVerb([old, "backup", "archive", .. To, .. source.Options]);
        using var follower = new BackgroundVerb([old, "standby", "follow", .. From, .. standby.Options]);
        await follower.SaysAsync("Following");
        (await before.TerminateAsync()).Ok();

        using var archiver = Repository.Start("archive", source);
        await source.ChangeAsync("SET", "a", "new");
        await Repository.JsonAsync("create", source);

        await Eventually.Equals(
            "the key", "new", async () => (await standby.Keys.SendAsync("GET", "a")).Text ?? "", Site.Deadline);
        await Repository.JsonAsync("check", null);
        Assert.Empty((await Repository.JsonAsync("list", null)).GetProperty("gaps").EnumerateArray());
        Assert.Contains("the digests match", (await Tool.RunLongAsync(old, ["backup", "drill", .. From])).Ok().Output);
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [Trait(Soak.Trait, Soak.Only)]
    public async Task Random_verbs_and_faults_never_give_a_wrong_restore(int seed)
    {
        await using var model = new SiteModel(_shared, (ulong)((2 * Soak.Seed) + seed));

        await model.RunAsync(steps: 60);

        Assert.InRange(model.Restores, 3, int.MaxValue);
    }

    private Task<ToolResult> ArchivedAsync(long afterMs) => Eventually.See(
        "the archive", "a later time", () => Repository.RunAsync("check", null, "-o", "json"),
        check => check.ExitCode == 0 && Disaster.TimeOf(JsonElement.Parse(check.Output), "archived_through") > afterMs,
        Site.Deadline);

    private async Task RunAsync(string offset, string[] arguments) => (await _shared.RunAsync(offset, arguments)).Ok();
}
