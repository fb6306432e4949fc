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
}
