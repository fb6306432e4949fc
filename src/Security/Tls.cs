using System.Net.Security;
using System.Security.Authentication;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace Trefoil.Security;

/// <summary>The steps by which a running cluster switches to TLS, one rolling restart each.</summary>
internal enum TlsMode
{
    /// <summary>Listeners take TLS and plaintext; outgoing connections are plaintext.</summary>
    Accept,

    /// <summary>Listeners take both; outgoing connections use TLS.</summary>
    Prefer,

    /// <summary>Only TLS.</summary>
    Require,
}

/// <summary>A node's or gateway's certificates, from a directory. Changed files apply to new connections. Any thread.</summary>
internal sealed class Tls
{
    public const string CaFile = "ca.crt";
    public const string CertificateFile = "node.crt";
    public const string KeyFile = "node.key";

    /// <summary>The cluster's secret on the first line, and other accepted ones below it.</summary>
    public const string SecretFile = "cluster.secret";

    private static readonly TimeSpan ReloadInterval = TimeSpan.FromSeconds(1);

    private readonly string _directory;
    private readonly TimeProvider _time;
    private readonly Action<string> _warn;
    private readonly Lock _gate = new();
    private Material _material;
    private string _lastRead;
    private long _checkedAt;

    /// <exception cref="IOException">A file is missing or wrong; the message names it.</exception>
    public Tls(string directory, TlsMode mode, Action<string> warn, TimeProvider time)
    {
        HomeVariable.Ensure();
        (_directory, Mode, _warn, _time, _checkedAt) = (directory, mode, warn, time, time.GetTimestamp());
        var files = ReadFiles();
        (_material, _lastRead) = (Parse(files), string.Concat(files));
        Dialer = DialsTls ? new(() => Authorities, new RepeatFilter(warn, time).Warn) : null;
    }

    public TlsMode Mode { get; }

    public bool AcceptsPlaintext => Mode != TlsMode.Require;

    public bool DialsTls => Mode != TlsMode.Accept;

    /// <summary>For connections to other nodes' RESP and HTTP ports; null while those are plaintext.</summary>
    public TlsDialer? Dialer { get; }

    /// <summary>This node's certificate.</summary>
    public X509Certificate2 Certificate => Current.Context.TargetCertificate;

    /// <summary>The CA certificates that peers must chain to.</summary>
    public X509Certificate2Collection Authorities => Current.Authorities;

    private Material Current
    {
        get
        {
            lock (_gate)
            {
                if (_time.GetElapsedTime(_checkedAt) >= ReloadInterval)
                {
                    _checkedAt = _time.GetTimestamp();
                    Reload();
                }

                return _material;
            }
        }
    }

    /// <summary>Options for one accepted connection.</summary>
    /// <param name="refused">If set, the client needs a certificate from the CA, and this is told why one is refused.</param>
    public SslServerAuthenticationOptions ServerOptions(Action<string>? refused = null)
    {
        var material = Current;
        return new()
        {
            ServerCertificateContext = material.Context,
            EnabledSslProtocols = SslProtocols.None,
            AllowRenegotiation = false,
            ClientCertificateRequired = refused is not null,
            CertificateChainPolicy = refused is null ? null : Trusting(material.Authorities),
            RemoteCertificateValidationCallback = refused is null ? null : Judge("", refused),
        };
    }

    /// <summary>Options for one connection to another node, with this node's certificate.</summary>
    /// <param name="host">The name or address that the server's certificate must have.</param>
    /// <param name="refused">Told why the server's certificate is refused.</param>
    public SslClientAuthenticationOptions ClientOptions(string host, Action<string> refused)
    {
        var material = Current;
        var options = ClientOptions(host, material.Authorities, refused);
        options.ClientCertificateContext = material.Context;
        return options;
    }

    /// <summary>Options for a client without a certificate. Without authorities it trusts the system's.</summary>
    public static SslClientAuthenticationOptions ClientOptions(
        string host, X509Certificate2Collection? authorities, Action<string> refused) => new()
        {
            TargetHost = host,
            CertificateChainPolicy = authorities is null ? null : Trusting(authorities),
            RemoteCertificateValidationCallback = Judge(host, refused),
        };

    /// <summary>Why others would refuse this node's certificate under these names; null if they would not.</summary>
    public string? OwnProblem(params string[] hosts)
    {
        var material = Current;
        var certificate = material.Context.TargetCertificate;
        using var chain = new X509Chain { ChainPolicy = Trusting(material.Authorities) };
        chain.ChainPolicy.ExtraStore.AddRange(material.Context.IntermediateCertificates.ToArray());
        var wrong = hosts.FirstOrDefault(
            host => Uri.CheckHostName(host) == UriHostNameType.Unknown || !certificate.MatchesHostname(host));
        return !chain.Build(certificate) && !ReachesAuthority(chain)
            ? Cause("", certificate, chain, SslPolicyErrors.RemoteCertificateChainErrors)
            : wrong is null ? null
            : Cause(wrong, certificate, null, SslPolicyErrors.RemoteCertificateNameMismatch);
    }

