using Trefoil.Cluster.Harness;
using Trefoil.Cluster.Verbs;
using Xunit;
using static Trefoil.Cluster.Backup.Recovery;

namespace Trefoil.Cluster.Backup;

/// <summary>Signals, a terminal and full disks, on one node.</summary>
[Interop]
public sealed class BackupVerbTests
{
    [Fact]
    public async Task A_backup_that_is_interrupted_or_fills_its_disk_says_so()
    {
        using var repository = new TestRepository();
        await using var site = await Site.StartAsync(1);
        await FixedData.WriteAsync(site, bulkKeys: 400);

        AssertFails(await repository.RunAsync("list", null), repository.Location, "Check the path");
        using var slow = repository.Start("create", site, "--rate-limit", "1k");
        await slow.SaysAsync("backing up keys");
        AssertFails(await slow.TerminateAsync(), "interrupted");
        AssertFails(await repository.RunAsync("list", null), "has no complete backup");

        using var terminal = new PseudoTerminal(
            $"stty cols 100 rows 30; {Tool.Trefoil} backup create --to {repository.Location} {string.Join(' ', site.Options)}");
        await terminal.TypeAsync("", "BACKUP", "backup complete");
        Assert.Equal(0, await terminal.ExitCodeAsync());

        var small = Directory.CreateDirectory(Path.Combine(repository.Folder, "small")).FullName;
        AssertFails(await OnSmallDiskAsync(small, "64k", ["backup", "create", "--to", small, .. site.Options]), small, "full");
    }

    [Fact]
    [Trait(Soak.Trait, Soak.Only)]
    public async Task A_drill_that_is_interrupted_or_fills_its_disk_says_so_and_cleans_up()
    {
        using var repository = new TestRepository();
        await using (var site = await Site.StartAsync(1))
        {
            await FixedData.WriteAsync(site, bulkKeys: 30_000);
            await repository.JsonAsync("create", site);
        }

        var folder = Path.Combine(repository.Folder, "drill");
        using var drill = repository.Start("drill", null, "--nodes", "3", "--dir", folder);
        await drill.SaysAsync("checking");
        var pids = Directory.GetFiles(folder, "pid", SearchOption.AllDirectories).Select(File.ReadAllText).ToList();
        AssertFails(await drill.TerminateAsync(), "interrupted");
        Assert.Empty(Directory.GetFileSystemEntries(folder));
        Assert.Equal([false, false, false], pids.Select(pid => Path.Exists($"/proc/{pid.Trim()}/fd/1")));

        AssertFails(
            await OnSmallDiskAsync(folder, "16m", "backup", "drill", "--from", repository.Location, "--dir", folder),
            "the drill failed", "the disk is full");
    }

    /// <summary>Runs trefoil with a file system of this size on a folder, which no other process sees.</summary>
    private static async Task<ToolResult> OnSmallDiskAsync(string folder, string size, params string[] arguments)
    {
        string[] mounted = ["-rm", "sh", "-c", $"mount -t tmpfs -o size={size} tmpfs \"$0\" && exec \"$@\"", folder];
        var probe = await Tool.RunAsync("unshare", [.. mounted, "true"]);
        Assert.SkipWhen(probe.ExitCode != 0, "mount namespaces are not permitted here: " + probe.Error.Trim());
        return await Tool.RunLongAsync("unshare", [.. mounted, Tool.Trefoil, .. arguments]);
    }
}
