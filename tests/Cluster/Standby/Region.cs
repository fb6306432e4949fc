using Trefoil.Backup;
using Trefoil.Backup.Repository;
using Trefoil.Backup.Runs;
using Trefoil.Backup.Settings;
using Trefoil.Cluster.Backup;
using Trefoil.Cluster.Harness;
using Trefoil.Sharding;
using Xunit;

namespace Trefoil.Cluster.Standby;

/// <summary>One site of a pair: its cluster, the repository of its archive, its archiver and its follower.</summary>
internal sealed class Region(Site site) : IAsyncDisposable
{
    private readonly TestRepository _repository = new();

    public Site Site => site;

    public string Location => _repository.Location;

    /// <summary>For every verb, such as a key or a login.</summary>
    public string[] Options { get; set; } = [];

    public BackgroundVerb? Archiver { get; private set; }

    public BackgroundVerb? Follower { get; private set; }

    public static async Task<(Region East, Region West)> StartPairAsync(int east = 3, int west = 3, params string[] flags)
    {
        Task<Site>[] starts = [Site.StartAsync(east, null, flags), Site.StartAsync(west, null, flags)];
        try
        {
            var sites = await Task.WhenAll(starts);
            return (new(sites[0]), new(sites[1]));
        }
        catch
        {
            await Task.WhenAll(starts.Where(start => start.IsCompletedSuccessfully).Select(
                start => start.Result.DisposeAsync().AsTask()));
            throw;
        }
    }

    public string PathOf(string name) => Path.Combine(_repository.Folder, name);

    public BackupRepository Open() => new(_repository.Store, TimeProvider.System);

    public ClusterLink Link() => site.Link();

    /// <summary>Starts the archiver, and first kills the one that runs.</summary>
    public BackgroundVerb Archive()
    {
        Archiver?.Dispose();
        return Archiver = _repository.Start("archive", site, Options);
    }

    /// <summary>Starts the follower, and first kills the one that runs.</summary>
    public BackgroundVerb Follow(Region source)
    {
        Follower?.Dispose();
        return Follower = new(Arguments("follow", ["--from", source.Location]));
    }

    public Task<ToolResult> BackupAsync(string verb, params string[] options) =>
        _repository.RunAsync(verb, verb is "create" ? site : null, [.. Options, .. options]);

    public Task<ToolResult> StandbyAsync(string verb, params string[] options) =>
        Tool.RunLongAsync("env", Arguments(verb, options));

    public Task<ToolResult> TakeOverAsync(Region source) => StandbyAsync(
        "switchover", "--from", source.Location, "--to", Location, "--active", source.Site.Running.Last().Address);

    public async Task<ClusterRole> RoleAsync()
    {
        using var link = Link();
        return (await new RoleClient(link, TimeProvider.System).ViewAsync(TestContext.Current.CancellationToken)).Role;
    }

    /// <summary>Waits until the standby has all that was acknowledged before now.</summary>
    public Task<ClusterRole> CaughtUpAsync()
    {
        var nowMs = WriteHistory.NowMs;
        return Eventually.See(
            "the standby", "current", RoleAsync, role => role.Kind == RoleKind.Standby && role.Applied.AllMs > nowMs, Site.Deadline);
    }

    /// <summary>Of all models, without what expires before the horizon.</summary>
    public async Task<string> DigestsAsync(long horizonMs)
    {
        using var link = Link();
        List<string> digests = [];
        await link.TopologyAsync(TestContext.Current.CancellationToken);
        foreach (var model in BackupCluster.Of(link, link.Clock).Models.SkipLast(1))
        {
            var digest = await model.DigestAsync(horizonMs, TestContext.Current.CancellationToken);
            digests.Add($"{model.Name} {digest.Items} {digest.Hash:x32}");
        }

        return string.Join('\n', digests);
    }

    public async Task AssertEqualsAsync(Region other)
    {
        var horizonMs = WriteHistory.NowMs + 600_000;
        var digests = await Task.WhenAll(other.DigestsAsync(horizonMs), DigestsAsync(horizonMs));
        Assert.Equal(digests[0], digests[1]);
    }

    public async ValueTask DisposeAsync()
    {
        Archiver?.Dispose();
        Follower?.Dispose();
        await site.DisposeAsync();
        _repository.Dispose();
    }

    private string[] Arguments(string verb, string[] options) =>
    [
        $"TMPDIR={_repository.Folder}", .. site.Environment, Tool.Trefoil, "standby", verb, .. site.Options,
        .. Options, .. options,
    ];
}
