using Trefoil.Cluster.Harness;
using Trefoil.Cluster.Managed;
using Xunit;

namespace Trefoil.Cluster.Compatibility;

/// <summary>The repositories that a release wrote for build/record-release.sh are restored whole.</summary>
public sealed class ReleasedBackupTests
{
    public static TheoryData<string> Plain => [.. Recordings];

    public static TheoryData<string> Encrypted => [.. Recordings.Where(Release.IsFromLevel5)];

    private static IEnumerable<string> Recordings => Release.Recordings("data", "shards", "lone", "static");

    [Theory]
    [MemberData(nameof(Plain))]
    public async Task A_backup_and_its_archive_are_restored(string recording)
    {
        using var data = new ReleasedData(recording);
        await RestoreAsync(data, "--from", data.PathOf("backups"));
    }

    [Theory]
    [MemberData(nameof(Encrypted))]
    public async Task An_encrypted_backup_and_its_archive_are_restored(string recording)
    {
        using var data = new ReleasedData(recording);
        await RestoreAsync(data, "--from", data.PathOf("encrypted"), "--key-file", data.PathOf("backup.key"));
    }

    private static async Task RestoreAsync(ReleasedData data, params string[] repository)
    {
        using var nodes = new SeededNodes("start", 1, seeds: 0);
        await SeededNodes.StartAsync(nodes.All);
        await nodes.SettledAsync();

        (await Tool.TrefoilAsync(["backup", "verify", .. repository])).Ok();
        (await Tool.TrefoilAsync(["backup", "restore", .. repository, "--node", nodes[0].Address])).Ok();

        await data.AwaitWholeAsync(nodes[0]);
    }
}
