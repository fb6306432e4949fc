using System.Collections.Concurrent;
using System.Security.Cryptography.X509Certificates;
using Trefoil.Security;

namespace Trefoil.Unit.Drivers;

/// <summary>A CA, and the security of nodes with good and bad certificates. Their warnings go to one list.</summary>
internal sealed class PeerCertificates : IDisposable
{
    private static readonly DateTimeOffset Now = TimeProvider.System.GetUtcNow();

    private readonly DirectoryInfo _root = Directory.CreateTempSubdirectory("trefoil-test-");
    private readonly X509Certificate2 _authority = NewAuthority();
    private int _nodes;

    public ConcurrentQueue<string> Warnings { get; } = [];

    /// <param name="kind">A <c>tls_mode</c>, "none", or a flaw: "expired", "foreign" or "misnamed".</param>
    /// <param name="secrets">By default one that all share.</param>
    public PeerSecurity Node(string kind = "require", params string[] secrets)
    {
        var directory = Path.Combine(_root.FullName, $"{++_nodes}");
        using var foreign = NewAuthority();
        CertificateAuthority.WriteNode(
            directory, kind == "foreign" ? foreign : _authority, [kind == "misnamed" ? "other.test" : "127.0.0.1"],
            Now.AddDays(-2), Now.AddDays(kind == "expired" ? -1 : 1));
        File.WriteAllText(Path.Combine(directory, Tls.CaFile), _authority.ExportCertificatePem());
        var mode = Enum.TryParse<TlsMode>(kind, ignoreCase: true, out var named) ? named : TlsMode.Require;
        return new(secrets.Length > 0 ? secrets : ["secret"])
        {
            Tls = kind == "none" ? null : new(directory, mode, Warnings.Enqueue, TimeProvider.System),
            Warn = Warnings.Enqueue,
        };
    }

    public bool Warned(string text) => Warnings.Any(warning => warning.Contains(text, StringComparison.Ordinal));

    public void Dispose()
    {
        _authority.Dispose();
        _root.Delete(recursive: true);
    }

    private static X509Certificate2 NewAuthority() => CertificateAuthority.Create(Now.AddDays(-3), Now.AddDays(3));
}
