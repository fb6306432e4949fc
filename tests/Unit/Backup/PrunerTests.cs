using Trefoil.Backup.Repository;
using Trefoil.Backup.Runs;
using Xunit;

namespace Trefoil.Unit.Backup;

public sealed class PrunerTests
{
    private BackupBench _bench = new();

    [Fact]
    public async Task It_keeps_what_the_kept_backups_and_their_archive_need_and_nothing_else()
    {
        var backups = await HistoryAsync();
        _bench.Source.Keys.Fill(3, "interrupted");
        _bench.Store.On("create backups/", () => FaultyStore.Full);
        await BackupBench.FailureAsync(_bench.CreateAsync());
        _bench.Store.Hook = null;
        _bench.Store.Objects["chunks/notes.txt"] = _bench.Store.Objects["backups/notes.json"] =
            _bench.Store.Objects["archive/x"] = [1];
        var (names, bytes) = (_bench.Store.Names(""), _bench.Store.Objects.Values.Sum(stored => stored.Length));

        var dry = await _bench.PruneAsync(new() { Keep = 2, IsDryRun = true });
        Assert.Equal(names, _bench.Store.Names(""));
        var real = await _bench.PruneAsync(new() { Keep = 2 });

        Assert.Equal(
            (backups[0].Id, 2, backups[1].FirstSegment - 1), (Assert.Single(real.Removed).Id, real.Chunks, real.Segments));
        Assert.Equal((dry.Chunks, dry.Segments, dry.Bytes), (real.Chunks, real.Segments, real.Bytes));
        Assert.Equal(bytes - real.Bytes, _bench.Store.Objects.Values.Sum(stored => stored.Length));
        Assert.Empty(await _bench.ProblemsAsync());
        Assert.Equal("1.39", await _bench.ValueAtAsync(backups[2].BeginMs - 1));
        Assert.Equal(backups[1].EndMs, Assert.Single((await _bench.ListAsync()).Windows).FromMs);
    }

    [Fact]
    public async Task The_segments_that_a_standby_needs_stay_for_a_week()
    {
        var backups = await HistoryAsync();
        var notes = new StandbyNotes(_bench.Repository, _bench.Source.Id);
        await notes.KeepFromAsync("west", 1, BackupBench.Cancellation);
        _bench.Pass();
        await notes.KeepFromAsync("west", 5, BackupBench.Cancellation);

        Assert.Equal(4, (await _bench.PruneAsync(new() { Keep = 1 })).Segments);
        _bench.Pass((int)StandbyNotes.KeptFor.TotalSeconds);
        Assert.Equal(backups[2].FirstSegment - 5, (await _bench.PruneAsync(new() { Keep = 1 })).Segments);
    }

    [Fact]
    public async Task Every_time_within_the_duration_stays_restorable_and_the_newest_backup_always_stays()
    {
        var backups = await HistoryAsync();
        var within = TimeSpan.FromMilliseconds(_bench.Now - backups[1].EndMs - 5000);

        Assert.Equal(2, (await _bench.PruneAsync(new() { KeepWithin = within })).Kept.Count);
        _bench.Pass(100_000);
        Assert.Equal(backups[2].Id, Assert.Single((await _bench.PruneAsync(new() { KeepWithin = within })).Kept).Id);
        Assert.Equal("2.39", await _bench.ValueAtAsync(RestoreOptions.Latest));
        Assert.Contains("Say what to keep", await BackupBench.FailureAsync(_bench.PruneAsync(new())));
        Assert.Contains("Say what to keep", await BackupBench.FailureAsync(_bench.PruneAsync(new() { Keep = 0 })));
    }

    [Fact]
    public async Task The_archive_of_a_cluster_that_is_gone_goes_with_its_last_backup_once_the_active_one_is_named()
    {
        var backups = await HistoryAsync();
        _bench.Pass(100_000);
        var other = (await _bench.CreateAsync(_bench.NewCluster())).Backup;

        Assert.Equal([backups[2].Id, other.Id], (await _bench.PruneAsync()).Kept.Select(backup => backup.Id));
        await _bench.PruneAsync(new() { Keep = 1, Cluster = other.ClusterId });

        Assert.Equal(
            ["backups", "identity", "receipts"], _bench.Store.Names("").Select(name => name.Split('/')[0]));
    }

