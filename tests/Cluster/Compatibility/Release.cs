using System.Formats.Tar;
using System.Globalization;
using System.IO.Compression;
using System.Runtime.CompilerServices;
using Trefoil.Cluster.Harness;
using Xunit;

namespace Trefoil.Cluster.Compatibility;

/// <summary>A line of releases.txt.</summary>
internal sealed record Release(string Version, int Level)
{
    public static IReadOnlyList<Release> All { get; } =
    [
        .. File.ReadLines(PathOf("releases.txt")).Where(line => !line.StartsWith('#')).Select(line => line.Split(' '))
            .Select(words => new Release(words[0], int.Parse(words[2], CultureInfo.InvariantCulture))),
    ];

    /// <summary>Those that build.sh builds: the newest, and all for the soak.</summary>
    public static TheoryData<string> BuiltVersions =>
        [.. All.TakeLast(Soak.Times(1, All.Count)).Select(release => release.Version)];

    /// <summary>Those of <see cref="BuiltVersions"/> that have the toolkit.</summary>
    public static TheoryData<string> BuiltToolkits =>
        [.. BuiltVersions.Select(row => row.Data).Where(version => Of(version).Level > 2)];

    /// <summary>Level 1 has no <c>trefoil start</c> and no backups. Its data is in the unit tests.</summary>
    public static TheoryData<string> ManagedVersions =>
        [.. All.Where(release => release.Level > 1).Select(release => release.Version)];

    /// <summary>Level 3 brought <c>--shards auto</c> and the toolkit.</summary>
    public static TheoryData<string> VersionsFromLevel3 =>
        [.. All.Where(release => release.Level > 2).Select(release => release.Version)];

    /// <summary>The version that this run records, from <c>TREFOIL_RECORD_RELEASE</c>.</summary>
    public static string? Recording => Environment.GetEnvironmentVariable("TREFOIL_RECORD_RELEASE");

    /// <summary>Its executable, once build.sh has built it.</summary>
    public string Program => Path.GetFullPath(
        $"../../../releases/{Version}/artifacts/launcher/current/trefoil", AppContext.BaseDirectory);

    public static Release Of(string version) => All.Single(release => release.Version == version);

    /// <summary>Unpacks <c>NAME.tar.gz</c>, which a release has written.</summary>
    public static void Extract(string name, string folder)
    {
        using var tar = new GZipStream(File.OpenRead(PathOf($"{name}.tar.gz")), CompressionMode.Decompress);
        TarFile.ExtractToDirectory(tar, folder, overwriteFiles: false);
    }

    /// <summary>Creates a gzipped file. It fails if that exists, because a recording never changes.</summary>
    public static Stream Record(string name) =>
        new GZipStream(new FileStream(PathOf(name), FileMode.CreateNew), CompressionLevel.SmallestSize);

    /// <summary>A path from the folder of the compatibility tests.</summary>
    public static string PathOf(string name, [CallerFilePath] string here = "") =>
        Path.Combine(Path.GetDirectoryName(here)!, name);
}
