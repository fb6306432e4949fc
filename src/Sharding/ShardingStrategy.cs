using System.Globalization;

namespace Trefoil.Sharding;

/// <summary>How a series and a time choose their shard.</summary>
internal abstract record ShardingStrategy
{
    /// <summary>What <see cref="Parse"/> takes, for help texts and errors.</summary>
    public const string Forms = "BySeries, ByMeasurement, ByTime:1h or Composite:1h (any number of s, m, h, d or w)";

    private static readonly (char Unit, long Nanoseconds)[] Units =
        [('w', 604_800_000_000_000), ('d', 86_400_000_000_000), ('h', 3_600_000_000_000), ('m', 60_000_000_000), ('s', 1_000_000_000)];

    private ShardingStrategy()
    {
    }

    /// <summary>Reads a strategy as settings have it; null for anything else. A cluster file has tables and nanoseconds.</summary>
    public static ShardingStrategy? Parse(string text)
    {
        return text.Split(':') switch
        {
            ["BySeries"] => new BySeries(),
            ["ByMeasurement"] => new ByMeasurement(),
            ["ByTime", var length] when Duration(length) is { } duration => new ByTime(duration),
            ["Composite", var length] when Duration(length) is { } duration => new Composite(duration),
            _ => null,
        };
    }

    /// <summary>As <see cref="Parse"/> takes it; a bucket that is no whole number of seconds, which only a cluster file can have, ends in ns.</summary>
    public string ToText()
    {
        return this switch
        {
            ByTime(var duration) => $"{nameof(ByTime)}:{Of(duration)}",
            Composite(var duration) => $"{nameof(Composite)}:{Of(duration)}",
            _ => GetType().Name,
        };

        static string Of(long duration) => Array.Find(Units, unit => duration % unit.Nanoseconds == 0) is { Nanoseconds: > 0 } whole
            ? string.Create(CultureInfo.InvariantCulture, $"{duration / whole.Nanoseconds}{whole.Unit}")
            : string.Create(CultureInfo.InvariantCulture, $"{duration}ns");
    }

    /// <summary>The text in the case that <see cref="Parse"/> takes. That stays strict, since all releases apply it alike.</summary>
    internal static string Normalize(string text) =>
        new[] { nameof(BySeries), nameof(ByMeasurement), nameof(ByTime), nameof(Composite) }
            .FirstOrDefault(name => text.StartsWith(name, StringComparison.OrdinalIgnoreCase)) is { } known
            ? known + text[known.Length..].ToLowerInvariant()
            : text;

    private static long? Duration(string text)
    {
        var unit = Array.Find(Units, unit => text.EndsWith(unit.Unit)).Nanoseconds;
        return unit > 0 && long.TryParse(text.AsSpan(0, text.Length - 1), NumberStyles.None, CultureInfo.InvariantCulture, out var count) && count > 0 && count <= long.MaxValue / unit
            ? count * unit
            : null;
    }

    /// <summary>By the series: the default.</summary>
    public sealed record BySeries : ShardingStrategy;

    /// <summary>By the measurement, so that all its series sit together.</summary>
    public sealed record ByMeasurement : ShardingStrategy;

    /// <summary>By the time bucket.</summary>
    /// <param name="DurationNanos">Length of a bucket in nanoseconds, above 0.</param>
    public sealed record ByTime(long DurationNanos) : ShardingStrategy;

    /// <summary>By series and time bucket.</summary>
    /// <param name="TimeDurationNanos">Length of a bucket in nanoseconds, above 0.</param>
    public sealed record Composite(long TimeDurationNanos) : ShardingStrategy;
}
