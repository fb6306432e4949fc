using Trefoil.Cli;
using Trefoil.Cli.Cert;
using Trefoil.Cli.Output;
using Trefoil.Security;
using Xunit;

namespace Trefoil.Unit.Cli;

public sealed class CertCommandTests : IDisposable
{
    private readonly string _root = Directory.CreateTempSubdirectory("trefoil-certs-").FullName;

    public void Dispose() => Directory.Delete(_root, recursive: true);

    [Fact]
    public async Task Each_host_gets_its_names_and_the_secret_but_not_the_key_of_the_CA()
    {
        var (code, text) = await InitAsync("db1.example,10.0.0.1", "10.0.0.2");

        Assert.Equal(ExitCodes.Ok, code);
        Assert.Contains("--seeds db1.example:6379,10.0.0.2:6379", text, StringComparison.Ordinal);
        var host = Path.Combine(_root, "db1.example");
        Assert.Equal(["ca.crt", "cluster.secret", "node.crt", "node.key"], Directory.GetFiles(host).Select(Path.GetFileName).Order());
        var certificate = new Tls(host, TlsMode.Require, Assert.Fail, TimeProvider.System).Certificate;
        Assert.All(["db1.example", "10.0.0.1", "localhost", "127.0.0.1", "::1"], name => Assert.True(certificate.MatchesHostname(name)));
        Assert.False(certificate.MatchesHostname("10.0.0.2"));
        Assert.Equal(Read("db1.example/cluster.secret"), Read("10.0.0.2/cluster.secret"));
        Assert.All(
            ["ca.key", "cluster.secret", "10.0.0.2/node.key", "10.0.0.2/cluster.secret"],
            file => Assert.False(PrivateFile.IsExposed(Path.Combine(_root, file))));
    }

    [Fact]
    public async Task Another_run_adds_hosts_and_replaces_a_certificate_only_on_request()
    {
        await InitAsync("a,alias");
        var (authority, secret, certificate) = (Read("ca.crt"), Read("cluster.secret"), Read("a/node.crt"));

        Assert.Equal(ExitCodes.Ok, (await InitAsync("a", "b")).Code);
        Assert.Equal(ExitCodes.Usage, (await InitAsync("a,other")).Code);
        Assert.Equal((authority, secret, certificate), (Read("b/ca.crt"), Read("b/cluster.secret"), Read("a/node.crt")));

        Assert.Contains("renewed for a, other, alias,", (await InitAsync("a,other", "--renew")).Text, StringComparison.Ordinal);
        Assert.NotEqual(certificate, Read("a/node.crt"));
        Assert.Equal((authority, secret), (Read("a/ca.crt"), Read("a/cluster.secret")));

        File.Delete(Path.Combine(_root, "ca.key"));
        Assert.Contains("ca.key' is missing", (await InitAsync("c")).Text, StringComparison.Ordinal);
        Assert.Equal(authority, Read("ca.crt"));
    }

    [Fact]
    public async Task An_expired_certificate_is_not_kept()
    {
        var earlier = new CertsDirectory(_root, TimeProvider.System.GetUtcNow().AddDays(-3));
        using var authority = earlier.OpenAuthority(TextWriter.Null);
        earlier.Issue(authority, ["a"], days: 1, renews: false);

        var (code, text) = await InitAsync("a");

        Assert.Equal(ExitCodes.Failed, code);
        Assert.Contains("has expired. Pass --renew", text, StringComparison.Ordinal);
        Assert.Equal(ExitCodes.Ok, (await InitAsync("a", "--renew")).Code);
    }

    [Theory]
    [InlineData("../a")]
    [InlineData("a:6379")]
    [InlineData("a,")]
    [InlineData("0.0.0.0")]
    [InlineData("ca.key")]
    [InlineData("a", "a")]
    [InlineData("a", "--days", "0")]
    public async Task Bad_input_writes_nothing(params string[] arguments)
    {
        Assert.Equal(ExitCodes.Usage, (await InitAsync(arguments)).Code);
        Assert.Empty(Directory.GetFileSystemEntries(_root));
    }

    private string Read(string file) => File.ReadAllText(Path.Combine(_root, file));

    private async Task<(int Code, string Text)> InitAsync(params string[] arguments)
    {
        using var text = new StringWriter();
        return (await CommandLine.RunAsync(["cert", "init", "--dir", _root, .. arguments], text, text), text.ToString());
    }
}
