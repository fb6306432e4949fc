namespace Trefoil.Backup.Stores;

internal static class ObjectStores
{
    /// <summary>The store for a path. Nothing is read or created before the first call to it.</summary>
    /// <exception cref="BackupFailure">The location is malformed.</exception>
    public static IObjectStore Open(string location) =>
        string.IsNullOrWhiteSpace(location) || location.Any(char.IsControl) || location.Contains("://", StringComparison.Ordinal)
            ? throw new BackupFailure("The repository must be a directory or s3://BUCKET/PREFIX.")
            : new DirectoryStore(location, TimeProvider.System);

    /// <summary>Names also come from stored manifests, so one that would leave the repository is refused.</summary>
    internal static string Checked(string name) =>
        name.Split('/').All(part => part is [not '.', ..] && !part.Any(c => c is '\\' or ':' || char.IsControl(c)))
            ? name
            : throw new BackupFailure($"'{Printable(name)}' is not the name of an object in a repository.");

    /// <summary>The empty name is the whole store.</summary>
    internal static string CheckedFolder(string folder) => folder.Length == 0 ? "" : Checked(folder.TrimEnd('/')) + "/";

    internal static string Printable(string text) => string.Concat(text.Take(300).Select(c => char.IsControl(c) ? '?' : c));
}
