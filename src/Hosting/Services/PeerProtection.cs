using System.Net;
using Microsoft.Extensions.Logging;
using Trefoil.Security;

namespace Trefoil.Hosting.Services;

/// <summary>Loads the secrets and certificates that <see cref="ClusterOptions"/> name.</summary>
internal static class PeerProtection
{
    /// <summary>The drivers' messages name the settings of a Trefoil node.</summary>
    public static string InOwnWords(string message) => message
        .Replace("rpc_port", "Raft's port", StringComparison.Ordinal)
        .Replace("certs_dir", nameof(ClusterOptions.CertsDir), StringComparison.Ordinal)
        .Replace("tls_mode is require", "this node has CertsDir", StringComparison.Ordinal);

    /// <exception cref="IOException">A file is missing or wrong.</exception>
    public static PeerSecurity Load(ClusterOptions options, ILogger log, TimeProvider time)
    {
        var warnings = new RepeatFilter(warning => ClusterLog.Warning(log, InOwnWords(warning)), time);
        if (options.CertsDir.Length == 0)
        {
            if (!IPAddress.IsLoopback(IPAddress.Parse(options.Bind)))
            {
                warnings.Warn(options.Secret.Length > 0
                    ? $"the traffic on {options.Bind} is not encrypted. Set CertsDir"
                    : $"anyone who can reach {options.Bind} controls the cluster. Set Secret or CertsDir");
            }

            return new(options.Secret) { Warn = warnings.Warn };
        }

        var tls = new Tls(options.CertsDir, TlsMode.Require, warnings.Warn, time);
        if (tls.OwnProblem(OptionRules.HostOf(options)) is { } cause)
        {
            warnings.Warn($"others will refuse {Path.Combine(options.CertsDir, Tls.CertificateFile)}: {cause}");
        }

        foreach (var file in new[] { Tls.KeyFile, Tls.SecretFile }.Select(name => Path.Combine(options.CertsDir, name))
            .Where(PrivateFile.IsExposed))
        {
            warnings.Warn($"other users of this machine can read '{file}'. Run chmod 600 on it");
        }

        var filed = PeerSecurity.ReadSecrets(options.CertsDir, options.Secret);
        return new(options.Secret.Length > 0 ? [options.Secret, .. filed] : filed) { Tls = tls, Warn = warnings.Warn };
    }
}
