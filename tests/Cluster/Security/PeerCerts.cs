using System.Security.Cryptography.X509Certificates;
using Trefoil.Cluster.Harness;
using Trefoil.Security;

namespace Trefoil.Cluster.Security;

/// <summary>A temporary directory from <c>trefoil cert init</c>, for nodes on 127.0.0.1.</summary>
internal sealed class PeerCerts : IDisposable
{
    private PeerCerts() { }

    public string Root { get; } = Directory.CreateTempSubdirectory("trefoil-test-").FullName;

    /// <summary>The value of <c>--certs-dir</c>.</summary>
    public string Node => Path.Combine(Root, "127.0.0.1");

    public string SecretFile => Path.Combine(Node, Tls.SecretFile);

    public string CaFile => Path.Combine(Node, Tls.CaFile);

    public X509Certificate2Collection Authorities => Tls.Authorities;

    private Tls Tls => field ??= new(Node, TlsMode.Require, _ => { }, TimeProvider.System);

    public static async Task<PeerCerts> CreateAsync()
    {
        var certs = new PeerCerts();
        (await Tool.TrefoilAsync("cert", "init", "--dir", certs.Root, "127.0.0.1")).Ok();
        return certs;
    }

    /// <summary>Trusts the CA, and may show the nodes' certificate.</summary>
    public SocketsHttpHandler Handler(bool asNode = false) => new()
    {
        UseProxy = false,
        SslOptions = asNode ? Tls.ClientOptions("127.0.0.1", _ => { }) : Tls.ClientOptions("127.0.0.1", Authorities, _ => { }),
    };

    public void Dispose() => Directory.Delete(Root, recursive: true);
}
