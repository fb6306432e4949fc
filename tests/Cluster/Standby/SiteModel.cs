using System.Text.Json;
using Trefoil.Backup.Repository;
using Trefoil.Cluster.Backup;
using Trefoil.Cluster.Harness;
using Trefoil.Primitives;
using Xunit;

namespace Trefoil.Cluster.Standby;

/// <summary>Two real sites and their one repository, under random verbs. An even seed also loses objects.</summary>
internal sealed class SiteModel(SharedRepository shared, ulong seed) : IAsyncDisposable
{
    private static readonly string[] Offsets = ["+0", "+1d", "-1d", "+3m", "-20s"];
    private static readonly string[] LostFolders = ["archive", "backups", "chunks", "receipts"];

    private readonly Prng _random = new(seed);
    private readonly WriteLedger _ledger = new();
    private readonly List<Site> _sites = [];
    private readonly List<BackgroundVerb> _running = [];
    private readonly List<long> _times = [];
    private Site _active = null!;
    private Site _standby = null!;

    /// <summary>How many restores have succeeded, and were judged.</summary>
    public int Restores { get; private set; }

    private string Offset => Offsets[_random.Below(Offsets.Length)];

    private bool IsLossy => seed % 2 == 0;

    public async Task RunAsync(int steps)
    {
        _active = await AddSiteAsync();
        await _active.QueryAsync("CREATE DATABASE d");
        await _ledger.WriteAsync(_active);
        await AddStandbyAsync();
        for (var step = 0; step < steps; step++)
        {
            await _ledger.WriteAsync(_active);
            _times.Add(WriteHistory.NowMs);
            await (_random.Below(100) switch
            {
                < 12 => BackUpAsync(_random.Chance(0.7) ? _active : _standby),
                < 20 => VerbAsync(["backup", "prune", "--keep", $"{1 + _random.Below(3)}", .. shared.From]),
                < 28 => RestartAsync(),
                < 36 => SwitchOverAsync(),
                < 41 => PromoteAsync(),
                < 47 => UnmountAsync(),
                < 52 => LoseAsync(),
                < 67 => SettleAsync(),
                < 85 => RestoreAsync(UnixTime.Text(_times[^(1 + _random.Below(Math.Min(_times.Count, 12)))])),
                _ => CheckAsync(),
            });
        }
    }

    public async ValueTask DisposeAsync()
    {
        Stop();
        foreach (var site in _sites)
        {
            await site.DisposeAsync();
        }
    }

    private async Task<Site> AddSiteAsync()
    {
        _sites.Add(await Site.StartAsync(2));
        return _sites[^1];
    }

    private async Task AddStandbyAsync()
    {
        _standby = await AddSiteAsync();
        Stop();
        _running.Add(Archive(_active));
        await SettleAsync();
        _running.Insert(0, Follow());
        await _running[0].SaysAsync("Following");
        _running.Add(Archive(_standby));
    }

    private BackgroundVerb Archive(Site site) =>
        shared.Start(Offset, ["backup", "archive", .. shared.To, .. site.Options]);

    private BackgroundVerb Follow() => shared.Start(Offset, ["standby", "follow", .. shared.From, .. _standby.Options]);

    private void Stop()
    {
        _running.ForEach(verb => verb.Dispose());
        _running.Clear();
    }

    /// <summary>Without further faults, the archive reaches the present. After a loss, it needs a new backup.</summary>
    private async Task SettleAsync()
    {
        var nowMs = WriteHistory.NowMs;
        await Eventually.See("the archive", "the present", LookAsync, archivedMs => archivedMs > nowMs, Site.Deadline);

        async Task<long?> LookAsync()
        {
            if (IsLossy)
            {
                await BackUpAsync(_active);
            }

            return await ArchivedMsAsync();
        }
    }

    /// <summary>Null if the check fails.</summary>
    private async Task<long?> ArchivedMsAsync() =>
        JsonOf(await VerbAsync(["backup", "check", "-o", "json", .. shared.From])) is { } passed
            ? Disaster.TimeOf(passed, "archived_through")
            : null;

    private Task<ToolResult> BackUpAsync(Site site) => VerbAsync(["backup", "create", .. shared.To, .. site.Options]);

