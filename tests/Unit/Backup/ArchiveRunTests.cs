using Trefoil.Backup;
using Trefoil.Backup.Runs;
using Trefoil.Unit.Testing;
using Xunit;

namespace Trefoil.Unit.Backup;

/// <summary>The archiver's loops, on the real clock with short intervals.</summary>
public sealed class ArchiveRunTests : IDisposable
{
    private static readonly ArchiveOptions Quick =
        new() { PollInterval = TimeSpan.FromMilliseconds(5), IdleInterval = TimeSpan.FromMilliseconds(25) };

    private readonly BackupBench _bench = new(TimeProvider.System);
    private readonly CancellationTokenSource _stop = new();

    private FakeModel Keys => _bench.Source.Keys;

    public void Dispose()
    {
        _stop.Cancel();
        _stop.Dispose();
    }

    [Fact]
    public async Task It_takes_a_base_backup_flushes_at_the_stop_and_the_next_goes_on_without_a_gap()
    {
        Keys.Set("a", "0");
        var run = await StartAsync(Quick);
        await SetAsync("1");
        Assert.True((await StopAsync(run)).Segments > 0);
        Assert.Equal("1", await _bench.ValueAtAsync(RestoreOptions.Latest));

        await SetAsync("2");
        using var again = new CancellationTokenSource();
        run = ArchiveRun.RunAsync(_bench.Repository, _bench.Source.Backup, Quick, again.Token);
        await ArchivedAsync();
        await again.CancelAsync();
        await run;

        var listing = await _bench.ListAsync();
        Assert.Equal((1, 1, 0), (listing.Backups.Count, listing.Windows.Count, listing.Gaps.Count));
        Assert.Equal(new(listing.Backups[0].BeginMs, listing.Windows[0].ToMs, 0), _bench.Source.Reported);
        Assert.Equal("2", await _bench.ValueAtAsync(RestoreOptions.Latest));
        Assert.Empty(await _bench.ProblemsAsync());
    }

