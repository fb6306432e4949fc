using Trefoil.Backup.Repository;
using Trefoil.Backup.Runs;
using Trefoil.Backup.Standby;
using Xunit;
using static Trefoil.Unit.Backup.BackupBench;

namespace Trefoil.Unit.Backup;

/// <summary>Lineages, wrong clocks, and stores that are not what they seem.</summary>
public sealed class HistoryTests
{
    private const long Latest = RestoreRequest.Latest;

    private BackupBench _bench = new();

    private FakeCluster Source => _bench.Source;

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task After_a_promotion_the_promoted_cluster_is_restored_and_kept(bool isNoted)
    {
        var standby = await PairAsync();
        await _bench.CreateAsync();
        var before = await _bench.ArchiveAsync();
        _bench.Follow(standby, Source);
        await _bench.PromoteAsync(standby, isNoted);
        var after = await _bench.WriteAsync("new", standby);

        Assert.Equal("new", await _bench.ValueAtAsync(Latest));
        Assert.Equal("new", await _bench.ValueAtAsync(after));
        Assert.Equal("old", await _bench.ValueAtAsync(before));
        Assert.Equal("old", await _bench.ValueAtAsync(Latest, of: Source));
        Assert.Empty((await _bench.CheckAsync()).Problems);
        Assert.Equal([standby.Id, Source.Id], (await _bench.PruneAsync()).Kept.Select(backup => backup.ClusterId));
        Assert.Equal("new", await _bench.ValueAtAsync(Latest));
        await _bench.CreateAsync(standby);
        Assert.Equal(standby.Id, Assert.Single((await _bench.PruneAsync()).Kept).ClusterId);
    }

    [Fact]
    public async Task A_new_standby_follows_a_promoted_cluster_that_has_no_backup_since()
    {
        var promoted = await PairAsync();
        await _bench.PromoteAsync(promoted, isNoted: true);
        var choice = new SourceChoice(_bench.Repository, new(7, 7), Cancellation);
        Assert.Contains("has taken over", await FailureAsync(choice.ChooseAsync(new())));

        await _bench.WriteAsync("new", promoted);

        Assert.Equal(promoted.Id, (await choice.ChooseAsync(new()))?.ClusterId);
    }

    [Fact]
    public async Task A_source_that_goes_on_after_a_promotion_that_was_not_noted_must_be_chosen_or_not()
    {
        var standby = await PairAsync();
        await _bench.PromoteAsync(standby, isNoted: false);
        await _bench.WriteAsync("west", standby);
        await _bench.WriteAsync("east");

        var refusal = await _bench.RefusalAsync(new() { UntilMs = Latest });

        Assert.Matches($"(?s)--cluster:.*{Source.Id}.*{standby.Id}.*continues {Source.Id}", refusal);
        Assert.Contains("--cluster", Assert.Single((await _bench.CheckAsync()).Problems));
        Assert.Equal(2, (await _bench.PruneAsync()).Kept.Count);
        Assert.Equal("west", await _bench.ValueAtAsync(Latest, of: standby));
        Assert.Contains("does not name exactly one", await _bench.RefusalAsync(new() { Cluster = "test" }));
    }

    [Fact]
    public async Task A_segment_that_cannot_be_read_does_not_hide_a_takeover()
    {
        var standby = await PairAsync();
        await _bench.SwitchOverAsync(Source, standby);
        await _bench.WriteAsync("new", standby);
        _bench.Store.Cold[_bench.Store.Names($"archive/{standby.Id}")[^1]] = true;

        Assert.Contains("--cluster", await _bench.RefusalAsync(new() { UntilMs = Latest }));
    }

    [Fact]
    public async Task The_repository_of_a_replaced_source_names_its_successor()
    {
        await BeginAsync();
        var standby = _bench.NewCluster();
        _bench.Follow(standby, Source);
        await _bench.PromoteAsync(standby, isNoted: true);

        Assert.Contains($"{standby.Id} has taken over", await _bench.RefusalAsync(new() { UntilMs = Latest }));
        Assert.Single((await _bench.PruneAsync()).Kept);
        Assert.Equal("old", await _bench.ValueAtAsync(Latest, of: Source));
    }

    [Fact]
    public async Task Each_time_comes_from_the_cluster_that_was_active_through_a_switchover_and_back()
    {
        var (active, standby) = (Source, await PairAsync());
        List<long> times = [];
        foreach (var value in "012")
        {
            await _bench.ArchiveAsync(standby);
            times.Add(await _bench.WriteAsync($"{value}", active));
            Assert.Equal($"{value}", await _bench.ValueAtAsync(Latest));
            await _bench.ArchiveAsync(standby);
            await _bench.SwitchOverAsync(active, standby);
            (active, standby) = (standby, active);
        }

        Assert.Equal(["0", "1", "2"], await Task.WhenAll(times.Select(time => _bench.ValueAtAsync(time))));
    }

