using System.Security.Cryptography;
using System.Text;
using Trefoil.KeyValue.Server.Admin;
using Trefoil.Primitives;
using Trefoil.Security;

namespace Trefoil.Node.Configuration;

/// <summary>The security directives of a redis.conf. Each is either honoured or prevents startup.</summary>
/// <remarks>They are checked against the final settings, since a flag or variable can satisfy them.</remarks>
internal static class RedisConfSecurity
{
    private const string Remove = "Then remove this line";

    private static readonly string[] Stems =
        ["pass", "auth", "acl", "tls", "ssl", "user", "protect", "secret", "bind", "rename", "module"];

    private static readonly string[] OpenRules =
        ["on", "~*", "&*", "+@all", "allkeys", "allchannels", "allcommands", "alldbs", "sanitize-payload"];

    /// <summary>Trefoil is at least as strict for every value of these, or certs_dir replaces them.</summary>
    private static readonly string[] Harmless =
    [
        "enable-module-command", "enable-protected-configs", "hide-user-data-from-log", "sanitize-dump-payload",
        "tls-cert-file", "tls-key-file", "tls-key-file-pass", "tls-client-cert-file", "tls-client-key-file",
        "tls-client-key-file-pass", "tls-ca-cert-file", "tls-ca-cert-dir", "tls-dh-params-file", "tls-session-caching",
        "tls-session-cache-size", "tls-session-cache-timeout", "tls-prefer-server-ciphers", "tls-auto-reload-interval",
    ];

    /// <summary>True if <see cref="Problems"/> checks the directive. Unknown ones are judged by name.</summary>
    public static bool Covers(string name) => ConfigTable.Find(name) is { } known
        ? (known.ConcernsSecurity && !Harmless.Contains(name)) || name is "bind-source-addr" or "socket-mark-id"
        : Stems.Any(stem => name.Contains(stem, StringComparison.Ordinal))
            || NearestKey.Of(name, ["requirepass", "protected-mode", "bind", "include", "user"]) is not null;

    /// <summary>Checks the directives that <see cref="Covers"/> matches and that are not Trefoil settings against the
    /// settings merged from all sources.</summary>
    public static IEnumerable<string> Problems(IReadOnlyList<RedisDirective> directives, NodeConfig config, string path)
    {
        RedisDirective? Last(string name) => directives.LastOrDefault(directive => directive.Name == name);
        var hasTlsPort = Last("tls-port") is { Value: not "0" };
        foreach (var directive in directives.Where(each => each.Name is "user" or "rename-command" || each == Last(each.Name)))
        {
            if (Problem(directive, config, hasTlsPort) is { } problem)
            {
                yield return $"{directive.Place}: {problem}";
            }
        }

        // Both are on in Redis unless the file turns them off.
        if (hasTlsPort && Last("tls-auth-clients") is null)
        {
            yield return $"{Last("tls-port")!.Place}: tls-port implies tls-auth-clients yes. {NoClientCertificates}";
        }

        if (Last("protected-mode")?.Is("no") != true && NodeConfig.IsLoopback(config.Bind) != true
            && config["requirepass"].Length == 0 && config.Security is { RequirePassFile: "", IsInsecure: false })
        {
            yield return $"{Last("protected-mode")?.Place ?? path}: protected-mode admits only local clients without a "
                + $"password, but bind is {config.Bind}. Set requirepass, or bind 127.0.0.1";
        }
    }

    private static string NoClientCertificates =>
        "Trefoil does not ask clients for certificates. Give them passwords, and set tls-auth-clients no";

    private static string? Problem(RedisDirective directive, NodeConfig config, bool hasTlsPort) => directive.Name switch
    {
        "protected-mode" => directive.Is("yes") || directive.Is("no") ? null : "protected-mode must be yes or no",
        "tls-port" or "tls-replication" or "tls-cluster" =>
            directive.Is("0") || directive.Is("no") || config.Security is { CertsDir: not "", TlsMode: TlsMode.Require }
                ? null
                : $"{directive.Name} needs certs_dir, with tls_mode require. Run 'trefoil cert init', or put your own "
                    + "ca.crt, node.crt and node.key into a directory, and pass --certs-dir",
        "tls-auth-clients" => !hasTlsPort || directive.Is("no") || directive.Is("optional") ? null : NoClientCertificates,
        "tls-auth-clients-user" => !hasTlsPort || directive.Is("off") ? null : $"{NoClientCertificates}. {Remove}",
        "tls-protocols" or "tls-ciphers" or "tls-ciphersuites" => directive.Is("") ? null
            : $"{directive.Name} is not supported. Set TLS versions and ciphers in the system's TLS configuration. {Remove}",
        "user" => IsDefaultUser(directive.Arguments, config["requirepass"]) ? null
            : $"users are stored in the cluster, not read from this file. Create each with 'trefoil user add'. {Remove}",
        "aclfile" => directive.Is("") ? null
            : $"aclfile is not read: users are stored in the cluster. Create each with 'trefoil user add'. {Remove}",
        "rename-command" =>
            $"rename-command is not supported. Deny the command instead: 'trefoil user set default -COMMAND'. {Remove}",
        "loadmodule" => "Trefoil has no modules. Remove this line if you can do without this one",
        _ when directive.IsAlwaysSo => null,
        _ => $"'{directive.Name}' is not supported and may concern security. Correct or remove this line",
    };

    /// <summary>Matches the line that CONFIG REWRITE writes: all permissions, no password but requirepass.</summary>
    private static bool IsDefaultUser(string[] words, string password)
    {
        var hash = Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(password)));
        string[] logins = password.Length == 0 ? ["nopass"] : ["nopass", $">{password}", $"#{hash}"];
        return words is ["default", .. var rules] && rules.Except(OpenRules).ToList() is [var login] && logins.Contains(login)
            && rules.Contains("on") && Has("~*", "allkeys") && Has("+@all", "allcommands") && Has("&*", "allchannels");

        bool Has(string rule, string alias) => words.Contains(rule) || words.Contains(alias);
    }
}
