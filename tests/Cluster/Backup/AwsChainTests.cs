using Trefoil.Cluster.Harness;
using Xunit;
using static Trefoil.Cluster.Backup.Recovery;

namespace Trefoil.Cluster.Backup;

/// <summary><c>--aws-credential-chain</c>, only ever against <see cref="AwsMock"/>.</summary>
public sealed class AwsChainTests : IDisposable
{
    private readonly AwsMock _aws = new();

    private string Container => $"AWS_CONTAINER_CREDENTIALS_FULL_URI={_aws.Url}/container";

    public void Dispose() => _aws.Dispose();

    [Fact]
    public async Task A_profile_and_its_region_are_used_only_on_request()
    {
        _aws.Write("credentials", "[default]\naws_access_key_id = OWN\naws_secret_access_key = s\n");
        _aws.Write("config", "[default]\nregion = eu-west-2\n");

        var without = await _aws.ListAsync(usesChain: false, Container);
        Assert.Contains("--aws-credential-chain", without.Error, StringComparison.Ordinal);
        Assert.Empty(_aws.Heard);

        AssertListed(await _aws.ListAsync(usesChain: true));
        Assert.Equal(["s3 OWN eu-west-2"], _aws.Heard.Distinct());
    }

    [Fact]
    public async Task Each_role_of_a_profile_is_assumed_with_the_credentials_before_it()
    {
        _aws.Write("credentials", "[base]\naws_access_key_id = OWN\naws_secret_access_key = s\n");
        _aws.Write("config", """
            [profile first]
            role_arn = arn:aws:iam::1:role/first
            source_profile = base
            [profile second]
            role_arn = arn:aws:iam::1:role/second
            source_profile = first
            region = eu-west-3
            """);

        AssertListed(await _aws.ListAsync(usesChain: true, "AWS_PROFILE=second"));

        Assert.Equal(
            [
                "AssumeRole OWN eu-west-3 arn:aws:iam::1:role/first",
                "AssumeRole ISSUED1 eu-west-3 arn:aws:iam::1:role/second",
                "s3 ISSUED2 eu-west-3",
            ],
            _aws.Heard.Distinct());
    }

    [Fact]
    public async Task A_web_identity_token_is_exchanged_and_its_refusal_is_named()
    {
        AssertListed(await ListWithTokenAsync("valid"));
        Assert.Equal(
            ["AssumeRoleWithWebIdentity unsigned arn:aws:iam::1:role/pod valid", "s3 ISSUED1 us-east-1"],
            _aws.Heard.Distinct());

        AssertFails(await ListWithTokenAsync("expired"), "Cannot get AWS credentials", "Not this token");
    }

    [Fact]
    public async Task A_container_gives_credentials()
    {
        AssertListed(await _aws.ListAsync(usesChain: true, Container));

        Assert.Equal(["container", "s3 ISSUED1 us-east-1"], _aws.Heard.Distinct());
    }

    [Fact]
    public async Task Credentials_near_their_end_are_renewed_within_a_run()
    {
        _aws.Lifetime = TimeSpan.FromSeconds(30);
        _aws.Write("credentials", "[base]\naws_access_key_id = OWN\naws_secret_access_key = s\n");
        _aws.Write("config", "[default]\nrole_arn = arn:aws:iam::1:role/backup\nsource_profile = base\n");

        AssertListed(await _aws.ListAsync(usesChain: true));

        Assert.True(_aws.Heard.Distinct().Count(call => call.StartsWith("s3 ISSUED", StringComparison.Ordinal)) > 1);
    }

    [Fact]
    public async Task Missing_credentials_and_a_missing_profile_are_named()
    {
        AssertFails(await _aws.ListAsync(usesChain: true), "There are no credentials for s3://bucket/a", "AWS_PROFILE");
        AssertFails(await _aws.ListAsync(usesChain: true, "AWS_PROFILE=absent"), "\"absent\" profile");
        Assert.Empty(_aws.Heard);
    }

    /// <summary>The mock's bucket is empty.</summary>
    private static void AssertListed(ToolResult result) => AssertFails(result, "has no complete backup");

    private Task<ToolResult> ListWithTokenAsync(string token) => _aws.ListAsync(
        usesChain: true, "AWS_ROLE_ARN=arn:aws:iam::1:role/pod",
        $"AWS_WEB_IDENTITY_TOKEN_FILE={_aws.Write("token", token)}");
}
