using System.Text.RegularExpressions;
using Amazon.Runtime;

namespace Trefoil.Backup.Stores;

/// <summary>Where an S3 repository is and who asks for it, from its URL and the standard AWS variables.</summary>
/// <param name="Bucket">The bucket, which must exist.</param>
/// <param name="Prefix">Empty, or it ends in a slash.</param>
/// <param name="Endpoint">Null for AWS itself.</param>
/// <param name="Region">The region that requests are signed for.</param>
/// <param name="Credentials">From the variables alone, unless the SDK's chain was asked for.</param>
internal sealed partial record S3Address(string Bucket, string Prefix, Uri? Endpoint, string Region, AWSCredentials Credentials)
{
    public const string Scheme = "s3://";

    /// <summary>No message repeats what it refuses, which may hold a secret.</summary>
    public static S3Address Parse(string location, Func<string, string?> environment, bool usesChain = false)
    {
        string? Variable(string name) => environment(name)?.Trim() is { Length: > 0 } value ? value : null;

        var parts = location[Scheme.Length..].TrimEnd('/').Split('/', 2);
        if (!BucketPattern().IsMatch(parts[0]) || (parts.Length == 2 && !ObjectStores.IsName(parts[1])))
        {
            throw new BackupFailure(
                "An S3 repository is written s3://BUCKET/PREFIX. The server goes in AWS_ENDPOINT_URL, "
                + "and the login in AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY.");
        }

        var profile = usesChain ? AwsChain.ProfileSettings() : default;
        var region = Variable("AWS_REGION") ?? Variable("AWS_DEFAULT_REGION") ?? profile.Region ?? "us-east-1";
        var credentials = usesChain ? new AwsChain(location, region) : CredentialsOf(location, Variable);
        return new S3Address(
            parts[0],
            parts.Length == 2 ? parts[1] + "/" : "",
            EndpointOf(Variable("AWS_ENDPOINT_URL_S3") ?? Variable("AWS_ENDPOINT_URL") ?? profile.Endpoint),
            RegionPattern().IsMatch(region) ? region : throw new BackupFailure("AWS_REGION must be a name such as eu-west-1."),
            credentials);
    }

    public override string ToString() => $"{Scheme}{Bucket}/{Prefix}".TrimEnd('/');

    private static AWSCredentials CredentialsOf(string location, Func<string, string?> variable)
    {
        if (variable("AWS_ACCESS_KEY_ID") is not { } key || variable("AWS_SECRET_ACCESS_KEY") is not { } secret)
        {
            throw new BackupFailure(
                $"There are no credentials for {location}. Set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY. "
                + "For a profile or role, pass --aws-credential-chain.");
        }

        var token = variable("AWS_SESSION_TOKEN");
        if ((key + token).Any(c => c is <= ' ' or > '~'))
        {
            throw new BackupFailure("AWS_ACCESS_KEY_ID and AWS_SESSION_TOKEN must be printable ASCII without spaces.");
        }

        return token is null ? new BasicAWSCredentials(key, secret) : new SessionAWSCredentials(key, secret, token);
    }

    private static Uri? EndpointOf(string? text) =>
        text is null ? null
        : Uri.TryCreate(text, UriKind.Absolute, out var url) && url is { Scheme: "http" or "https", UserInfo: "", Query: "" } ? url
        : throw new BackupFailure("AWS_ENDPOINT_URL must be a URL such as https://s3.example.com:9000, without a login.");

    [GeneratedRegex(@"\A[A-Za-z0-9][A-Za-z0-9._-]{2,254}\z")]
    private static partial Regex BucketPattern();

    [GeneratedRegex(@"\A[A-Za-z0-9][A-Za-z0-9-]{0,62}\z")]
    private static partial Regex RegionPattern();
}
