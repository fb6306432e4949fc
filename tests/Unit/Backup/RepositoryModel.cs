using Trefoil.Backup;
using Trefoil.Backup.Repository;
using Trefoil.Primitives;
using Xunit;

namespace Trefoil.Unit.Backup;

/// <summary>Random verbs on one repository that all clusters share, judged against what was acknowledged when.</summary>
internal sealed class RepositoryModel
{
    private readonly BackupBench _bench;
    private readonly RepositoryKey? _key;
    private readonly Prng _random;
    private readonly Prng _faults;
    private readonly bool _losesObjects;
    private readonly List<(long FromMs, string Data)> _acknowledged = [];
    private FakeCluster _active;
    private FakeCluster? _standby;
    private FakeCluster? _replaced;
    private long _backedUpMs;

    public RepositoryModel(ulong seed)
    {
        (_random, _faults, _losesObjects) = (new(seed), new(~seed), seed % 2 == 0);
        _key = seed % 3 == 0 ? new(new byte[32], "key") : null;
        _bench = new(key: _key);
        _active = NewCluster();
        _active.Points.Fill(2);
        _acknowledged.Add((0, DataOf(_active)));
    }

    /// <summary>What was done, for a failure's message and for the floors of a test.</summary>
    public List<string> Done { get; } = [];

    public async Task StepAsync()
    {
        _bench.Pass();
        _bench.Machine.Offset = TimeSpan.FromSeconds(_random.Chance(0.5) ? 0 : _random.Below(200_000) - 100_000);
        await (_random.Below(100) switch
        {
            < 20 => WriteAsync(),
            < 42 => ArchiveAsync(_active),
            < 52 => ArchiveAsync(_standby ?? _replaced ?? _active),
            < 60 => BackUpAsync(_active),
            < 64 => BackUpAsync(_standby ?? _replaced ?? _active),
            < 70 => FollowAsync(),
            < 75 => TakeOverAsync(),
            < 79 => PruneAsync(),
            < 82 => LoseAsync(),
            < 90 => RestoreAsync(_bench.Now - 500 - (1000 * _random.Below(30))),
            _ => CheckAsync(),
        });
    }

    private static FakeModel[] ModelsOf(FakeCluster cluster) => [cluster.Keys, cluster.Claims, cluster.Points];

    private static string DataOf(FakeCluster cluster) =>
        string.Join('|', ModelsOf(cluster).Select(model => string.Join(',', model.Data)));

    private FakeCluster NewCluster()
    {
        var cluster = _bench.NewCluster();
        cluster.Claims.IsOn = true;
        return cluster;
    }

    private void Activate(FakeCluster cluster)
    {
        _active = cluster;
        _acknowledged.Add((_bench.Now, DataOf(cluster)));
    }

    /// <summary>False if the verb fails. The next one is then another process.</summary>
    private async Task<bool> TryAsync(string what, Func<Task> verb, bool hasFaults = true)
    {
        _bench.Store.Hook = hasFaults && _random.Chance(0.3) ? DisturbAsync : null;
        try
        {
            await verb();
            Done.Add(what);
            return true;
        }
        catch (BackupFailure failure)
        {
            Done.Add($"no {what}: {failure.Message}");
            _bench.Reopen(_key);
            return false;
        }
        finally
        {
            _bench.Store.Hook = null;
        }
    }

    private Task DisturbAsync(string step)
    {
        int draw;
        lock (_faults)
        {
            draw = _faults.Below(1000);
        }

        _bench.Pass(draw < 2 ? 150 : draw < 20 ? 1 : 0);
        return draw >= 990 ? FaultyStore.Full : draw >= 960 ? FaultyStore.Outage : Task.CompletedTask;
    }

    private Task WriteAsync()
    {
        var (model, key) = (ModelsOf(_active)[_random.Below(3)], $"k{_random.Below(5)}");
        var value = $"{_bench.Now}".PadRight(100, '.');
        (_random.Chance(0.05) ? model.Lose : (Action<string, string>)((name, text) => model.Set(name, text)))(key, value);
        _acknowledged.Add((_bench.Now + 1, DataOf(_active)));
        _replaced?.Keys.Set("stray", value);
        return Task.CompletedTask;
    }

