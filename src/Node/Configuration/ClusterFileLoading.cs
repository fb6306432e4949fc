using Trefoil.Security;
using Trefoil.Sharding;

namespace Trefoil.Node.Configuration;

/// <summary>Adds the file system to <see cref="ClusterFile"/>, whose own assembly performs no I/O.</summary>
internal static class ClusterFileLoading
{
    extension(ClusterFile)
    {
        /// <summary>Reads a cluster file from disk. One that cannot be read gives an error, not an exception.</summary>
        /// <param name="path">Of the TOML file.</param>
        /// <param name="self">Overrides the file's <c>node_id</c>, so that all nodes may share one file.</param>
        public static ClusterFileResult Load(string path, string? self = null) =>
            ClusterFile.Load(path, TextFile.ReadAllText, self);
    }
}
