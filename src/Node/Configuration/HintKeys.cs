namespace Trefoil.Node.Configuration;

/// <summary>The configuration keys for hints, of claims and of points alike.</summary>
internal static class HintKeys
{
    public static IEnumerable<ConfigKey> All =>
    [
        new SizeKey("max_hint_size", "bytes of claims, and of points, kept for one absent node", 1 << 10, 1L << 40,
            c => c.Hints.BytesPerTarget, (c, v) => c with { Hints = c.Hints with { BytesPerTarget = v } }),
        new ConfigKey.Number(
            "max_hint_age", "seconds until such a hint is dropped, unless it may be the only copy", 1, 365 * 24 * 3600,
            c => (int)c.Hints.MaxAge.TotalSeconds,
            (c, v) => c with { Hints = c.Hints with { MaxAge = TimeSpan.FromSeconds(v) } }),
    ];
}
