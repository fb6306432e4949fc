using System.Text.Json;
using Trefoil.Backup.Repository;
using Trefoil.Cluster.Backup;
using Trefoil.Cluster.Compatibility;
using Trefoil.Cluster.Harness;
using Trefoil.Cluster.Machines;
using Xunit;

namespace Trefoil.Cluster.Standby;

/// <summary>Both sites use one repository, from machines whose clocks are wrong and from the last release.</summary>
[Interop]
public sealed class SharedRepositoryTests : IDisposable
{
    private readonly TestRepository _repository = new();
    private readonly WallClocks _clocks = new();
    private int _machines;

    private string[] From => ["--from", _repository.Location];

    private string[] To => ["--to", _repository.Location];

    public void Dispose()
    {
        _repository.Dispose();
        _clocks.Dispose();
    }

    [Fact]
    public async Task After_a_promotion_the_newest_data_and_a_time_before_a_mistake_are_restored()
    {
        var (east, west) = await Region.StartPairAsync(2, 2);
        await using var first = east;
        await using var second = west;
        var data = await FixedData.WriteAsync(east.Site, bulkKeys: 10);
        using var eastArchiver = new BackgroundVerb(Verb("+1d", ["backup", "archive", .. To, .. east.Site.Options]));
        using var follower = new BackgroundVerb(Verb("-1d", ["standby", "follow", .. From, .. west.Site.Options]));
        await follower.SaysAsync("Following");
        using var westArchiver = new BackgroundVerb(Verb("-1h", ["backup", "archive", .. To, .. west.Site.Options]));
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
        var manifests = Directory.GetFiles(Path.Combine(_repository.Location, "backups")).Select(File.ReadAllText).ToList();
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

        using var archiver = _repository.Start("archive", source);
        await source.ChangeAsync("SET", "a", "new");
        await _repository.JsonAsync("create", source);

        await Eventually.Equals(
            "the key", "new", async () => (await standby.Keys.SendAsync("GET", "a")).Text ?? "", Site.Deadline);
        await _repository.JsonAsync("check", null);
        Assert.Empty((await _repository.JsonAsync("list", null)).GetProperty("gaps").EnumerateArray());
        Assert.Contains("the digests match", (await Tool.RunLongAsync(old, ["backup", "drill", .. From])).Ok().Output);
    }

    private Task<ToolResult> ArchivedAsync(long afterMs) => Eventually.See(
        "the archive", "a later time", () => _repository.RunAsync("check", null, "-o", "json"),
        check => check.ExitCode == 0 && Disaster.TimeOf(JsonElement.Parse(check.Output), "archived_through") > afterMs,
        Site.Deadline);

    private async Task RunAsync(string offset, string[] arguments) =>
        (await Tool.RunLongAsync("env", Verb(offset, arguments))).Ok();

    /// <summary>The arguments of <c>env</c> for a machine whose clock is off by so much.</summary>
    private string[] Verb(string offset, string[] arguments)
    {
        Dictionary<string, string> variables = new() { ["TMPDIR"] = _repository.Folder };
        lock (_clocks)
        {
            _clocks.Attach(++_machines, variables);
            _clocks.Set(_machines, offset);
        }

        return [.. variables.Select(pair => $"{pair.Key}={pair.Value}"), Tool.Trefoil, .. arguments];
    }
}
