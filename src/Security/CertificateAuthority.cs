using System.Net;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace Trefoil.Security;

/// <summary>Makes a cluster's CA and its node certificates, with P-256 keys.</summary>
internal static class CertificateAuthority
{
    private const string ServerAuthentication = "1.3.6.1.5.5.7.3.1";
    private const string ClientAuthentication = "1.3.6.1.5.5.7.3.2";

    /// <summary>A self-signed CA with its key.</summary>
    public static X509Certificate2 Create(DateTimeOffset from, DateTimeOffset until)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var name = $"Trefoil CA {RandomNumberGenerator.GetHexString(8, lowercase: true)}";
        return Request(name, key, isAuthority: true).CreateSelfSigned(from, until);
    }

    /// <summary>Writes the files that <see cref="Tls"/> reads, for a node with these names and addresses.</summary>
    public static void WriteNode(
        string directory, X509Certificate2 authority, IEnumerable<string> hosts, DateTimeOffset from, DateTimeOffset until)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var (request, names) = (Request("Trefoil node", key, isAuthority: false), new SubjectAlternativeNameBuilder());
        foreach (var host in hosts)
        {
            if (IPAddress.TryParse(host, out var address))
            {
                names.AddIpAddress(address);
            }
            else
            {
                names.AddDnsName(host);
            }
        }

        request.CertificateExtensions.Add(names.Build());
        request.CertificateExtensions.Add(X509AuthorityKeyIdentifierExtension.CreateFromCertificate(authority, true, false));
        request.CertificateExtensions.Add(
            new X509EnhancedKeyUsageExtension([new(ServerAuthentication), new(ClientAuthentication)], false));
        using var certificate = request.Create(authority, from, until, [0x40, .. RandomNumberGenerator.GetBytes(15)]);
        PrivateFile.Write(Path.Combine(directory, Tls.KeyFile), key.ExportPkcs8PrivateKeyPem() + "\n");
        File.WriteAllText(Path.Combine(directory, Tls.CertificateFile), certificate.ExportCertificatePem() + "\n");
        File.WriteAllText(Path.Combine(directory, Tls.CaFile), authority.ExportCertificatePem() + "\n");
    }

    private static CertificateRequest Request(string name, ECDsa key, bool isAuthority)
    {
        var request = new CertificateRequest($"CN={name}", key, HashAlgorithmName.SHA256);
        var usage = isAuthority ? X509KeyUsageFlags.KeyCertSign | X509KeyUsageFlags.CrlSign : X509KeyUsageFlags.DigitalSignature;
        request.CertificateExtensions.Add(new X509BasicConstraintsExtension(isAuthority, false, 0, true));
        request.CertificateExtensions.Add(new X509KeyUsageExtension(usage, true));
        request.CertificateExtensions.Add(new X509SubjectKeyIdentifierExtension(request.PublicKey, false));
        return request;
    }
}
