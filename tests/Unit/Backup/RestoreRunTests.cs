using Trefoil.Backup.Repository;
using Trefoil.Backup.Runs;
using Xunit;

namespace Trefoil.Unit.Backup;

public sealed class RestoreRunTests
{
    private const long Latest = RestoreOptions.Latest;

    private BackupBench _bench = new();

    [Fact]
    public async Task The_latest_time_is_the_active_clusters_although_its_standby_has_a_newer_backup()
    {
        await BeginAsync();
        var standby = _bench.NewCluster();
        _bench.Follow(standby, _bench.Source);
        await _bench.ArchiveAsync(standby);
        await _bench.CreateAsync(standby);
        await _bench.WriteAsync("current");
        await _bench.ArchiveAsync(standby);

        Assert.Equal("current", await _bench.ValueAtAsync(Latest));
    }

    [Fact]
    public async Task The_latest_time_has_the_users_that_the_archiver_read_just_after_it()
    {
        await BeginAsync();
        _bench.Source.Settings.Set("user", "changed", delayMs: 1002);
        var end = await _bench.WriteAsync("1");
        var (latest, atTime) = (_bench.NewCluster(), _bench.NewCluster());

        await _bench.RestoreAsync(latest, new() { UntilMs = Latest });
        await _bench.RestoreAsync(atTime, new() { UntilMs = end });

        Assert.Equal(("changed", "admin"), (latest.Settings.Data["user"], atTime.Settings.Data["user"]));
    }

    [Fact]
    public async Task Each_time_in_the_window_is_restored_from_the_newest_backup_before_it()
    {
        var first = await BeginAsync();
        var one = await _bench.WriteAsync("1");
        var second = (await _bench.CreateAsync()).Backup;
        var two = await _bench.WriteAsync("2");
        var target = _bench.NewCluster();

        var result = await _bench.RestoreAsync(target, new() { UntilMs = Latest });

        Assert.Equal((second.Id, two, true, false), (result.Backup.Id, result.RecoveryPointMs, result.HasSettings, result.WasResumed));
        Assert.Equal([("keys", 4L), ("timeseries", 0L)], result.Models.Select(model => (model.Name, model.Digest.Items)));
        Assert.Equal(("2", "admin", null), (target.Keys.Data["a"], target.Settings.Data["user"], target.Mark));
        Assert.Equal("0", await _bench.ValueAtAsync(first.EndMs));
        Assert.Equal("1", await _bench.ValueAtAsync(one));
        Assert.Equal("1", await _bench.ValueAtAsync(null));
        Assert.Equal("0", await _bench.ValueAtAsync(null, first.Id));
        Assert.Equal("2", await _bench.ValueAtAsync(two, first.Id));
        Assert.Equal([new(_bench.Source.Id, first.EndMs, two)], (await _bench.ListAsync()).Windows);
        Assert.Contains("before the end of the backup", await _bench.RefusalAsync(new() { UntilMs = first.EndMs - 1 }));
        Assert.Contains(
            "before the end of the backup", await _bench.RefusalAsync(new() { UntilMs = one, BackupId = second.Id }));
        Assert.Contains(
            $"end of the archive, {UnixTime.Text(two)}", await _bench.RefusalAsync(new() { UntilMs = two + 1 }));
    }

    [Fact]
    public async Task Without_an_archive_the_latest_is_the_backup_alone()
    {
        Assert.Contains("has no complete backup", await _bench.RefusalAsync(new()));
        Assert.Empty(_bench.Store.Objects);
        _bench.Source.Keys.Set("a", "0");
        await _bench.CreateAsync();

        Assert.Equal("0", await _bench.ValueAtAsync(Latest));
        Assert.Contains("No archive continues", await _bench.RefusalAsync(new() { UntilMs = _bench.Now }));
        Assert.Contains("has no backup ../x", await _bench.RefusalAsync(new() { BackupId = "../x" }));
        Assert.Contains("begins only at", await _bench.RefusalAsync(new() { UntilMs = await _bench.ArchiveAsync() }));
    }