    [Fact]
    public async Task An_unreadable_manifest_stops_it_before_it_deletes()
    {
        var backups = await HistoryAsync();
        _bench.Store.Damage(Layout.Manifest(backups[0].Id), "flipped");
        var names = _bench.Store.Names("");

        Assert.Contains($"{backups[0].Id}.json is damaged", await BackupBench.FailureAsync(_bench.PruneAsync()));
        Assert.Equal(names, _bench.Store.Names(""));
    }

    [Fact]
    public async Task An_interruption_at_any_step_leaves_whole_backups_and_the_next_prune_finishes()
    {
        for (var (steps, isDone) = (0, false); !isDone; steps++)
        {
            _bench = new();
            await HistoryAsync(segments: 1);
            _bench.Store.DieAfter(steps);
            isDone = await Record.ExceptionAsync(() => _bench.PruneAsync()) is null;
            _bench.Store.Hook = null;

            // This waits for the lease of the killed prune to end.
            Assert.Empty(await _bench.ProblemsAsync());
            await _bench.PruneAsync();
            Assert.Equal((1, 2, 0), (_bench.Store.Names("backups/").Length, _bench.Store.Names("chunks/").Length, _bench.Store.Names("locks/").Length));
        }
    }

    [Fact]
    public async Task A_backup_waits_for_a_prune_and_stores_again_what_that_removed()
    {
        await HistoryAsync(segments: 1);
        _bench.Source.Keys.Fill(3, "0");
        _bench.Source.Keys.Data["a"] = "start";
        var (deleting, waiting) =
            (new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously), new TaskCompletionSource());
        var looks = 0;
        Task? prune = null;
        _bench.Store.Hook = async step =>
        {
            if (step.StartsWith("delete chunks/", StringComparison.Ordinal))
            {
                deleting.TrySetResult();
                await waiting.Task;
            }
            else if (step == "list locks/" && deleting.Task.IsCompleted && ++looks == 2)
            {
                waiting.SetResult();
                await prune!;
            }
        };
        prune = _bench.PruneAsync();
        await deleting.Task;

        var result = await _bench.CreateAsync();

        Assert.Equal(1, result.UploadedChunks);
        Assert.Contains("A prune is running", Assert.Single(_bench.Said));
        Assert.Empty(await _bench.ProblemsAsync());
    }

    [Fact]
    public async Task A_backup_that_lost_its_lease_and_a_reused_chunk_fails()
    {
        await HistoryAsync(segments: 1);
        _bench.Source.Keys.Fill(3, "0");
        _bench.Source.Keys.Data["a"] = "start";
        _bench.Source.Points.DuringExport = async () =>
        {
            _bench.Store.On("create locks/backup", () => FaultyStore.Outage);
            _bench.Pass(121);
            Assert.Equal(2, (await _bench.PruneAsync()).Chunks);
            _bench.Store.Hook = null;
        };

        Assert.Contains("chunks were removed or damaged while it ran", await BackupBench.FailureAsync(_bench.CreateAsync()));
        Assert.Empty(await _bench.ProblemsAsync());
    }

    [Fact]
    public async Task A_prune_that_lost_its_lease_stops_deleting()
    {
        await HistoryAsync(segments: 1);
        var names = _bench.Store.Names("");
        _bench.Store.On("list chunks/", () =>
        {
            if (_bench.Store.Names("locks/").Length > 0)
            {
                _bench.Store.On("create locks/", () => FaultyStore.Outage);
                _bench.Pass(100);
            }

            return Task.CompletedTask;
        });

        Assert.Contains("could not renew its lease", await BackupBench.FailureAsync(_bench.PruneAsync()));
        Assert.Equal(names, _bench.Store.Names(""));
    }

    /// <summary>Three backups, which share one chunk and have one each, and segments after each.</summary>
    private async Task<List<BackupSummary>> HistoryAsync(int segments = 40)
    {
        List<BackupSummary> backups = [];
        _bench.Source.Points.Fill(2, "shared");
        await _bench.WriteAsync("start");
        for (var round = 0; round < 3; round++)
        {
            _bench.Source.Keys.Fill(3, $"{round}");
            backups.Add((await _bench.CreateAsync()).Backup);
            for (var index = 0; index < segments; index++)
            {
                await _bench.WriteAsync($"{round}.{index}");
            }
        }

        return backups;
    }
}
