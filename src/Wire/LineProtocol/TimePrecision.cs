namespace Trefoil.Wire.LineProtocol;

/// <summary>The unit in which timestamps are written; the value is its length in nanoseconds.</summary>
internal enum TimePrecision : long
{
    Nanoseconds = 1,
    Microseconds = 1_000,
    Milliseconds = 1_000_000,
    Seconds = 1_000_000_000,
    Minutes = 60 * Seconds,
    Hours = 60 * Minutes,
}

/// <summary>How clients name a <see cref="TimePrecision"/>.</summary>
internal static class TimePrecisions
{
    public const string Names = "ns, u, ms, s, m or h";

    /// <summary>The unit of a <c>precision</c> or <c>epoch</c> parameter; null if it is none. Version 1 says n, u and m, version 2 ns and us.</summary>
    public static TimePrecision? Find(string name) => name switch
    {
        "n" or "ns" => TimePrecision.Nanoseconds,
        "u" or "us" or "µ" or "µs" => TimePrecision.Microseconds,
        "ms" => TimePrecision.Milliseconds,
        "s" => TimePrecision.Seconds,
        "m" => TimePrecision.Minutes,
        "h" => TimePrecision.Hours,
        _ => null,
    };
}
