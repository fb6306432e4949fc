using System.CommandLine;
using System.Security.Cryptography;
using Trefoil.Client;

namespace Trefoil.Cli.Connections;

/// <summary>The password and TLS options for the server that an import reads, or an export writes.</summary>
internal sealed class SourceLogin(string side = "source")
{
    public const string Variable = "TREFOILCLI_SOURCE_AUTH";

    private readonly string _variable = VariableOf(side);

    public Option<string> PasswordFile { get; } = ConnectionOptions.Text(
        $"--{side}-password-file", "FILE", $"The {side}'s password. Default: the URL's, or ${VariableOf(side)}.");

    public Option<string> CaFile { get; } = ConnectionOptions.Text(
        $"--{side}-cacert", "FILE", $"Use TLS to the {side}, and trust this CA.");

    /// <summary>Combines the options with what the source's URL says.</summary>
    public (ClusterClientOptions Login, string? Problem) Read(
        ParseResult parsed, string user, string urlPassword, bool usesTls)
    {
        var path = parsed.GetValue(PasswordFile);
        try
        {
            var other = urlPassword.Length > 0 ? urlPassword : Environment.GetEnvironmentVariable(_variable) ?? "";
            var password = path is null ? other : ConnectionOptions.ReadPassword(path);
            path = parsed.GetValue(CaFile);
            var login = new ClusterClientOptions
            {
                User = user,
                Password = () => password,
                UseTls = usesTls,
                Dialer = AuthorityFile.DialerOf(path),
            };
            return (login, null);
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException or ArgumentException
            or CryptographicException)
        {
            return (new(), $"'{path}' cannot be used: {error.Message}");
        }
    }

    private static string VariableOf(string side) => $"TREFOILCLI_{side.ToUpperInvariant()}_AUTH";
}
