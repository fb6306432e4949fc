using System.Globalization;
using System.Text.Json;
using System.Text.RegularExpressions;
using Trefoil.Backup.Repository;
using Trefoil.Cluster.Harness;
using Trefoil.Cluster.Managed;
using Trefoil.Primitives;
using Xunit;
using static Trefoil.Cluster.Backup.WriteHistory;

namespace Trefoil.Cluster.Backup;

/// <summary>The life of three nodes under backup and archiving, up to an operator's mistakes and the loss of all three.</summary>
internal sealed class Disaster(TestRepository repository) : IAsyncDisposable
{
    private BackgroundVerb? _archiver;
    private long _killedMs;

    public WriteHistory History { get; } = new();

    public FixedData Data { get; private set; } = null!;

    /// <summary>The archiver's own backup. A restore from it replays everything that happened later.</summary>
    public string BaseBackup { get; private set; } = "";

    /// <summary>The largest chunk of <see cref="BaseBackup"/>.</summary>
    public string BaseChunk { get; private set; } = "";

    /// <summary>What <c>create</c> printed for the backup during which the primary died.</summary>
    public JsonElement FailoverBackup { get; private set; }

    /// <summary>One second before the mistakes.</summary>
    public long UntilMs { get; private set; }

    /// <summary>As an operator might write it, in another zone.</summary>
    public string Until => DateTimeOffset.FromUnixTimeMilliseconds(UntilMs).ToOffset(TimeSpan.FromHours(2))
        .ToString("yyyy-MM-dd'T'HH:mm:ss.fffzzz", CultureInfo.InvariantCulture);

    public static long TimeOf(JsonElement json, string name) =>
        json.GetProperty(name).GetDateTimeOffset().ToUnixTimeMilliseconds();

    public async Task RunAsync(Site site, int bulkKeys, bool movesSlots)
    {
        Data = await FixedData.WriteAsync(site, bulkKeys, usesDatabases: !movesSlots);
        await StartArchiverAsync(site);
        await BackUpUnchangedDataAsync(site);
        History.Start(site, spansSlots: !movesSlots);
        await History.GrowAsync();
        await BackUpThroughFailoverAsync(site, bytesPerSecond: bulkKeys * 500);
        await (movesSlots ? site.AddPrimaryAsync() : Task.CompletedTask);
        await History.GrowAsync();
        await MakeMistakesAsync(site);
        await StopArchiverAsync();
        site.Destroy();
    }

    public async ValueTask DisposeAsync()
    {
        _archiver?.Dispose();
        await History.DisposeAsync();
    }

    private static Task<long> ReachAsync(long unixMs) =>
        Eventually.See("the clock", $"{unixMs}", () => Task.FromResult(NowMs), now => now >= unixMs, Site.Deadline);

    private async Task StartArchiverAsync(Site site)
    {
        _archiver = repository.Start("archive", site, "-o", "json");
        await _archiver.SaysAsync("is complete");
        await _archiver.SignalAsync("-HUP"); // It must go on archiving.
        BaseBackup = Regex.Match(_archiver.Errors, @"base backup (\S+) is complete").Groups[1].Value;
        BaseChunk = (await repository.Store.ListAsync("chunks/", default).ToListAsync()).MaxBy(chunk => chunk.Bytes).Name;
    }

    private async Task BackUpUnchangedDataAsync(Site site)
    {
        var second = await repository.JsonAsync("create", site);
        Assert.True(20 * second.GetProperty("uploaded_bytes").GetInt64() < second.GetProperty("bytes").GetInt64(), $"{second}");
    }

    /// <summary>The rate limit keeps the backup running for seconds. S3 is also away until the failover is over.</summary>
    private async Task BackUpThroughFailoverAsync(Site site, int bytesPerSecond)
    {
        using var create = repository.Start("create", site, "--rate-limit", $"{bytesPerSecond}", "-o", "json");
        await create.SaysAsync("backing up keys");
        repository.S3?.BeginOutage();
        (var killed, _killedMs) = await site.KillPrimaryAsync();
        await History.GrowAsync();
        repository.S3?.EndOutage();
        FailoverBackup = JsonElement.Parse((await create.EndAsync()).Ok().Output);
        await SeededNodes.StartAsync(killed);
    }

    private async Task MakeMistakesAsync(Site site)
    {
        // Until then the restarted node stamps claims ahead of the wall clock, and they count from when they are archived.
        await ReachAsync(_killedMs + HybridClock.BoundStepMs + HybridClock.MaxAheadMs);
        UntilMs = NowMs;
        await ReachAsync(UntilMs + 1000);
        await History.StopAsync();
        await Eventually.Equals("FLUSHALL", "", site.FlushAsync, Site.Deadline);
        await site.QueryAsync("DROP DATABASE d");
        await site.InsistAsync("/v1/admin/retract", $$"""{"id":"{{Data.Winner}}"}""");
    }

    private async Task StopArchiverAsync()
    {
        var (mistakesMs, archive) = (NowMs, new BackupRepository(repository.Store, TimeProvider.System));
        await Eventually.See(
            "the archive", "the mistakes",
            () => RepositoryCheck.RunAsync(archive, null, TimeSpan.FromHours(1), null, default),
            health => health.ThroughMs > mistakesMs, Site.Deadline);
        (await _archiver!.TerminateAsync()).Ok();
        Assert.InRange(TimeOf(await repository.JsonAsync("check", null), "archived_through"), mistakesMs, NowMs);
        Assert.Empty((await repository.JsonAsync("list", null)).GetProperty("gaps").EnumerateArray());
    }
}
