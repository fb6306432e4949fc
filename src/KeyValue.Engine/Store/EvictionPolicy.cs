namespace Trefoil.KeyValue.Engine.Store;

/// <summary>Which keys are evicted when memory is full (Redis' <c>maxmemory-policy</c>).</summary>
internal enum EvictionPolicy
{
    /// <summary>Commands that need more memory are refused.</summary>
    NoEviction,

    AllKeysLru,

    /// <summary>The least recently used key with an expiry.</summary>
    VolatileLru,

    AllKeysLfu,

    /// <summary>The least frequently used key with an expiry.</summary>
    VolatileLfu,

    AllKeysRandom,

    /// <summary>A random key with an expiry.</summary>
    VolatileRandom,

    /// <summary>The key that expires first.</summary>
    VolatileTtl,
}

/// <summary>Names and properties of policies.</summary>
internal static class EvictionPolicies
{
    /// <summary>In the order in which Redis lists them.</summary>
    private static readonly (string Name, EvictionPolicy Policy)[] Known =
    [
        ("volatile-lru", EvictionPolicy.VolatileLru),
        ("volatile-lfu", EvictionPolicy.VolatileLfu),
        ("volatile-random", EvictionPolicy.VolatileRandom),
        ("volatile-ttl", EvictionPolicy.VolatileTtl),
        ("allkeys-lru", EvictionPolicy.AllKeysLru),
        ("allkeys-lfu", EvictionPolicy.AllKeysLfu),
        ("allkeys-random", EvictionPolicy.AllKeysRandom),
        ("noeviction", EvictionPolicy.NoEviction),
    ];

    public static IEnumerable<string> Names => Known.Select(known => known.Name);

    public static string NameOf(EvictionPolicy policy) => Known.First(known => known.Policy == policy).Name;

    /// <summary>Parses a policy name, ignoring case; null if it is unknown.</summary>
    public static EvictionPolicy? Parse(string name)
    {
        foreach (var (known, policy) in Known)
        {
            if (string.Equals(known, name, StringComparison.OrdinalIgnoreCase))
            {
                return policy;
            }
        }

        return null;
    }

    /// <summary>Only keys with an expiry are evicted.</summary>
    public static bool IsVolatile(this EvictionPolicy policy) =>
        policy is EvictionPolicy.VolatileLru or EvictionPolicy.VolatileLfu or EvictionPolicy.VolatileRandom or EvictionPolicy.VolatileTtl;

    public static bool IsRandom(this EvictionPolicy policy) => policy is EvictionPolicy.AllKeysRandom or EvictionPolicy.VolatileRandom;

    /// <summary>Whether the policy is LRU or LFU.</summary>
    public static bool UsesClock(this EvictionPolicy policy) =>
        policy is EvictionPolicy.AllKeysLru or EvictionPolicy.VolatileLru or EvictionPolicy.AllKeysLfu or EvictionPolicy.VolatileLfu;

    public static bool IsFrequency(this EvictionPolicy policy) => policy is EvictionPolicy.AllKeysLfu or EvictionPolicy.VolatileLfu;
}