    [Fact]
    public async Task A_gap_is_listed_and_never_crossed_and_a_later_backup_closes_it()
    {
        var first = await BeginAsync();
        var before = await _bench.WriteAsync("1");
        _bench.Source.Keys.Lose("a", "lost");
        var after = await _bench.ArchiveAsync();

        Assert.Contains($"Use --until {UnixTime.Text(before)}", await _bench.RefusalAsync(new() { UntilMs = after }));
        Assert.Contains("the backlog overflowed", await _bench.RefusalAsync(new() { UntilMs = Latest }));
        Assert.Equal("1", await _bench.ValueAtAsync(before));
        Assert.Equal(after, (await _bench.RestoreAsync(_bench.NewCluster(), new() { UntilMs = Latest, Model = "timeseries" })).UntilMs);
        Assert.True(Assert.Single((await _bench.ListAsync()).Gaps).IsOpen);
        Assert.Contains("No backup began after a gap", Assert.Single((await _bench.CheckAsync()).Problems));

        var second = (await _bench.CreateAsync()).Backup;
        var end = await _bench.ArchiveAsync();

        // The change from before the gap is not replayed over the backup.
        Assert.Equal("lost", await _bench.ValueAtAsync(Latest));
        Assert.Contains("cannot cross a gap", await _bench.RefusalAsync(new() { UntilMs = end, BackupId = first.Id }));
        Assert.Empty((await _bench.CheckAsync()).Problems);
        _bench.Source.Keys.Lose("a", "again");
        await _bench.ArchiveAsync();
        var listing = await _bench.ListAsync();
        Assert.Equal(
            [(first.EndMs, before), (second.EndMs, end)], listing.Windows.Select(window => (window.FromMs, window.ToMs)));
        Assert.Equal([false, true], listing.Gaps.Select(gap => gap.IsOpen));
    }

    [Fact]
    public async Task A_gap_that_is_learned_late_is_not_covered_by_a_backup_from_before()
    {
        await BeginAsync();
        _bench.Source.Keys.Lose("a", "lost");
        await _bench.CreateAsync();
        await _bench.ArchiveAsync();

        Assert.Contains("cannot cross a gap", await _bench.RefusalAsync(new() { UntilMs = Latest }));
    }

    [Fact]
    public async Task A_target_with_data_or_a_model_off_is_refused_unless_that_model_is_left_out()
    {
        _bench.Source.Points.Set("p", "1");
        await BeginAsync();
        var (used, off) = (_bench.NewCluster(), _bench.NewCluster());
        used.Points.Set("other", "1");
        off.Points.IsOn = false;

        Assert.Contains("not empty: it has data of the model timeseries", await _bench.RefusalAsync(new(), used));
        Assert.Contains("timeseries is off in the target", await _bench.RefusalAsync(new(), off));
        Assert.Contains("Use one of keys, assertions, timeseries", await _bench.RefusalAsync(new() { Model = "cluster" }));
        await _bench.RestoreAsync(used, new() { Model = "keys" });
        Assert.Equal(("0", 0, null), (used.Keys.Data["a"], used.Settings.Data.Count, used.Mark));
    }

    [Fact]
    public async Task A_model_that_is_off_in_the_target_is_not_dropped_if_only_the_archive_has_its_data()
    {
        await BeginAsync();
        _bench.Source.Points.Set("p", "1");
        await _bench.ArchiveAsync();
        var off = _bench.NewCluster();
        off.Points.IsOn = false;

        Assert.Contains("timeseries is off in the target", await _bench.RefusalAsync(new() { UntilMs = Latest }, off));
        Assert.Equal("keys", Assert.Single((await _bench.RestoreAsync(off)).Models).Name);
    }

    [Fact]
    public async Task A_model_that_was_turned_on_after_the_backup_is_not_dropped()
    {
        _bench.Source.Points.IsOn = false;
        await BeginAsync();
        _bench.Source.Points.IsOn = true;
        await _bench.ArchiveAsync();

        Assert.Contains(
            "timeseries begins only at", await _bench.RefusalAsync(new() { UntilMs = await _bench.ArchiveAsync() }));
        Assert.Contains("has no timeseries", await _bench.RefusalAsync(new() { Model = "timeseries" }));
    }

    [Theory]
    [InlineData("flipped")]
    [InlineData("truncated")]
    [InlineData("missing")]
    public async Task All_damage_is_named_by_verify_and_by_a_restore_before_it_writes(string how)
    {
        _bench.Source.Points.Fill(2);
        var backup = await BeginAsync();
        var sound = await _bench.WriteAsync("1");
        await _bench.WriteAsync("2");
        var end = await _bench.WriteAsync("3");
        var segment = _bench.Store.Names("archive/")[^2];
        _bench.Store.Damage(segment, how);
        Assert.Equal("1", await _bench.ValueAtAsync(sound));
        string[] names = [.. _bench.Store.Names("chunks/"), segment];
        Array.ForEach(names[..^1], name => _bench.Store.Damage(name, how));

        var refusal = await _bench.RefusalAsync(new() { UntilMs = end });
        var problems = await _bench.ProblemsAsync();

        Assert.Equal(3, problems.Count);
        Assert.Equal(problems, await _bench.ProblemsAsync(backup.Id));
        Assert.All(names.Zip(problems), pair =>
        {
            var expected = $"mem:/{pair.First} is {(how == "missing" ? "missing" : "damaged")}";
            Assert.Contains(expected, refusal);
            Assert.Contains(expected, pair.Second);
        });
    }

