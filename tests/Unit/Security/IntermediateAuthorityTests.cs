using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Trefoil.Security;
using Trefoil.Unit.Testing;
using Xunit;

namespace Trefoil.Unit.Security;

/// <summary>A ca.crt that holds an intermediate CA and no root, as cert-manager's issuers write it.</summary>
public sealed class IntermediateAuthorityTests : IDisposable
{
    private static readonly DateTimeOffset Now = TimeProvider.System.GetUtcNow();
    private static readonly X509Certificate2 Root = Issue("root", null);
    private static readonly X509Certificate2 Trusted = Issue("cluster", Root);

    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("trefoil-tls-");

    public void Dispose() => _folder.Delete(recursive: true);

    [Fact]
    public async Task Its_certificates_are_trusted_by_servers_and_clients()
    {
        var node = Node(Issue("localhost", Trusted));

        Assert.Null(node.OwnProblem("localhost"));
        Assert.True(await ShakeHandsAsync(node, node));
        Assert.False(await ShakeHandsAsync(node, node, "another.host"));
    }

    [Theory]
    [InlineData("sibling")]
    [InlineData("root")]
    [InlineData("namesake")]
    [InlineData("hidden namesake")]
    [InlineData("expired")]
    public async Task No_other_certificate_is(string kind)
    {
        var issuer = kind switch
        {
            "root" => Root,
            "expired" => Trusted,
            _ => Issue(kind == "sibling" ? kind : "cluster", Root),
        };
        var leaf = Issue("localhost", issuer, days: kind == "expired" ? -1 : 1);
        var good = Node(Issue("localhost", Trusted));
        var bad = Node(leaf, kind == "hidden namesake" ? [] : [issuer, Trusted]);

        Assert.NotNull(bad.OwnProblem("localhost"));
        Assert.False(await ShakeHandsAsync(bad, good));
        Assert.False(await ShakeHandsAsync(good, bad));
    }

    private static X509Certificate2 Issue(string name, X509Certificate2? issuer, int days = 1)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest($"CN={name}", key, HashAlgorithmName.SHA256);
        request.CertificateExtensions.Add(new X509BasicConstraintsExtension(name != "localhost", false, 0, true));
        var (from, until) = (Now.AddDays(-2), Now.AddDays(days));
        return issuer is null ? request.CreateSelfSigned(from, until)
            : request.Create(issuer, from, until, [1, .. RandomNumberGenerator.GetBytes(8)]).CopyWithPrivateKey(key);
    }

    private static async Task<bool> ShakeHandsAsync(Tls server, Tls client, string host = "localhost")
    {
        var token = TestContext.Current.CancellationToken;
        using var listener = Loopback.Listen();
        using var socket = new Socket(SocketType.Stream, ProtocolType.Tcp);
        await socket.ConnectAsync(listener.LocalEndpoint, token);
        await using var dialed = new SslStream(new NetworkStream(socket, ownsSocket: true));
        await using var accepted = new SslStream(new NetworkStream(await listener.AcceptSocketAsync(token), true));
        var ends = await Task.WhenAll(
            EndAsync(accepted, accepted.AuthenticateAsServerAsync(server.ServerOptions(_ => { }), token)),
            EndAsync(dialed, dialed.AuthenticateAsClientAsync(client.ClientOptions(host, _ => { }), token)));
        return ends is [true, true];

        static async Task<bool> EndAsync(SslStream stream, Task handshake)
        {
            try
            {
                await handshake;
                return true;
            }
            catch (Exception error) when (error is AuthenticationException or IOException)
            {
                await stream.DisposeAsync();
                return false;
            }
        }
    }

    private Tls Node(X509Certificate2 own, params X509Certificate2[] sent)
    {
        var path = _folder.CreateSubdirectory(own.Thumbprint).FullName;
        File.WriteAllText(Path.Combine(path, Tls.CaFile), Trusted.ExportCertificatePem());
        File.WriteAllLines(
            Path.Combine(path, Tls.CertificateFile), sent.Prepend(own).Select(each => each.ExportCertificatePem()));
        File.WriteAllText(Path.Combine(path, Tls.KeyFile), own.GetECDsaPrivateKey()!.ExportPkcs8PrivateKeyPem());
        return new(path, TlsMode.Require, _ => { }, TimeProvider.System);
    }
}
