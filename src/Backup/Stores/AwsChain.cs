using Amazon.Runtime;
using Amazon.Runtime.CredentialManagement;
using Amazon.Runtime.Credentials;
using Amazon.S3;

namespace Trefoil.Backup.Stores;

/// <summary>The credentials that the AWS SDK's default chain finds, which it renews before they expire.</summary>
/// <remarks>Nothing is looked for before the first request. Every failure is a <see cref="BackupFailure"/>.</remarks>
internal sealed class AwsChain(string location, string region) : AWSCredentials
{
    private readonly Lock _gate = new();
    private AWSCredentials? _source;
    private volatile bool _hasWorked;

    /// <summary>The region and the S3 endpoint of the selected profile. Either may be null.</summary>
    public static (string? Region, string? Endpoint) ProfileSettings()
    {
        try
        {
            var name = DefaultAWSCredentialsIdentityResolver.GetProfileName();
            new CredentialProfileStoreChain().TryGetProfile(name, out var profile);
            return (profile?.Region?.SystemName, new AmazonS3Config().ServiceURL is { Length: > 0 } url ? url : null);
        }
        catch (Exception error) when (error is not OutOfMemoryException)
        {
            throw new BackupFailure(
                $"Cannot read the AWS profile: {TextOf(error)}. Check AWS_PROFILE and the files in ~/.aws.");
        }
    }

    public override ImmutableCredentials GetCredentials()
    {
        try
        {
            return Noted(Source().GetCredentials());
        }
        catch (Exception error) when (error is not BackupFailure)
        {
            throw Explain(error);
        }
    }

    public override async Task<ImmutableCredentials> GetCredentialsAsync()
    {
        try
        {
            return Noted(await Source().GetCredentialsAsync());
        }
        catch (Exception error) when (error is not BackupFailure)
        {
            throw Explain(error);
        }
    }

    private static string TextOf(Exception error) => ObjectStores.Printable(error.Message).TrimEnd('.', ' ');

    private static IEnumerable<Exception> Causes(Exception? error)
    {
        for (; error is not null; error = error.InnerException)
        {
            yield return error;
        }
    }

    private static bool IsOutage(Exception error) => error switch
    {
        AmazonServiceException refusal => (int)refusal.StatusCode is 429 or >= 500,
        HttpRequestException request => (int?)request.StatusCode is null or 429 or >= 500,
        _ => error is TimeoutException or OperationCanceledException,
    };

    private ImmutableCredentials Noted(ImmutableCredentials credentials)
    {
        _hasWorked = true;
        return credentials;
    }

    private AWSCredentials Source()
    {
        lock (_gate)
        {
            return _source ??= AssumedRole.Adapt(Find(), region);
        }
    }

    private AWSCredentials Find()
    {
        try
        {
            return DefaultAWSCredentialsIdentityResolver.GetCredentials();
        }
        catch (AmazonClientException error) when (error.GetType() == typeof(AmazonClientException))
        {
            throw new BackupFailure(
                $"There are no credentials for {location}. The AWS SDK found none in the variables, a web identity "
                + "token, the profile, the container or the instance. Set AWS_PROFILE, or give this machine a role.");
        }
    }

    /// <summary>A renewal that fails is waited out like an outage, since the same source has worked before.</summary>
    private BackupFailure Explain(Exception error)
    {
        var first = Causes(error).LastOrDefault(cause => cause is AmazonServiceException { ErrorCode: not null })
            ?? error.GetBaseException();
        var reason = first == error ? TextOf(error) : $"{TextOf(error)}: {TextOf(first)}";
        return new($"Cannot get AWS credentials for {location}: {reason}. Check the profile or role.", error)
        {
            IsTransient = _hasWorked || Causes(error).Any(IsOutage),
        };
    }
}
