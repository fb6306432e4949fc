using Trefoil.Backup.Runs;
using Xunit;

namespace Trefoil.Unit.Backup;

public sealed class CreateRunTests
{
    private readonly BackupBench _bench = new();

    [Fact]
    public async Task Only_the_chunks_next_to_a_change_are_uploaded_again()
    {
        _bench.Source.Keys.Fill(2500, bytes: 4000);
        List<RunProgress> progress = [];
        var first = await _bench.CreateAsync(options: new() { Progress = progress.Add });
        var same = await _bench.CreateAsync();
        _bench.Source.Keys.Set("k000100x", "inserted");
        var changed = await _bench.CreateAsync();

        Assert.InRange(first.UploadedChunks, 5, 20);
        Assert.Equal((0, 1), (same.UploadedChunks, changed.UploadedChunks));
        Assert.Equal(
            new(RunPhase.Export, "keys", 2500, 2500, first.Backup.Bytes), progress.Last(step => step.Model == "keys"));
        Assert.Equal(("20260101T120003Z", "test"), (changed.Backup.Id, changed.Backup.ClusterName));
        Assert.Equal(changed.Backup.BeginMs, _bench.Source.Reported.BackupMs);
        var target = _bench.NewCluster();
        await _bench.RestoreAsync(target);
        Assert.Equal(_bench.Source.Keys.Data, target.Keys.Data);
    }

    [Fact]
    public async Task Tiny_parts_need_no_objects_and_backups_of_one_second_get_their_own_ids()
    {
        _bench.Source.Keys.Set("a", "1");
        await _bench.CreateAsync();
        _bench.Source.Keys.Set("a", "2");
        await CreateRun.RunAsync(_bench.Repository, _bench.Source.Backup, new(), BackupBench.Cancellation);

        Assert.Equal(["backups/20260101T120001Z-2.json", "backups/20260101T120001Z.json"], _bench.Store.Data);
        Assert.Equal("2", await _bench.ValueAtAsync(null));
    }

    [Fact]
    public async Task The_rate_limit_holds_and_the_lease_is_renewed_meanwhile()
    {
        _bench.Source.Keys.Fill(300);
        _bench.Source.Keys.DuringExport = async () =>
            Assert.Contains("A backup is running", await BackupBench.FailureAsync(_bench.PruneAsync()));
        _bench.Store.Objects["chunks/other"] = [];

        var backup = (await _bench.CreateAsync(options: new() { BytesPerSecond = 1000 })).Backup;

        Assert.InRange(backup.EndMs - backup.BeginMs, backup.Bytes - 50, backup.Bytes + 50);
        Assert.Empty(_bench.Store.Names("locks/"));
    }

    [Fact]
    public async Task An_interruption_at_any_step_leaves_no_backup_or_a_whole_one()
    {
        var interrupted = 0;
        for (var isDone = false; !isDone; interrupted++)
        {
            var bench = new BackupBench();
            bench.Source.Keys.Fill(3);
            bench.Source.Points.Fill(4);
            bench.Store.DieAfter(interrupted);
            isDone = await Record.ExceptionAsync(() => bench.CreateAsync()) is null;
            bench.Store.Hook = null;
            if (isDone || (await bench.ListAsync()).Backups.Count > 0)
            {
                Assert.Empty(await bench.ProblemsAsync());
            }

            await bench.CreateAsync();
            Assert.Empty(await bench.ProblemsAsync());
        }

        Assert.True(interrupted > 10);
    }

    [Theory]
    [InlineData("create chunks/")]
    [InlineData("create backups/")]
    [InlineData("created backups/")]
    public async Task An_outage_is_waited_out_and_a_lost_answer_makes_no_second_backup(string step)
    {
        _bench.Source.Keys.Fill(3);
        var end = _bench.Now + 100_000;
        _bench.Store.On(step, () => _bench.Now < end ? FaultyStore.Outage : Task.CompletedTask);

        await _bench.CreateAsync();

        Assert.Single((await _bench.ListAsync()).Backups);
        Assert.Empty(await _bench.ProblemsAsync());
        Assert.Equal(["Waiting for the repository. mem: does not answer.", "mem: answers again."], _bench.Said);
    }

    [Theory]
    [InlineData(true, "the disk is full")]
    [InlineData(false, "does not answer")]
    public async Task A_full_disk_or_a_lasting_outage_is_named(bool isFull, string expected)
    {
        _bench.Source.Keys.Fill(3);
        _bench.Store.On("create chunks/", () => isFull ? FaultyStore.Full : FaultyStore.Outage);

        Assert.Contains(expected, await BackupBench.FailureAsync(_bench.CreateAsync()));
        Assert.StartsWith("identity/", Assert.Single(_bench.Store.Names("")), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_repository_that_never_answered_is_given_up_soon()
    {
        _bench.Store.Hook = _ => FaultyStore.Outage;
        var began = _bench.Now;

        Assert.Contains("does not answer", await BackupBench.FailureAsync(_bench.ListAsync()));
        Assert.InRange(_bench.Now - began, 0, 5000);
    }
}
