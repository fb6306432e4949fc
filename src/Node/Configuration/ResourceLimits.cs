namespace Trefoil.Node.Configuration;

/// <summary>Limits on a node's connections and memory, with their configuration keys.</summary>
internal sealed record ResourceLimits
{
    public static IEnumerable<ConfigKey> Keys => [];
}
