using Trefoil.Hosting;
using Xunit;

namespace Trefoil.Cluster.Toolkit;

public sealed class ExportTests
{
    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_new_group_has_the_state_and_higher_tokens_and_takes_no_old_member(bool isRunning)
    {
        await using var members = new Members();
        var file = $"{members.Folder}/locks.export";
        var old = await members.StartAsync(0..3, Locks.AddWithJob);
        await old[0].DoAsync("lock A");
        await (isRunning ? old[1].Locks().ExportAsync(file, Cancellation) : Task.CompletedTask);
        var first = await old.LeaderAsync();
        await first.StopAsync();
        var lastToken = (await old.Except([first]).LeaderAsync()).Token();
        await Task.WhenAll(old.Select(member => member.StopAsync()));
        if (!isRunning)
        {
            ClusterBackup.Export($"{members.Folder}/0", new Locks(new()), file);
        }

        ClusterBackup.Import(file, $"{members.Folder}/3");
        var survivor = await members.StartAsync(0, Locks.AddWithJob, "RequestTimeout=00:00:01");
        var founder = await members.StartAsync(3, Locks.AddWithJob);
        var early = founder.DoAsync("lock B");
        await founder.BecomesAsync("Unhealthy: the imported group has 1 of 3 voters");
        await founder.LogsAsync("belongs to another group");
        await Assert.ThrowsAsync<TimeoutException>(survivor.HolderAsync);
        Assert.Equal((false, 0), (early.IsCompleted, founder.Token()));
        Member[] fresh = [founder, .. await members.StartAsync(4..6, Locks.AddWithJob)];

        Assert.Equal("A", await early);
        Assert.Equal(["A", "A", "A"], await fresh.HoldersAsync());
        Assert.True((await fresh.LeaderAsync()).Token() > lastToken);
    }

    [Fact]
    public async Task Tokens_rise_when_one_file_is_imported_twice()
    {
        await using var members = new Members();
        var file = $"{members.Folder}/locks.export";
        await (await members.StartAsync(0, Locks.Add, "Voters=1")).Locks().ExportAsync(file, Cancellation);

        Assert.True(await ImportAsync(1) < await ImportAsync(2));

        async Task<long> ImportAsync(int index)
        {
            ClusterBackup.Import(file, $"{members.Folder}/{index}", "second");
            var group = await members.StartAsync(
                index..(index + 1), Locks.AddWithJob, "Voters=1", "Name=second", "Seeds=");
            return (await group.LeaderAsync()).Token();
        }
    }

    [Fact]
    public async Task Wrong_files_directories_and_versions_are_refused()
    {
        await using var members = new Members();
        var (file, used, unused) = ($"{members.Folder}/locks.export", $"{members.Folder}/0", $"{members.Folder}/1");
        var member = await members.StartAsync(0, Locks.Add, "Voters=1");
        await member.DoAsync("free");
        await Assert.ThrowsAsync<IOException>(() => member.Locks().ExportAsync($"{unused}/file", Cancellation));
        Refused("is in use", () => ClusterBackup.Export(used, new Locks(new()), file));
        await member.StopAsync();

        var old = new Locks(new()) { Code = "old" };
        Refused("is not the DataDir", () => ClusterBackup.Export(unused, old, file));
        Assert.Contains(
            "Apply threw", Assert.Throws<InvalidOperationException>(() => ClusterBackup.Export(used, old, file)).Message);
        Refused("There is no file", () => ClusterBackup.Import(file, unused));
        ClusterBackup.Export(used, old, file, acceptOtherOutcomes: true);
        Refused("Import into an empty directory", () => ClusterBackup.Import(file, used));
        var whole = File.ReadAllBytes(file);
        foreach (var wrong in new byte[][] { [], whole[..^1], [.. whole, 10], File.ReadAllBytes($"{used}/member") })
        {
            File.WriteAllBytes(file, wrong);
            Refused("is not an export", () => ClusterBackup.Import(file, unused));
        }

        Assert.False(Directory.Exists(unused));

        static void Refused(string why, Action call) => Assert.Contains(why, Assert.Throws<IOException>(call).Message);
    }
}