    [Fact]
    public async Task Polling_goes_on_during_a_base_backup_and_while_another_model_is_unreachable()
    {
        var run = await StartAsync(Quick);
        var exporting = new TaskCompletionSource();
        Keys.DuringExport = () => exporting.Task;
        Keys.Lose("a", "lost");
        await SaidAsync("Taking a base backup", times: 2);
        _bench.Source.Points.ReadFailure = new("No owner answers.") { IsTransient = true };
        await SaidAsync("Cannot read the changes of timeseries");
        await SetAsync("1");
        await Until(() => Keys.Read == 2);
        _bench.Source.Points.ReadFailure = null;
        await ArchivedAsync();
        await Until(() => _bench.Source.Reported.GapMs > _bench.Source.Reported.BackupMs);
        exporting.SetResult();
        await SaidAsync("is complete", times: 2);
        await StopAsync(run);

        Assert.False(Assert.Single((await _bench.ListAsync()).Gaps).IsOpen);
        Assert.Equal("1", await _bench.ValueAtAsync(RestoreOptions.Latest));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task While_it_cannot_store_it_buffers_a_bounded_amount_and_loses_nothing(bool isFull)
    {
        var run = await StartAsync(Quick with { BufferBytes = 10_000 });
        _bench.Store.On("create archive/", () => isFull ? FaultyStore.Full : FaultyStore.Outage);
        await SaidAsync(isFull ? "the disk is full" : "Waiting for the repository");
        for (var index = 0; index < 100; index++)
        {
            Keys.Set($"k{index}", new string('x', 1000));
        }

        await SaidAsync("the changes of keys wait in the nodes' backlog");
        Assert.InRange(Keys.Read, 0, 12);
        _bench.Store.Hook = null;
        await SetAsync("1");
        await ArchivedAsync();
        await StopAsync(run);

        var target = _bench.NewCluster();
        await _bench.RestoreAsync(target, new() { UntilMs = RestoreOptions.Latest });
        Assert.Equal(Keys.Data, target.Keys.Data);
        Assert.Single((await _bench.ListAsync()).Backups);
    }

    [Fact]
    public async Task A_stop_that_cannot_store_the_last_changes_says_so()
    {
        var run = await StartAsync(Quick);
        _bench.Store.On("create archive/", () => FaultyStore.Full);

        Assert.Contains("The last changes were not stored", await BackupBench.FailureAsync(StopAsync(run)));
    }

    [Fact]
    public async Task A_second_archiver_is_told_and_the_first_goes_on()
    {
        var run = await StartAsync(Quick);

        // The second one's first segment is held until the first has stored it, however slow the machine is.
        var isSecond = new AsyncLocal<bool>();
        _bench.Store.Hook = step => isSecond.Value && step.StartsWith("create archive/", StringComparison.Ordinal)
            ? Until(() => _bench.Store.Objects.ContainsKey(step["create ".Length..])) : Task.CompletedTask;
        var second = Task.Run(() =>
        {
            isSecond.Value = true;
            return ArchiveRun.RunAsync(
                _bench.Repository, _bench.Source.Backup, Quick with { IdleInterval = 4 * Quick.IdleInterval }, _stop.Token);
        });

        Assert.Contains("Another archiver is running", await BackupBench.FailureAsync(second));
        await StopAsync(run);
        Assert.Empty(await _bench.ProblemsAsync());
    }

    [Fact]
    public async Task A_damaged_newest_segment_becomes_a_gap_with_a_new_base_backup()
    {
        var run = await StartAsync(Quick);
        await SetAsync("1");
        await StopAsync(run);
        _bench.Store.Damage(_bench.Store.Names("archive/")[^1], "truncated");

        using var again = new CancellationTokenSource();
        run = ArchiveRun.RunAsync(_bench.Repository, _bench.Source.Backup, Quick, again.Token);
        await SaidAsync("is complete", times: 2);
        await SetAsync("2");
        await again.CancelAsync();
        await run;

        Assert.Equal("2", await _bench.ValueAtAsync(RestoreOptions.Latest));
        Assert.Contains("is damaged", Assert.Single(await _bench.ProblemsAsync()));
    }

    [Fact]
    public async Task A_refused_login_ends_it()
    {
        var run = await StartAsync(Quick);
        Keys.ReadFailure = new BackupFailure("Refused.") { Status = 401 };

        Assert.Equal("Refused.", await BackupBench.FailureAsync(run));
    }

    [Fact]
    public async Task An_idle_cluster_gets_a_segment_every_five_seconds_and_the_check_sees_the_lag()
    {
        var bench = new BackupBench();
        Assert.Contains("has no archive", Assert.Single((await bench.CheckAsync()).Problems));
        var buffer = new ArchiveBuffer(bench.Source.Id, 0, [], new(null));
        var poller = new ChangePoller(bench.Repository, bench.Source.Backup, bench.Source.Keys, buffer, new());
        await poller.DrainAsync(_stop.Token);
        await bench.CreateAsync();
        List<long> times = [];
        bench.Store.On("created archive/", async () =>
        {
            times.Add(bench.Now);
            await poller.DrainAsync(_stop.Token);
            await (times.Count == 6 ? _stop.CancelAsync() : Task.CompletedTask);
        });

        var writer = new SegmentWriter(bench.Repository, bench.Source.Backup.Clock, buffer, new(), null, null);
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => writer.RunAsync(_stop.Token));

        Assert.Equal([1000, 1000, 5000, 5000, 5000], times.Skip(1).Zip(times, (later, earlier) => later - earlier));
        Assert.Empty((await bench.CheckAsync()).Problems);
        bench.Pass(60);
        Assert.Contains("more than 30 s", Assert.Single((await bench.CheckAsync()).Problems));
    }

    private static Task Until(Func<bool> condition) => Eventually.True("the archiver", condition, TimeSpan.FromSeconds(60));

    private Task SaidAsync(string text, int times = 1) =>
        Until(() => _bench.Said.Count(message => message.Contains(text, StringComparison.Ordinal)) >= times);

    /// <summary>Returns once the write's time has passed.</summary>
    private Task SetAsync(string value)
    {
        Keys.Set("a", value);
        var now = _bench.Now;
        return Until(() => _bench.Now > now);
    }

    private Task ArchivedAsync()
    {
        var now = _bench.Now;
        return Until(() => _bench.Source.Reported.ArchivedMs > now);
    }

    private async Task<Task<ArchiveResult>> StartAsync(ArchiveOptions options)
    {
        var run = ArchiveRun.RunAsync(_bench.Repository, _bench.Source.Backup, options, _stop.Token);
        await SaidAsync("is complete");
        return run;
    }

    private async Task<ArchiveResult> StopAsync(Task<ArchiveResult> run)
    {
        await _stop.CancelAsync();
        return await run;
    }
}
