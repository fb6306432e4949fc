using System.Runtime.Versioning;
using Trefoil.Storage.Files;
using Xunit;

namespace Trefoil.Unit.Storage;

[UnsupportedOSPlatform("windows")]
public sealed class OwnerOnlyTests : IDisposable
{
    private readonly string _root = Directory.CreateTempSubdirectory("trefoil-modes-").FullName;

    public void Dispose() => Directory.Delete(_root, recursive: true);

    [Fact]
    public void A_disk_makes_its_own_files_private_and_leaves_a_directory_that_it_found()
    {
        Assert.SkipWhen(OperatingSystem.IsWindows(), "Windows has no modes");
        File.WriteAllText(Path.Combine(_root, "old"), "");
        SetMode("", "755");
        SetMode("old", "644");
        var disk = new FileDisk(_root);

        disk.CreateDirectory("a/b");
        disk.Open("a/b/new", create: true).Dispose();
        disk.Open("old", create: false).Dispose();

        Assert.Equal("755 700 700 600 600", ModesOf("", "a", "a/b", "a/b/new", "old"));
    }

    [Theory]
    [InlineData("755", "700")]
    [InlineData("2775", "2700")]
    [InlineData("1777", "1777")]
    public void A_directory_for_all_users_stays_open_but_not_what_is_in_it(string before, string after)
    {
        Assert.SkipWhen(OperatingSystem.IsWindows(), "Windows has no modes");
        Directory.CreateDirectory(Path.Combine(_root, "wal"));
        SetMode("", before);
        SetMode("wal", "755");

        OwnerOnly.CloseWithChildren(_root);

        Assert.Equal($"{after} 700", ModesOf("", "wal"));
    }

    private void SetMode(string path, string octal) =>
        File.SetUnixFileMode(Path.Combine(_root, path), (UnixFileMode)Convert.ToInt32(octal, 8));

    private string ModesOf(params string[] paths) =>
        string.Join(' ', paths.Select(path => Convert.ToString((int)File.GetUnixFileMode(Path.Combine(_root, path)), 8)));
}
