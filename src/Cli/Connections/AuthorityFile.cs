using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Trefoil.Security;

namespace Trefoil.Cli.Connections;

/// <summary>A file of trusted CAs. Each connection reads it again, so a running verb outlasts a change of the CA.</summary>
internal sealed class AuthorityFile
{
    private readonly string _path;
    private volatile X509Certificate2Collection _authorities;

    private AuthorityFile(string path) => (_path, _authorities) = (path, Read(path));

    /// <summary>Null without a path. It throws if the file cannot be used now.</summary>
    public static TlsDialer? DialerOf(string? path) => path is null ? null : new(new AuthorityFile(path).Current);

    private static X509Certificate2Collection Read(string path)
    {
        X509Certificate2Collection authorities = [];
        authorities.ImportFromPemFile(path);
        return authorities.Count > 0 ? authorities : throw new IOException("It has no PEM certificate.");
    }

    private X509Certificate2Collection Current()
    {
        try
        {
            // A pipe has no length, and reading it again could block.
            return _authorities = new FileInfo(_path).Length > 0 ? Read(_path) : _authorities;
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException or CryptographicException)
        {
            return _authorities; // The file is missing or half written.
        }
    }
}
