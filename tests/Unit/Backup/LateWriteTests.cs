using Trefoil.Backup;
using Trefoil.Backup.Models;
using Trefoil.Backup.Runs;
using Xunit;

namespace Trefoil.Unit.Backup;

public sealed class LateWriteTests
{
    [Fact]
    public async Task A_write_just_before_the_restore_mark_is_in_force_refuses_the_restore_and_takes_the_mark_back()
    {
        var bench = new BackupBench();
        bench.Source.Keys.Set("a", "0");
        await bench.CreateAsync();
        var target = bench.NewCluster();

        var failure = await Assert.ThrowsAsync<BackupFailure>(() => RestoreRun.RunAsync(
            bench.Repository, target.Backup with { State = new LateWriter(target) }, new(),
            TestContext.Current.CancellationToken));

        Assert.Matches("not empty.*Nothing was written", failure.Message);
        Assert.Equal((null, "late"), (target.Mark, Assert.Single(target.Keys.Data).Key));
    }

    private sealed class LateWriter(FakeCluster cluster) : IClusterState
    {
        public Task WriteRestoreMarkAsync(string? mark, CancellationToken cancellation)
        {
            cluster.Keys.Set("late", "1");
            return cluster.WriteRestoreMarkAsync(mark, cancellation);
        }

        public Task<string?> ReadRestoreMarkAsync(CancellationToken cancellation) =>
            cluster.ReadRestoreMarkAsync(cancellation);

        public Task WriteOriginAsync(Lineage origin, CancellationToken cancellation) =>
            cluster.WriteOriginAsync(origin, cancellation);

        public Task<long> NoteBackupAsync(ulong repository, long beginMs, CancellationToken cancellation) =>
            cluster.NoteBackupAsync(repository, beginMs, cancellation);

        public Task ReportAsync(BackupReport report, CancellationToken cancellation) =>
            cluster.ReportAsync(report, cancellation);
    }
}