    private async Task<ToolResult> VerbAsync(string[] arguments)
    {
        var result = await shared.RunAsync(Offset, arguments);
        TestContext.Current.TestOutputHelper?.WriteLine(
            $"{WriteHistory.NowMs} {arguments[1]}: {result.ExitCode} {(result.ExitCode == 0 ? "" : result.Error)}");
        return result;
    }

    /// <summary>Restarts the archivers and the follower, which may have stopped at a lost object.</summary>
    private Task RestartAsync()
    {
        Stop();
        _running.AddRange(Follow(), Archive(_active), Archive(_standby));
        return Task.CompletedTask;
    }

    private async Task SwitchOverAsync()
    {
        string[] sites = ["--active", _active.Running.First().Address, .. _standby.Options];
        if ((await VerbAsync(["standby", "switchover", .. shared.From, .. sites])).ExitCode == 0)
        {
            (_active, _standby) = (_standby, _active);
            _running[0].Dispose();
            _running[0] = Follow();
        }
    }

    private async Task PromoteAsync()
    {
        var beganMs = WriteHistory.NowMs;
        string[] promote = ["standby", "promote", "--yes", "--accept-loss", .. shared.From, .. _standby.Options];
        if (JsonOf(await VerbAsync([.. promote, "-o", "json"]))?.GetProperty("was").GetString() == "standby")
        {
            _active.Destroy();
            _active = _standby;
            _ledger.Promoted(await WriteLedger.ReadAsync(_active), beganMs);
            await AddStandbyAsync();
        }
    }

    /// <summary>Waits for the archivers, since one that has not seen the repository would begin a new one.</summary>
    private async Task UnmountAsync()
    {
        var (location, away) = (shared.Plain.Location, shared.Plain.Location + "-away");
        await _running[1].SaysAsync("Archiving");
        await _running[2].SaysAsync("Archiving");
        var said = _running[1].Errors.Length;
        Directory.Move(location, away);
        Directory.CreateDirectory(location);
        await _ledger.WriteAsync(_active);
        await Eventually.True(
            "the archiver's warning",
            () => _running[1].Errors[said..].Contains("is mounted", StringComparison.Ordinal),
            Site.Deadline);
        Directory.Move(location, $"{location}-{WriteHistory.NowMs}");
        Directory.Move(away, location);
    }

    private Task LoseAsync()
    {
        var name = LostFolders[_random.Below(LostFolders.Length)];
        var folder = new DirectoryInfo(Path.Combine(shared.Plain.Location, name));
        if (IsLossy && folder.Exists)
        {
            folder.GetFiles("*", SearchOption.AllDirectories).OrderByDescending(file => file.LastWriteTimeUtc)
                .Take(1 + _random.Below(3)).LastOrDefault()?.Delete();
        }

        return Task.CompletedTask;
    }

    /// <summary>The archivers are stopped meanwhile, so that the check and the restore see the same objects.</summary>
    private async Task CheckAsync()
    {
        await Task.WhenAll(_running.Skip(1).Select(archiver => archiver.SignalAsync("-STOP")));
        await _ledger.WriteAsync(_active);
        var archivedMs = await ArchivedMsAsync();
        Assert.InRange(await RestoreAsync("latest") ?? 0, archivedMs ?? 0, long.MaxValue);
        await Task.WhenAll(_running.Skip(1).Select(archiver => archiver.SignalAsync("-CONT")));
    }

    /// <summary>Returns the recovery point; null if the restore is refused.</summary>
    private async Task<long?> RestoreAsync(string until)
    {
        await using var target = await Site.StartAsync(1);
        string[] restore = ["backup", "restore", "--until", until, "-o", "json", .. shared.From, .. target.Options];
        if (JsonOf(await VerbAsync(restore)) is not { } result)
        {
            return null;
        }

        var pointMs = Disaster.TimeOf(result, "recovery_point");
        var isAlone = result.GetProperty("until").ValueKind == JsonValueKind.Null;
        var endMs = isAlone ? WriteHistory.NowMs : Disaster.TimeOf(result, "until");
        _ledger.Judge(await WriteLedger.ReadAsync(target), pointMs, endMs);
        Assert.True(until == "latest" || until == UnixTime.Text(pointMs), $"{until} was asked for: {result}");
        Restores++;
        return pointMs;
    }

    private static JsonElement? JsonOf(ToolResult result) =>
        result.ExitCode == 0 ? JsonElement.Parse(result.Output) : null;
}
