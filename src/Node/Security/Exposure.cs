using System.Net;
using Microsoft.Extensions.Logging;
using Trefoil.Node.Configuration;
using Trefoil.Security;

namespace Trefoil.Node.Security;

/// <summary>Checks at start what a node leaves open to its network and to other users of its machine.</summary>
internal static class Exposure
{
    /// <summary>Logs warnings. Returns why the node must not start, if it must not.</summary>
    public static string? Check(NodeConfig config, NodeSecurity security, ILogger log)
    {
        var settings = config.Security;
        string[] files =
        [
            settings.RequirePassFile, settings.UsersFile,
            .. settings.CertsDir.Length == 0 ? Array.Empty<string>()
                : [Path.Combine(settings.CertsDir, Tls.KeyFile), Path.Combine(settings.CertsDir, Tls.SecretFile)],
        ];
        foreach (var file in files.Where(file => PrivateFile.IsExposed(file) && !IsCredential(file)))
        {
            SecurityLog.Warning(log, $"other users of this machine can read '{file}'. Run chmod 600 on it");
        }

        if (!IPAddress.TryParse(config.Bind, out var bind) || IPAddress.IsLoopback(bind))
        {
            return null;
        }

        var missing = (security.Access.Users.IsOpen, security.Secrets.Contains("")) switch
        {
            (true, true) => "no credentials and no node authentication",
            (true, false) => "no credentials",
            (false, true) => "no node authentication",
            _ => null,
        };
        if (missing is not null && !settings.IsInsecure)
        {
            return Refusal(config, missing);
        }

        if (missing is not null || security.Tls is not { AcceptsPlaintext: false })
        {
            SecurityLog.Warning(log, missing is null
                ? $"{config.Bind} accepts connections without TLS, which expose passwords and data. Set certs_dir"
                : $"{config.Bind} is served with {missing}, so anyone who can reach it controls the data. "
                    + "Set requirepass and certs_dir");
        }

        return null;
    }

    /// <summary>systemd grants a service its credentials by an ACL, which looks like a right of the group.</summary>
    private static bool IsCredential(string file) =>
        Path.GetDirectoryName(file) == Environment.GetEnvironmentVariable("CREDENTIALS_DIRECTORY");

    private static string Refusal(NodeConfig config, string missing)
    {
        var hosts = config.Seeds.Select(seed => seed.Host).Append(config.Announced).Distinct();
        var verb = config.IsManaged ? "start" : "serve";
        return $"""
            refusing to listen on {config.Bind} with {missing}. To secure the cluster, run once:
                trefoil cert init {string.Join(' ', hosts)}
            Copy each directory in certs/ to its machine, and start every node with one password:
                TREFOIL_REQUIREPASS=PASSWORD trefoil {verb} --certs-dir certs/{config.Announced} ...
            On a network that you trust, pass --insecure instead.
            """;
    }
}
