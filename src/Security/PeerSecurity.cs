namespace Trefoil.Security;

/// <summary>What protects the traffic between nodes.</summary>
/// <param name="secrets">The secret in use, then others that are accepted. An empty one stands for no secret.</param>
internal sealed class PeerSecurity(params IReadOnlyList<string> secrets)
{
    public IReadOnlyList<string> Secrets => secrets;

    /// <summary>Null without <c>certs_dir</c>.</summary>
    public Tls? Tls { get; init; }

    /// <summary>Told why a peer was refused, every time. Any thread.</summary>
    public Action<string> Warn { get; init; } = _ => { };

    /// <summary>Reads the secrets in a directory of certificates. They are optional if <c>secret</c> is set.</summary>
    public static string[] ReadSecrets(string certsDir, string configured)
    {
        var path = Path.Combine(certsDir, Tls.SecretFile);
        string[] secrets = File.Exists(path)
            ? [.. TextFile.ReadAllLines(path).Select(line => line.Trim()).Where(line => line.Length > 0)]
            : [];
        return secrets.Length > 0 || configured.Length > 0 ? secrets
            : throw new IOException($"'{path}' is missing or empty. Copy it from another node, or set secret");
    }
}
