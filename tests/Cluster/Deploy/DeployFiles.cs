using System.Runtime.CompilerServices;

namespace Trefoil.Cluster.Deploy;

/// <summary>The shipped files in <c>deploy/</c>.</summary>
internal static class DeployFiles
{
    public static string PathOf(string relative) => Path.GetFullPath(Path.Combine(Here(), "../../../deploy", relative));

    /// <summary>What follows <paramref name="prefix"/> on each line that begins with it.</summary>
    public static string[] Values(string relative, string prefix) =>
    [
        .. File.ReadLines(PathOf(relative)).Where(line => line.StartsWith(prefix, StringComparison.Ordinal))
            .Select(line => line[prefix.Length..]),
    ];

    private static string Here([CallerFilePath] string file = "") => Path.GetDirectoryName(file)!;
}
