using Microsoft.Extensions.Logging;
using Trefoil.Node.Configuration;
using Trefoil.Security;

namespace Trefoil.Node.Security;

/// <summary>The users, certificates and secrets of a node or gateway.</summary>
/// <param name="Access">The users.</param>
/// <param name="Tls">Null without <c>certs_dir</c>.</param>
/// <param name="Secrets">The secret in use, empty if there is none, followed by the others that are accepted.</param>
internal sealed record NodeSecurity(AccessControl Access, Tls? Tls, IReadOnlyList<string> Secrets)
{
    /// <summary>Reads the files that the settings name; null, and the problem, if one is wrong.</summary>
    public static NodeSecurity? Load(NodeConfig config, ILoggerFactory logs, TimeProvider time, out string problem)
    {
        var (settings, log) = (config.Security, logs.CreateLogger("trefoil"));
        var (tls, filed) = ((Tls?)null, Array.Empty<string>());
        try
        {
            if (settings.CertsDir.Length > 0)
            {
                tls = new(settings.CertsDir, settings.TlsMode, warning => SecurityLog.Warning(log, warning), time);
                filed = ReadSecrets(Path.Combine(settings.CertsDir, Tls.SecretFile), config.Secret);
            }
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            problem = $"certs_dir: {error.Message}";
            return null;
        }

        string[] secrets =
        [
            .. config.Secret.Length > 0 || tls is null ? [config.Secret] : Array.Empty<string>(), .. filed,
            .. ConfigKey.SplitList(settings.AcceptedSecrets),
        ];
        var audit = logs.CreateLogger("trefoil.audit");
        var access = new AccessControl(secrets, entry => SecurityLog.Write(audit, entry), time);
        access.SetRequirePass(config["requirepass"]);
        problem = tls is null && settings.TlsMode != TlsMode.Require ? "tls_mode needs certs_dir" : "";
        return problem.Length > 0 ? null : new(access, tls, secrets);
    }

    /// <summary>The file is optional if <c>secret</c> is set.</summary>
    private static string[] ReadSecrets(string path, string configured)
    {
        string[] secrets = File.Exists(path)
            ? [.. File.ReadAllLines(path).Select(line => line.Trim()).Where(line => line.Length > 0)]
            : [];
        return secrets.Length > 0 || configured.Length > 0 ? secrets
            : throw new IOException($"'{path}' is missing or empty. Copy it from another node, or set secret");
    }
}
