using System.Formats.Tar;
using System.Globalization;
using System.IO.Compression;
using System.Runtime.CompilerServices;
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

    /// <summary>The version that this run records, from <c>TREFOIL_RECORD_RELEASE</c>.</summary>
    public static string? Recording => Environment.GetEnvironmentVariable("TREFOIL_RECORD_RELEASE");

    /// <summary>Where build.sh builds it. It builds only the last release.</summary>
    public string Folder => Path.GetFullPath($"../../../releases/{Version}", AppContext.BaseDirectory);

    public string Program => $"{Folder}/artifacts/launcher/current/trefoil";

    /// <summary>The only release that may run beside this build. The test is skipped if it has not been built.</summary>
    public static Release LastBuilt()
    {
        Assert.SkipUnless(File.Exists(All[^1].Program), $"build.sh has not built release {All[^1].Version}");
        return All[^1];
    }

    /// <summary>The recordings of these kinds, such as <c>lone-0.5.0</c>.</summary>
    public static IEnumerable<string> Recordings(params string[] kinds) =>
        All.SelectMany(release => kinds.Select(kind => $"{kind}-{release.Version}"))
            .Where(name => File.Exists(PathOf($"{name}.tar.gz")));

    /// <summary>Level 5 brought encrypted repositories and standbys.</summary>
    public static bool IsFromLevel5(string recording) => Of(recording.Split('-')[1]).Level >= 5;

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
