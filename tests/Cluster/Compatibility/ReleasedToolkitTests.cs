using System.Formats.Tar;
using Trefoil.Cluster.Toolkit;
using Trefoil.Hosting;
using Xunit;

namespace Trefoil.Cluster.Compatibility;

/// <summary>The directories that a release of the toolkit wrote open whole.</summary>
/// <remarks>Only a release that changes their format is recorded. For that, run the first test on its build with
/// <c>TREFOIL_RECORD_RELEASE=version</c>.</remarks>
public sealed class ReleasedToolkitTests
{
    /// <summary>Commands of a megabyte each, which are enough for a snapshot.</summary>
    private const string Large = "ABCDEFGHIJKLMNOPQRST";

    /// <summary>Commands that are only in the log.</summary>
    private const string Small = "abc";

    public static TheoryData<string> Recordings =>
        Release.Recording is { } version ? [$"toolkit-{version}"] : [.. Release.Recordings("toolkit")];

    [Theory]
    [MemberData(nameof(Recordings))]
    public async Task A_group_comes_back_with_its_snapshot_and_log_and_takes_commands(string recording)
    {
        if (Release.Recording is not null)
        {
            await RecordAsync(recording);
        }

        await using var members = new Members();
        Release.Extract(recording, members.Folder);

        var all = await StartAsync(members, "Bootstrap=false");

        var texts = await Task.WhenAll(all.Select(member => member.ReadAsync()));
        Assert.All(texts, text => Assert.Equal(Large + Small, text));
        Assert.Equal(Large + Small + "z", await all[0].AppendAsync('z'));
    }

    [Theory]
    [MemberData(nameof(Recordings))]
    public async Task The_newest_directory_founds_a_new_group(string recording)
    {
        await using var members = new Members();
        var folder = members.Folder;
        Release.Extract(recording, folder);

        var newest = Enumerable.Range(0, 3).MaxBy(
            index => ClusterBackup.Export($"{folder}/{index}", new Journal(), $"{folder}/{index}.export"));
        ClusterBackup.Import($"{folder}/{newest}.export", $"{folder}/3");

        Assert.Equal(Large + Small, await (await members.StartAsync(3, Journal.Add, "Voters=1")).ReadAsync());
    }

    private static Task<Member[]> StartAsync(Members members, params string[] settings) =>
        Task.WhenAll(Enumerable.Range(0, 3).Select(index => members.StartAsync(index, Journal.Add, settings)));

    private static async Task RecordAsync(string recording)
    {
        const string Host = "127.84.0.1"; // The members will dial it in tests too, so no test uses it.
        await using var members = new Members();
        var seeds = string.Join(',', members.Ports.Take(3).Select(port => $"{Host}:{port}"));
        var all = await StartAsync(members, $"Bind={Host}", $"Seeds={seeds}");
        foreach (var letter in Large + Small)
        {
            await all[letter % 3].AppendAsync(letter, char.IsUpper(letter) ? 1_000_000 : 1);
        }

        await Task.WhenAll(all.Select(member => member.StopAsync()));
        await using var archive = Release.Record($"{recording}.tar.gz");
        await TarFile.CreateFromDirectoryAsync(members.Folder, archive, includeBaseDirectory: false);
    }
}
