namespace Trefoil.Backup.Stores;

internal static class ObjectStores
{
    /// <summary>The store for a path or an <c>s3://</c> URL. Nothing is read or created before the first call to it.</summary>
    /// <exception cref="BackupFailure">The location is malformed, or the AWS variables are.</exception>
    public static IObjectStore Open(string location, bool usesAwsChain = false) =>
        location.StartsWith(S3Address.Scheme, StringComparison.OrdinalIgnoreCase)
            ? new S3Store(
                S3Address.Parse(location, Environment.GetEnvironmentVariable, usesAwsChain), TimeProvider.System)
        : string.IsNullOrWhiteSpace(location) || location.Any(char.IsControl)
            || location.Contains("://", StringComparison.Ordinal) || location.StartsWith("s3:", StringComparison.OrdinalIgnoreCase)
            ? throw new BackupFailure("The repository must be a directory or s3://BUCKET/PREFIX.")
        : usesAwsChain
            ? throw new BackupFailure("--aws-credential-chain is for S3. Leave it out for a directory.")
        : new DirectoryStore(location, TimeProvider.System);

    /// <summary>Names also come from stored manifests, so one that would leave the repository is refused.</summary>
    internal static string Checked(string name) =>
        IsName(name) ? name : throw new BackupFailure($"'{Printable(name)}' is not the name of an object in a repository.");

    /// <summary>Listings leave out what is not a name, such as the files of other programs that begin with a dot.</summary>
    internal static bool IsName(string name) =>
        name.Split('/').All(part => part is [not '.', ..] && !part.Any(c => c is '\\' or ':' || char.IsControl(c)));

    /// <summary>The empty name is the whole store.</summary>
    internal static string CheckedFolder(string folder) => folder.Length == 0 ? "" : Checked(folder.TrimEnd('/')) + "/";

    internal static string Printable(string text) => string.Concat(text.Take(300).Select(c => char.IsControl(c) ? '?' : c));
}
