using System.CommandLine;
using System.Security.Cryptography;
using Trefoil.Client;

namespace Trefoil.Cli.Connections;

/// <summary>The password and TLS options for the server that an import reads.</summary>
internal sealed class SourceLogin
{
    public const string Variable = "TREFOILCLI_SOURCE_AUTH";

    public Option<string> PasswordFile { get; } = ConnectionOptions.Text(
        "--source-password-file", "FILE", $"The source's password. Default: the URL's, or ${Variable}.");

    public Option<string> CaFile { get; } = ConnectionOptions.Text(
        "--source-cacert", "FILE", "Use TLS to the source, and trust this CA.");

    /// <summary>Combines the options with what the source's URL says.</summary>
    public (ClusterClientOptions Login, string? Problem) Read(
        ParseResult parsed, string user, string urlPassword, bool usesTls)
    {
        var path = parsed.GetValue(PasswordFile);
        try
        {
            var other = urlPassword.Length > 0 ? urlPassword : Environment.GetEnvironmentVariable(Variable) ?? "";
            var password = path is null ? other : ConnectionOptions.ReadPassword(path);
            path = parsed.GetValue(CaFile);
            var login = new ClusterClientOptions
            {
                User = user,
                Password = () => password,
                UseTls = usesTls,
                TlsAuthorities = path is null ? null : ConnectionOptions.ReadAuthorities(path),
            };
            return (login, null);
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException or ArgumentException
            or CryptographicException)
        {
            return (new(), $"'{path}' cannot be used: {error.Message}");
        }
    }
}
