using Amazon;
using Amazon.Runtime;
using Amazon.Runtime.SharedInterfaces;
using Amazon.RuntimeDependencies;
using Amazon.SecurityToken;

namespace Trefoil.Backup.Stores;

/// <summary>Assumes a role through STS, which the SDK cannot load by reflection in native code.</summary>
/// <remarks>
/// The SDK takes a registered client instead, but does not tell it the role's source credentials. So that one serves
/// only web identity tokens, whose requests are not signed.
/// </remarks>
internal sealed class AssumedRole : RefreshingAWSCredentials
{
    private readonly AssumeRoleAWSCredentials _role;
    private readonly ICoreAmazonSTS _sts;

    private AssumedRole(AssumeRoleAWSCredentials role, string region)
    {
        (_role, _sts) = (role, ClientOf(Adapt(role.SourceCredentials, region), region));
        PreemptExpiryTime = role.PreemptExpiryTime;
    }

    /// <summary>The same credentials in a form that needs no reflection.</summary>
    public static AWSCredentials Adapt(AWSCredentials found, string region)
    {
        if (found is AssumeRoleWithWebIdentityCredentials)
        {
            GlobalRuntimeDependencyRegistry.Instance.RegisterSecurityTokenServiceClient(
                ClientOf(new AnonymousAWSCredentials(), region));
        }

        return found is AssumeRoleAWSCredentials role ? new AssumedRole(role, region) : found;
    }

    protected override CredentialsRefreshState GenerateNewCredentials() =>
        StateOf(_sts.CredentialsFromAssumeRoleAuthentication(_role.RoleArn, _role.RoleSessionName, _role.Options));

    protected override async Task<CredentialsRefreshState> GenerateNewCredentialsAsync() => StateOf(
        await _sts.CredentialsFromAssumeRoleAuthenticationAsync(_role.RoleArn, _role.RoleSessionName, _role.Options));

    private static CredentialsRefreshState StateOf(AssumeRoleImmutableCredentials given) =>
        new(given, given.Expiration);

    private static AmazonSecurityTokenServiceClient ClientOf(AWSCredentials credentials, string region)
    {
        var config = new AmazonSecurityTokenServiceConfig
        {
            MaxErrorRetry = 2,
            ConnectTimeout = TimeSpan.FromSeconds(5),
            Timeout = TimeSpan.FromSeconds(10),
        };

        // The SDK finds this URL in the variables or the profile, but forgets it again unless it is assigned.
        if (config.ServiceURL is { Length: > 0 } url)
        {
            (config.ServiceURL, config.AuthenticationRegion) = (url, region);
        }
        else
        {
            config.RegionEndpoint = RegionEndpoint.GetBySystemName(region);
        }

        return new(credentials, config);
    }
}
