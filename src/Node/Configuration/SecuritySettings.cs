using Trefoil.Security;
using static Trefoil.Node.Configuration.ConfigKey;

namespace Trefoil.Node.Configuration;

/// <summary>The settings for users and TLS, with their keys.</summary>
internal sealed record SecuritySettings
{
    public bool IsInsecure { get; init; }

    public string RequirePassFile { get; init; } = "";

    public string UsersFile { get; init; } = "";

    public bool RequiresSignatures { get; init; } = true;

    public string CertsDir { get; init; } = "";

    public TlsMode TlsMode { get; init; } = TlsMode.Require;

    /// <summary>Secrets that are accepted but not used, separated by commas.</summary>
    public string AcceptedSecrets { get; init; } = "";

    public bool EnablesDebug { get; init; }

    public static ConfigKey[] Keys =>
    [
        new Flagged("insecure", "Let a node bind a network address without credentials or node authentication.",
            c => c.Security.IsInsecure, (c, v) => c with { Security = c.Security with { IsInsecure = v } }),
        new Text("requirepass_file", "File whose first line is requirepass.",
            c => c.Security.RequirePassFile, (c, v) => c with { Security = c.Security with { RequirePassFile = v } }),
        new Text("users_file", "With cluster_file: the users, as 'trefoil user --file' writes them. Changes apply at once.",
            c => c.Security.UsersFile, (c, v) => c with { Security = c.Security with { UsersFile = v } }),
        new Flagged("require_signatures", "Refuse unsigned claims, votes, retractions and reviews that name an agent.",
            c => c.Security.RequiresSignatures, (c, v) => c with { Security = c.Security with { RequiresSignatures = v } }),
        new Flagged("enable_debug_command", "Allow the Redis command DEBUG, which can stall a node.",
            c => c.Security.EnablesDebug, (c, v) => c with { Security = c.Security with { EnablesDebug = v } }),
        new Text("certs_dir", "Directory from 'trefoil cert init'. Turns on TLS on all ports and node authentication.",
            c => c.Security.CertsDir, (c, v) => c with { Security = c.Security with { CertsDir = v } }),
        new Text("tls_mode", "With certs_dir: require TLS, or also accept plaintext while a cluster switches to TLS.",
            c => c.Security.TlsMode.ToString().ToLowerInvariant(),
            (c, v) => c with { Security = c.Security with { TlsMode = Enum.Parse<TlsMode>(v, ignoreCase: true) } },
            "accept", "prefer", "require"),
        new Flagged("public_metrics", "Serve /metrics without credentials.",
            c => c.HttpGateway.PublicMetrics, (c, v) => c with { HttpGateway = c.HttpGateway with { PublicMetrics = v } }),
        new Text("accepted_secrets", "Other cluster secrets to accept during a rotation, separated by commas.",
            c => c.Security.AcceptedSecrets, (c, v) => c with { Security = c.Security with { AcceptedSecrets = v } }),
    ];
}
