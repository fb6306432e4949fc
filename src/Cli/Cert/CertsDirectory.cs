using System.Net;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using Trefoil.Security;

namespace Trefoil.Cli.Cert;

/// <summary>A CA and a cluster secret, with one subdirectory per host, named after the host's first name.</summary>
internal sealed class CertsDirectory(string root, DateTimeOffset now)
{
    private const string CaKeyFile = "ca.key";
    private const int CaYears = 20;

    private static readonly string[] Loopback = ["localhost", "127.0.0.1", "::1"];

    /// <summary>Certificates begin this much earlier, for hosts whose clocks are behind.</summary>
    private static readonly TimeSpan Backdating = TimeSpan.FromDays(1);

    public string Root => root;

    /// <summary>True if <see cref="OpenAuthority"/> created the CA.</summary>
    public bool IsNew { get; private set; }

    public static bool IsHost(string name) => IPAddress.TryParse(name, out var address)
        ? address.ToString() == name && !address.Equals(IPAddress.Any) && !address.Equals(IPAddress.IPv6Any)
        : Ascii.IsValid(name) && Uri.CheckHostName(name) == UriHostNameType.Dns
            && name is not (Tls.CaFile or CaKeyFile or Tls.SecretFile);

    public string PathOf(string[] names) => Path.Combine(root, names[0].Replace(':', '_'));

    /// <summary>True if the host has a certificate that is not valid for all these names.</summary>
    public bool LacksNames(string[] names) => Issued(names) is { } old && names.Except(old.Names).Any();

    /// <summary>Loads the CA, or creates it and the secret in a directory that has neither.</summary>
    public X509Certificate2 OpenAuthority(TextWriter output)
    {
        string[] files = [Path.Combine(root, Tls.CaFile), Path.Combine(root, CaKeyFile), Path.Combine(root, Tls.SecretFile)];
        if (IsNew = !files.Any(File.Exists))
        {
            using var created = CertificateAuthority.Create(now - Backdating, now.AddYears(CaYears));
            using var key = created.GetECDsaPrivateKey()!;
            PrivateFile.Write(files[1], key.ExportPkcs8PrivateKeyPem() + "\n");
            PrivateFile.Write(files[2], RandomNumberGenerator.GetHexString(64, lowercase: true) + "\n");
            File.WriteAllText(files[0], created.ExportCertificatePem() + "\n");
            output.WriteLine($"Created a CA in {root}. Keep {files[1]} off the nodes: it signs new hosts.");
        }

        return files.FirstOrDefault(file => !File.Exists(file)) is { } missing
            ? throw new IOException($"'{missing}' is missing. Restore it, or use another --dir for a new CA.")
            : X509Certificate2.CreateFromPemFile(files[0], files[1]);
    }

    /// <summary>Writes a host's directory unless it has a certificate that stays. Returns a line for the user.</summary>
    public string Issue(X509Certificate2 authority, string[] names, int days, bool renews)
    {
        var (directory, old) = (PathOf(names), Issued(names));
        if (old is { } kept && !renews)
        {
            return kept.Until > now.UtcDateTime
                ? $"{directory}: kept, valid until {kept.Until:yyyy-MM-dd}. Pass --renew to replace it."
                : throw new IOException($"the certificate in '{directory}' has expired. Pass --renew to replace it.");
        }

        var (from, until) = (new DateTimeOffset(authority.NotBefore), new DateTimeOffset(authority.NotAfter));
        if (until <= now || from > now)
        {
            throw new IOException("the CA has expired or is not yet valid. Use another --dir for a new CA.");
        }

        (from, until) = (now - Backdating > from ? now - Backdating : from, now.AddDays(days) < until ? now.AddDays(days) : until);
        string[] all = [.. names.Union(old?.Names ?? []).Union(Loopback)];

        // A host's own copies may list a second secret or CA during a rotation.
        var (secret, trusted) = (Path.Combine(directory, Tls.SecretFile), Path.Combine(directory, Tls.CaFile));
        var authorities = File.Exists(trusted) ? File.ReadAllText(trusted) : "";
        if (!File.Exists(secret))
        {
            PrivateFile.Write(secret, File.ReadAllText(Path.Combine(root, Tls.SecretFile)));
        }

        CertificateAuthority.WriteNode(directory, authority, all, from, until);
        if (authorities.Contains(authority.ExportCertificatePem(), StringComparison.Ordinal))
        {
            File.WriteAllText(trusted, authorities);
        }

        return $"{directory}: {(old is null ? "created" : "renewed")} for {string.Join(", ", all)}, "
            + $"valid until {until.UtcDateTime:yyyy-MM-dd}";
    }

    private (string[] Names, DateTime Until)? Issued(string[] names)
    {
        var path = Path.Combine(PathOf(names), Tls.CertificateFile);
        if (!File.Exists(path))
        {
            return null;
        }

        using var certificate = X509Certificate2.CreateFromPem(File.ReadAllText(path));
        var known = certificate.Extensions.OfType<X509SubjectAlternativeNameExtension>().SelectMany(
            extension => extension.EnumerateDnsNames().Concat(extension.EnumerateIPAddresses().Select(ip => $"{ip}")));
        return ([.. known], certificate.NotAfter.ToUniversalTime());
    }
}