    private Task<bool> ArchiveAsync(FakeCluster cluster) =>
        TryAsync($"archive {cluster.Id[^2..]}", () => _bench.ArchiveAsync(cluster));

    private Task<bool> BackUpAsync(FakeCluster cluster) => TryAsync($"backup {cluster.Id[^2..]}", async () =>
    {
        var backup = (await _bench.CreateAsync(cluster)).Backup;
        _backedUpMs = cluster == _active ? backup.BeginMs : _backedUpMs;
    });

    private Task FollowAsync()
    {
        _bench.Follow(_standby ??= NewCluster(), _active);
        Done.Add("follow");
        return Task.CompletedTask;
    }

    private async Task TakeOverAsync()
    {
        var (source, standby) = (_active, _standby);
        if (standby is null)
        {
            var heir = NewCluster();
            if (await TryAsync("inherit", () => _bench.RestoreAsync(heir, new() { UntilMs = RestoreRequest.Latest })))
            {
                Activate(heir);
            }
        }
        else if (_random.Chance(0.6))
        {
            await TryAsync("switch", () => _bench.SwitchOverAsync(source, standby), hasFaults: false);
            Activate(standby);
            _standby = source;
        }
        else
        {
            // Only a source whose replacement is noted, and stays so, can go on unnoticed by clients.
            var isNoted = _random.Chance(0.7);
            if (await TryAsync($"promote {isNoted}", () => _bench.PromoteAsync(standby, isNoted), hasFaults: false))
            {
                Activate(standby);
                (_standby, _replaced) = (null, isNoted && !_losesObjects ? source : null);
            }
        }
    }

    private async Task PruneAsync()
    {
        var before = await RestoreAsync(RestoreRequest.Latest, hasFaults: false);
        await TryAsync("prune", () => _bench.PruneAsync(new() { Keep = 1 + _random.Below(2) }));
        if (before is not null)
        {
            Assert.Equal(before, await RestoreAsync(RestoreRequest.Latest, hasFaults: false));
        }
    }

    private Task LoseAsync()
    {
        // Names are random in places, so an object is chosen by its folder and its place there.
        string[] folders = ["archive/", "backups/", "chunks/", "identity/", "index/", "receipts/"];
        if (_losesObjects && _bench.Store.Names(folders[_random.Below(folders.Length)]) is [_, ..] names)
        {
            var name = names[^(1 + _random.Below(Math.Min(names.Length, 5)))];
            _bench.Store.Damage(name, "missing");
            Done.Add($"lose {name}");
        }

        return Task.CompletedTask;
    }

    /// <summary>Returns the recovery point; null if the restore is refused.</summary>
    private async Task<long?> RestoreAsync(long untilMs, bool hasFaults = true)
    {
        var (target, isLatest, pointMs) = (NewCluster(), untilMs == RestoreRequest.Latest, 0L);
        if (!await TryAsync(isLatest ? "restore latest" : "restore a time", RunAsync, hasFaults))
        {
            return null;
        }

        Assert.Equal(_acknowledged.FindLast(state => state.FromMs <= pointMs).Data, DataOf(target));
        Assert.InRange(pointMs, isLatest ? (_losesObjects ? 0 : _backedUpMs) : untilMs, untilMs);
        return pointMs;

        async Task RunAsync() => pointMs = (await _bench.RestoreAsync(target, new() { UntilMs = untilMs })).RecoveryPointMs;
    }

    private async Task CheckAsync()
    {
        var (health, askedMs) = ((ArchiveHealth?)null, _bench.Now);
        await TryAsync("check", async () => health = await _bench.CheckAsync());
        var pointMs = await RestoreAsync(RestoreRequest.Latest, hasFaults: false);
        if (health is { Problems: [] })
        {
            Done.Add("healthy");
            Assert.InRange(pointMs ?? 0, askedMs - 30_000, long.MaxValue);
        }
    }
}