    [Fact]
    public async Task Damage_in_the_newest_manifest_or_segment_is_not_passed_in_silence()
    {
        var first = await BeginAsync();
        var sound = await _bench.WriteAsync("1");
        await _bench.WriteAsync("2");
        _bench.Store.Damage(_bench.Store.Names("archive/")[^1], "flipped");
        Assert.Contains($"Use --until {UnixTime.Text(sound)}", await _bench.RefusalAsync(new() { UntilMs = Latest }));

        var second = (await _bench.CreateAsync()).Backup;
        _bench.Store.Damage(Layout.Manifest(second.Id), "flipped");

        Assert.Contains($"{second.Id}.json is damaged", await _bench.RefusalAsync(new()));
        Assert.Equal("1", await _bench.ValueAtAsync(sound));
        Assert.Equal("0", await _bench.ValueAtAsync(null, first.Id));
        Assert.Equal(2, (await _bench.ListAsync()).Problems.Count);
    }

    [Fact]
    public async Task A_restore_that_fails_at_any_step_says_so_and_resumes_to_the_same_time()
    {
        var partial = 0;
        for (var steps = 0; ; steps++)
        {
            _bench = new();
            await BeginAsync();
            var target = _bench.NewCluster();
            var pinned = await _bench.WriteAsync($"v{steps}");
            _bench.Store.DieAfter(steps);
            var failure = await Record.ExceptionAsync(() => _bench.RestoreAsync(target, new() { UntilMs = Latest }));
            _bench.Store.Hook = null;
            if (failure is null)
            {
                break;
            }

            Assert.Equal(target.Mark is not null, failure.Message.Contains("partly restored; the same command resumes", StringComparison.Ordinal));
            if (target.Mark is null)
            {
                Assert.Empty(target.Keys.Data);
                continue;
            }

            partial++;
            await _bench.WriteAsync("later");
            Assert.Contains(
                $"--until {UnixTime.Text(pinned)}", await BackupBench.FailureAsync(_bench.RestoreAsync(target)));
            Assert.Contains("partly restored", await BackupBench.FailureAsync(_bench.CreateAsync(target)));
            var result = await _bench.RestoreAsync(target, new() { UntilMs = Latest });
            Assert.Equal(
                (true, pinned, $"v{steps}", null), (result.WasResumed, result.UntilMs, target.Keys.Data["a"], target.Mark));
        }

        Assert.True(partial > 0);
    }

    [Fact]
    public async Task Differing_digests_fail_the_restore_before_the_settings_are_written()
    {
        await BeginAsync();
        var target = _bench.NewCluster();
        target.Keys.AfterRestore = () => target.Keys.Set("a", "other");

        Assert.Contains("The digests of keys differ", await BackupBench.FailureAsync(_bench.RestoreAsync(target)));
        Assert.NotNull(target.Mark);
        Assert.Empty(target.Settings.Data);
    }

    [Fact]
    public async Task A_read_only_repository_is_restored_and_verified()
    {
        await BeginAsync();
        _bench.Store.On("create", () => FaultyStore.Full);

        Assert.Equal("0", await _bench.ValueAtAsync(null));
        Assert.Empty(await _bench.ProblemsAsync());
    }

    [Fact]
    public async Task A_restored_cluster_has_its_own_history_in_the_same_repository()
    {
        var first = await BeginAsync();
        var old = await _bench.WriteAsync("old");
        var heir = _bench.NewCluster();
        await _bench.ArchiveAsync(heir);
        await _bench.CreateAsync(heir);

        // The backup of the empty heir is the newest, and is passed over.
        await _bench.RestoreAsync(heir, new() { UntilMs = Latest });
        Assert.Equal("old", heir.Keys.Data["a"]);
        await _bench.CreateAsync(heir);
        var both = await _bench.WriteAsync("new", heir);

        Assert.Equal("old", await _bench.ValueAtAsync(old));
        Assert.Equal("new", await _bench.ValueAtAsync(both));
        await _bench.WriteAsync("revived");
        Assert.Contains("Several clusters", await _bench.RefusalAsync(new() { UntilMs = both }));
        Assert.Equal("old", await _bench.ValueAtAsync(both, first.Id));
        Assert.Empty(await _bench.ProblemsAsync());
    }

    private async Task<BackupSummary> BeginAsync()
    {
        _bench.Source.Keys.Fill(3);
        _bench.Source.Settings.Set("user", "admin");
        await _bench.WriteAsync("0");
        return (await _bench.CreateAsync()).Backup;
    }
}