    private static X509ChainPolicy Trusting(X509Certificate2Collection authorities)
    {
        var policy = new X509ChainPolicy
        {
            TrustMode = X509ChainTrustMode.CustomRootTrust,
            RevocationMode = X509RevocationMode.NoCheck,
            DisableCertificateDownloads = true,
        };
        policy.CustomTrustStore.AddRange(authorities);
        return policy;
    }

    private static RemoteCertificateValidationCallback Judge(string host, Action<string> refused) =>
        (_, certificate, chain, errors) =>
        {
            if (chain is not null && ReachesAuthority(chain))
            {
                (errors, chain) = (errors & ~SslPolicyErrors.RemoteCertificateChainErrors, null);
            }

            if (errors != SslPolicyErrors.None)
            {
                refused(Cause(host, certificate as X509Certificate2, chain, errors));
            }

            return errors == SslPolicyErrors.None;
        };

    /// <summary>
    /// .NET trusts only self-signed roots. A chain through a listed intermediate CA is valid too, if its only fault is
    /// that it ends in no known root.
    /// </summary>
    private static bool ReachesAuthority(X509Chain chain) =>
        chain.ChainPolicy.TrustMode == X509ChainTrustMode.CustomRootTrust && chain.ChainStatus.Length > 0
        && chain.ChainStatus.All(
            one => one.Status is X509ChainStatusFlags.PartialChain or X509ChainStatusFlags.UntrustedRoot)
        && chain.ChainElements.Skip(1).Any(element => chain.ChainPolicy.CustomTrustStore.Any(
            authority => authority.RawDataMemory.Span.SequenceEqual(element.Certificate.RawDataMemory.Span)));

    private static string Cause(string host, X509Certificate2? certificate, X509Chain? chain, SslPolicyErrors errors)
    {
        var status = chain?.ChainStatus.Aggregate(X509ChainStatusFlags.NoError, (all, one) => all | one.Status) ?? 0;
        return certificate is null ? "no certificate was presented"
            : (status & (X509ChainStatusFlags.UntrustedRoot | X509ChainStatusFlags.PartialChain
                | X509ChainStatusFlags.NotSignatureValid)) != 0 ? "the certificate is not signed by a trusted CA"
            : status.HasFlag(X509ChainStatusFlags.NotTimeValid) ? "the certificate or its CA has expired or is not yet "
                + $"valid (the certificate ends {certificate.NotAfter.ToUniversalTime():u})"
            : errors.HasFlag(SslPolicyErrors.RemoteCertificateNameMismatch) ? $"the certificate is not valid for the name {host}"
            : $"the certificate is invalid ({status})";
    }

    /// <summary>A half-written or wrong set of files leaves the last good one in use.</summary>
    private void Reload()
    {
        var read = "";
        try
        {
            var files = ReadFiles();
            if ((read = string.Concat(files)) != _lastRead)
            {
                _material = Parse(files);
            }
        }
        catch (IOException error) when (read != _lastRead)
        {
            _warn($"{error.Message}; the previous certificates stay in use");
        }
        catch (IOException)
        {
            // Reported already.
        }

        _lastRead = read;
    }

    private string[] ReadFiles() => Array.ConvertAll([CaFile, CertificateFile, KeyFile], name =>
    {
        var path = Path.Combine(_directory, name);
        try
        {
            return File.ReadAllText(path);
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            throw new IOException($"'{path}' cannot be read: {error.Message} 'trefoil cert init' creates it", error);
        }
    });

    private Material Parse(string[] files)
    {
        try
        {
            X509Certificate2Collection authorities = [], chain = [];
            authorities.ImportFromPem(files[0]);
            chain.ImportFromPem(files[1]);
            using var ephemeral = X509Certificate2.CreateFromPem(files[1], files[2]);

            // Windows' TLS cannot use a key that exists only in memory.
            var certificate = X509CertificateLoader.LoadPkcs12(ephemeral.Export(X509ContentType.Pkcs12), null);
            return authorities.Count == 0 ? throw new CryptographicException($"{CaFile} has no PEM certificate")
                : new(authorities, SslStreamCertificateContext.Create(certificate, chain, offline: true));
        }
        catch (Exception error) when (error is CryptographicException or ArgumentException)
        {
            throw new IOException(
                $"{CaFile}, {CertificateFile} or {KeyFile} in '{_directory}' is unusable: {error.Message}", error);
        }
    }

    private sealed record Material(X509Certificate2Collection Authorities, SslStreamCertificateContext Context);
}
