using Microsoft.Extensions.Logging;
using Trefoil.KeyValue.Acl;
using Trefoil.KeyValue.Server;
using Trefoil.Node.Configuration;
using Trefoil.Security;
using Trefoil.Storage.Files;

namespace Trefoil.Node.Security;

/// <summary>The users, certificates and secrets of a node or gateway.</summary>
/// <param name="Access">The users.</param>
/// <param name="Tls">Null without <c>certs_dir</c>.</param>
/// <param name="Secrets">The secret in use, empty if there is none, followed by the others that are accepted.</param>
internal sealed record NodeSecurity(AccessControl Access, Tls? Tls, IReadOnlyList<string> Secrets)
{
    private const string StaticRefusal =
        "A static cluster reads its users from users_file. Edit it with 'trefoil user --file'";

    /// <summary>For <c>rpc_port</c> and <c>swim_port</c>.</summary>
    public required PeerSecurity Peers { get; init; }

    /// <summary>Null in a static cluster.</summary>
    public ClusterUsers? ClusterUsers { get; private init; }

    /// <summary>Null without <c>users_file</c>.</summary>
    public WatchedUsersFile? UsersFile { get; private init; }

    /// <summary>The settings with the password that a file holds; null, and the problem, if it is wrong.</summary>
    /// <remarks>One from CONFIG SET wins. It is read here so that it guards the first port that opens.</remarks>
    public static NodeConfig? WithFiledPassword(NodeConfig config, out string problem)
    {
        var complete = WithPasswordFile(config, out problem);
        try
        {
            var rewritten = complete is not null && Directory.Exists(config.DataDir)
                ? RewrittenSettings.ValueOf(new FileDisk(config.DataDir) { Access = FileAccess.Read }, "requirepass")
                : null;
            return rewritten is null ? complete
                : config with { Parameters = config.Parameters.SetItem("requirepass", rewritten) };
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            problem = $"data_dir '{config.DataDir}' cannot be used: {error.Message}";
            return null;
        }
    }

    private static NodeConfig? WithPasswordFile(NodeConfig config, out string problem)
    {
        (var path, problem) = (config.Security.RequirePassFile, "");
        try
        {
            var password = path.Length == 0 ? null : TextFile.ReadAllLines(path)[0];
            problem = password is null ? ""
                : password.Length == 0 ? $"requirepass_file '{path}' has no password on its first line"
                : config["requirepass"].Length > 0 ? "set either requirepass or requirepass_file, not both"
                : "";
            return problem.Length > 0 ? null
                : password is null ? config
                : config with { Parameters = config.Parameters.SetItem("requirepass", password) };
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            problem = $"requirepass_file '{path}' cannot be read: {error.Message}";
            return null;
        }
    }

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
                WarnOfCertificate(tls, config, log);
                filed = PeerSecurity.ReadSecrets(settings.CertsDir, config.Secret);
            }
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            problem = $"certs_dir: {error.Message}";
            return null;
        }

        var secrets = SecretsOf(config, tls, filed);
        var audit = logs.CreateLogger("trefoil.audit");
        var replicated = config.ClusterFile.Length == 0 ? new ClusterUsers() : null;
        IUserStore store = replicated is not null ? replicated : new FixedUsers(StaticRefusal);
        var access = new AccessControl(
            secrets, store, Permissions.Problem, entry => SecurityLog.Write(audit, entry), time);
        access.SetRequirePass(config["requirepass"]);
        var users = settings.UsersFile.Length > 0 ? new WatchedUsersFile(settings.UsersFile, access, log) : null;
        problem = tls is null && settings.TlsMode != TlsMode.Require ? "tls_mode needs certs_dir"
            : users is not null && config.ClusterFile.Length == 0
                ? "users_file needs cluster_file. Other clusters replicate their users: use 'trefoil user'"
            : users is not null && secrets[0].Length == 0 ? "users_file needs secret or certs_dir, for node authentication"
            : users?.Load(isFirst: true) ?? "";
        var refusals = new RepeatFilter(warning => SecurityLog.Warning(log, warning), time);
        var peers = new PeerSecurity(secrets) { Tls = tls, Warn = refusals.Warn };
        return problem.Length > 0 ? null
            : new(access, tls, secrets) { UsersFile = users, ClusterUsers = replicated, Peers = peers };
    }

    /// <summary>A cluster that had no secret gets the one in certs_dir in the same three steps as TLS.</summary>
    private static string[] SecretsOf(NodeConfig config, Tls? tls, string[] filed)
    {
        string[] others = [.. filed, .. ConfigKey.SplitList(config.Security.AcceptedSecrets)];
        return config.Secret.Length > 0 || tls is not { DialsTls: true } ? [config.Secret, .. others]
            : tls.AcceptsPlaintext ? [.. others, ""]
            : others;
    }

    private static void WarnOfCertificate(Tls tls, NodeConfig config, ILogger log)
    {
        string[] names = [config.Announced, config.AnnounceHostname];
        if (tls.OwnProblem([.. names.Where(name => name is not ("" or "0.0.0.0" or "::"))]) is { } cause)
        {
            SecurityLog.Warning(log, $"others will refuse {Path.Combine(config.Security.CertsDir, Tls.CertificateFile)}: "
                + $"{cause}. Replace it with 'trefoil cert init HOST --renew'");
        }
    }
}
