namespace Trefoil.Cli.Backup;

/// <summary>How a verb gets into its repository.</summary>
/// <param name="KeyFile">Null for a plain repository.</param>
/// <param name="UsesAwsChain">S3's credentials come from the AWS SDK's default chain.</param>
internal readonly record struct RepositoryAccess(string? KeyFile, bool UsesAwsChain);