    [Fact]
    public async Task A_restored_cluster_replaces_the_lost_one()
    {
        await BeginAsync();
        var heir = _bench.NewCluster();
        await _bench.RestoreAsync(heir, new() { UntilMs = Latest });
        heir.Keys.Set("a", "new");
        await _bench.CreateAsync(heir);

        Assert.Equal("new", await _bench.ValueAtAsync(Latest));
        Assert.Equal(heir.Id, (await _bench.ListAsync()).Clusters[0].Successor);
    }

    [Theory]
    [InlineData(86_400)]
    [InlineData(-86_400)]
    public async Task A_machine_with_a_wrong_clock_changes_no_order_and_no_time(int seconds)
    {
        _bench.Machine.Offset = TimeSpan.FromSeconds(seconds);
        await BeginAsync();
        _bench.Machine.Offset = TimeSpan.Zero;
        var before = await _bench.WriteAsync("wanted");
        await _bench.WriteAsync("mistake");
        _bench.Machine.Offset = TimeSpan.FromSeconds(seconds);
        var newest = (await _bench.CreateAsync()).Backup;
        await _bench.ArchiveAsync();

        Assert.Equal(_bench.Now - 1000, newest.BeginMs);
        Assert.Equal("wanted", await _bench.ValueAtAsync(before));
        Assert.Equal(TimeSpan.Zero, (await _bench.CheckAsync()).Lag);
        Assert.Equal(2, (await _bench.PruneAsync(new() { KeepWithin = TimeSpan.FromHours(1) })).Kept.Count);
        Assert.Equal(newest.Id, Assert.Single((await _bench.PruneAsync()).Kept).Id);
    }

    [Fact]
    public async Task A_backup_without_an_order_comes_before_the_backups_that_saw_it_and_after_the_others()
    {
        await AsFirstFormatAsync("misdated", shiftMs: 86_400_000);
        Source.Keys.Set("a", "new");
        await _bench.CreateAsync();
        Assert.Equal("new", await _bench.ValueAtAsync(Latest));

        _bench = new();
        await _bench.CreateAsync();
        await AsFirstFormatAsync("later", shiftMs: 0);
        Assert.Equal("later", await _bench.ValueAtAsync(Latest));

        async Task AsFirstFormatAsync(string value, long shiftMs)
        {
            Source.Keys.Set("a", value);
            var made = await _bench.Repository.ReadManifestAsync((await _bench.CreateAsync()).Backup.Id, Cancellation);
            var ms = made.BeginMs + shiftMs;
            _bench.Store.Damage(Layout.Manifest(made.Id), "missing");
            _bench.Store.Damage(_bench.Store.Names(Layout.Receipts)[^1], "missing");
            _bench.Store.Objects[Layout.Manifest(UnixTime.Id(ms))] =
                new Manifest(1, UnixTime.Id(ms), "test", Source.Id, ms, ms, 1, made.Models).Encode();
        }
    }

    [Fact]
    public async Task The_archive_of_a_standby_does_not_hide_that_its_sources_has_stopped()
    {
        var standby = await PairAsync();
        _bench.Pass(40);
        await _bench.ArchiveAsync(standby);

        Assert.Contains("more than 30 s", Assert.Single((await _bench.CheckAsync()).Problems));
    }

    [Fact]
    public async Task A_standbys_own_archive_has_the_time_that_it_has_applied()
    {
        var standby = _bench.NewCluster();
        Source.Keys.Set("a", "old");
        _bench.Pass();
        _bench.Follow(standby, Source);
        var appliedMs = _bench.Now;
        await _bench.ArchiveAsync(standby);
        await _bench.CreateAsync(standby);
        _bench.Pass(38);
        var end = await _bench.ArchiveAsync(standby);

        Assert.Equal(appliedMs, (await _bench.RestoreAsync(_bench.NewCluster(), new() { UntilMs = Latest })).RecoveryPointMs);
        Assert.Equal(appliedMs, (await _bench.RestoreAsync(_bench.NewCluster())).RecoveryPointMs);
        Assert.Equal(appliedMs, (await _bench.CheckAsync()).ThroughMs);
        Assert.Contains(
            $"end of the archive, {UnixTime.Text(appliedMs)}", await _bench.RefusalAsync(new() { UntilMs = end - 1 }));

        _bench.Follow(standby, Source);
        await _bench.ArchiveAsync(standby);
        Assert.Contains("may lack some", await _bench.RefusalAsync(new() { UntilMs = end }));
        var named = await _bench.RestoreAsync(_bench.NewCluster(), new() { UntilMs = end, Cluster = standby.Id });
        Assert.Equal(appliedMs, named.RecoveryPointMs);
    }

    [Fact]
    public async Task A_prune_from_a_fast_clock_sees_the_lease_of_a_backup()
    {
        await BeginAsync();
        var fast = new BackupRepository(_bench.Store, new WrongClock(_bench.Clock) { Offset = TimeSpan.FromMinutes(3) });
        Source.Points.DuringExport = async () => Assert.Contains(
            "A backup is running", await FailureAsync(Pruner.PruneAsync(fast, new() { Keep = 1 }, Cancellation)));

        await _bench.CreateAsync();

        Assert.Equal(2, (await _bench.ListAsync()).Backups.Count);
    }

    [Fact]
    public async Task A_backup_whose_chunk_is_gone_when_its_manifest_is_written_fails()
    {
        Source.Keys.Fill(3);
        _bench.Store.On("created backups/", () => _bench.Store.DeleteAsync(_bench.Store.Names("chunks/")[0], Cancellation));

        Assert.Contains("No backup was made", await FailureAsync(_bench.CreateAsync()));
        Assert.Empty(_bench.Store.Data);
    }

    [Fact]
    public async Task The_archiver_waits_for_an_unmounted_volume()
    {
        await BeginAsync();
        var (volume, backMs) = (_bench.Store.Objects, _bench.Now + 12_000);
        var below = _bench.Store.Objects = [];
        _bench.Store.Hook = _ => Task.FromResult(_bench.Store.Objects = _bench.Now < backMs ? below : volume);

        await _bench.WriteAsync("new");

        Assert.Empty(below);
        Assert.Equal("new", await _bench.ValueAtAsync(Latest));
    }

    [Theory]
    [InlineData(false, "is gone from mem:")]
    [InlineData(true, "now has another repository")]
    public async Task The_archiver_ends_if_its_repository_is_replaced(bool isByAnother, string expected)
    {
        await BeginAsync();
        _bench.Store.Objects = isByAnother ? new() { [Layout.Identity + "other"] = [] } : [];
        var run = ArchiveRun.RunAsync(_bench.Repository, Source.Backup, new(), Cancellation);

        Assert.Contains(expected, await FailureAsync(_bench.WriteAsync("new")));
        Assert.Contains(expected, await FailureAsync(run));
        Assert.Empty(_bench.Store.Data);
    }

    [Fact]
    public async Task Two_repositories_at_one_location_have_their_own_holds_and_a_moved_one_keeps_its_own()
    {
        var id = await _bench.Repository.IdAsync(Cancellation);

        Assert.NotEqual(id, await new BackupBench().Repository.IdAsync(Cancellation));
        Assert.Equal(id, await _bench.Reopen(null).IdAsync(Cancellation));
    }

    [Fact]
    public async Task The_check_finds_a_hole_in_the_archive_until_a_backup_has_passed_it()
    {
        await BeginAsync();
        await _bench.WriteAsync("lost");
        _bench.Store.Damage(_bench.Store.Names("archive/")[^1], "missing");
        for (var count = 0; count <= ClusterArchive.LeadSegments; count++)
        {
            await _bench.ArchiveAsync();
        }

        Assert.Contains("000000000003 is missing", Assert.Single((await _bench.CheckAsync()).Problems));
        await _bench.CreateAsync();
        Assert.Empty((await _bench.CheckAsync()).Problems);
    }

    [Theory]
    [InlineData("truncated", false)]
    [InlineData("truncated", true)]
    [InlineData("flipped", false)]
    [InlineData("cold", false)]
    [InlineData("missing", false)]
    public async Task A_chunk_that_is_known_to_be_bad_fails_the_check_and_is_uploaded_again(string how, bool isEncrypted)
    {
        _bench = new(key: isEncrypted ? new(new byte[32], "key") : null);
        Source.Points.Fill(3);
        await BeginAsync();
        var chunk = _bench.Store.Names("chunks/")[0];
        if (how == "cold")
        {
            _bench.Store.Cold[chunk] = true;
        }
        else
        {
            _bench.Store.Damage(chunk, how);
        }

        if (how == "flipped")
        {
            Assert.Empty((await _bench.CheckAsync()).Problems);
            Assert.Single(await _bench.ProblemsAsync());
        }

        Assert.Contains(chunk, Assert.Single((await _bench.CheckAsync()).Problems));
        Assert.Equal(1, (await _bench.CreateAsync()).UploadedChunks);

        Assert.Empty((await _bench.CheckAsync()).Problems);
        Assert.Empty(await _bench.ProblemsAsync());
        Assert.Empty(_bench.Store.Names(Layout.Findings));
        _bench.Store.On("read chunks/", () => FaultyStore.Full);
        Assert.Equal(0, (await _bench.CreateAsync()).UploadedChunks);
    }

    [Fact]
    public async Task The_check_finds_a_missing_segment_behind_many_that_only_look_wrong()
    {
        await BeginAsync();
        for (var count = 0; count < 30; count++)
        {
            await _bench.ArchiveAsync();
        }

        var names = _bench.Store.Names("archive/");
        Array.ForEach(names, name => _bench.Store.Objects[Layout.Findings + name] = []);
        _bench.Store.Damage(names[^2], "missing");

        Assert.Contains($"{names[^2]} is missing", Assert.Single((await _bench.CheckAsync()).Problems));
    }

    [Fact]
    public async Task Old_segments_that_cannot_be_read_stop_no_restore_of_the_newest_data()
    {
        await BeginAsync();
        Source.Keys.Lose("a", "new");
        await _bench.ArchiveAsync();
        Array.ForEach(_bench.Store.Names("archive/"), name => _bench.Store.Cold[name] = true);
        for (var count = 0; count <= ClusterArchive.LeadSegments; count++)
        {
            await _bench.ArchiveAsync();
        }

        await _bench.CreateAsync();
        await _bench.ArchiveAsync();

        Assert.Equal("new", await _bench.ValueAtAsync(Latest));
        Assert.Empty((await _bench.CheckAsync()).Problems);
    }

    [Fact]
    public async Task A_cluster_whose_manifests_are_lost_counts_until_a_prune_names_another()
    {
        await BeginAsync();
        var other = (await _bench.CreateAsync(_bench.NewCluster())).Backup;
        _bench.Store.Damage(Layout.Manifest(other.Id), "missing");
        await _bench.PruneAsync();
        Assert.Contains(other.ClusterId, await _bench.RefusalAsync(new() { UntilMs = Latest }));

        await _bench.PruneAsync(new() { Keep = 1, Cluster = Source.Id });

        Assert.Equal("old", await _bench.ValueAtAsync(Latest));
    }

    [Fact]
    public async Task A_prune_keeps_the_newest_whole_backup_beside_a_newer_broken_one()
    {
        await _bench.CreateAsync();
        Source.Points.Fill(3);
        await _bench.CreateAsync();
        _bench.Store.Damage(_bench.Store.Names("chunks/")[0], "missing");

        Assert.Equal(2, (await _bench.PruneAsync()).Kept.Count);
    }

    [Fact]
    public async Task The_loss_of_the_newest_manifest_is_noticed_by_its_receipt_or_else_by_the_cluster()
    {
        await BeginAsync();
        Source.Keys.Set("a", "new");
        var manifest = Layout.Manifest((await _bench.CreateAsync()).Backup.Id);
        _bench.Store.Damage(manifest, "missing");
        await _bench.PruneAsync();

        Assert.Contains($"{manifest} is missing", await _bench.RefusalAsync(new() { UntilMs = Latest }));
        Assert.Contains($"{manifest} is missing", Assert.Single(await _bench.ProblemsAsync()));
        Assert.Contains($"{manifest} is missing", Assert.Single((await _bench.CheckAsync()).Problems));
        await _bench.ArchiveAsync();
        Assert.Equal("new", await _bench.ValueAtAsync(Latest));

        _bench.Store.Damage(_bench.Store.Names(Layout.Receipts)[^1], "missing");
        Assert.Contains("is gone from", Assert.Single((await _bench.CheckAsync(Source)).Problems));
        await _bench.CreateAsync();
        Assert.Empty((await _bench.CheckAsync(Source)).Problems);
    }

    [Fact]
    public async Task An_archiver_does_not_reuse_the_numbers_of_lost_segments_that_a_backup_would_skip()
    {
        await BeginAsync();
        for (var count = 0; count < 2 * ClusterArchive.LeadSegments; count++)
        {
            await _bench.ArchiveAsync();
        }

        await _bench.CreateAsync();
        var names = _bench.Store.Names("archive/");
        Array.ForEach(names[2..], name => _bench.Store.Damage(name, "missing"));
        _bench.Reopen(null);

        await _bench.WriteAsync("new");

        Assert.Empty(_bench.Store.Names("archive/").Intersect(names[2..]));
        Assert.Contains("cannot cross a gap", await _bench.RefusalAsync(new() { UntilMs = Latest }));
    }

    private async Task BeginAsync()
    {
        await _bench.WriteAsync("old");
        await _bench.CreateAsync();
        await _bench.ArchiveAsync();
    }

    /// <summary>Both clusters have a backup and an archive in the one repository. Returns the standby.</summary>
    private async Task<FakeCluster> PairAsync()
    {
        await BeginAsync();
        var standby = _bench.NewCluster();
        _bench.Follow(standby, Source);
        await _bench.ArchiveAsync(standby);
        await _bench.CreateAsync(standby);
        await _bench.ArchiveAsync(standby);
        return standby;
    }
}
