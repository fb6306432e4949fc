using System.Globalization;

namespace Trefoil.Wire.Grpc;

/// <summary>The header <c>grpc-timeout</c>: how long the caller still waits, up to eight digits and a unit.</summary>
internal static class GrpcTimeout
{
    public const string Header = "grpc-timeout";

    private const int MaxDigits = 8;
    private const long MaxNumber = 99_999_999;

    /// <summary>Writes the time that is left, at least a millisecond. What has more than eight digits is written in a greater unit, rounded up.</summary>
    public static string Write(TimeSpan left)
    {
        var ms = Math.Max(1, (long)Math.Ceiling(left.TotalMilliseconds));
        return ms <= MaxNumber ? $"{ms}m" : $"{Math.Min(MaxNumber, (ms + 999) / 1000)}S";
    }

    /// <summary>Reads it; false if it is none. What is too long for a <see cref="TimeSpan"/> does not exist: eight digits of hours fit.</summary>
    public static bool TryRead(ReadOnlySpan<char> text, out TimeSpan left)
    {
        left = default;
        if (text.Length is < 2 or > MaxDigits + 1 || !long.TryParse(text[..^1], NumberStyles.None, CultureInfo.InvariantCulture, out var number))
        {
            return false;
        }

        var ticks = text[^1] switch
        {
            'H' => TimeSpan.TicksPerHour,
            'M' => TimeSpan.TicksPerMinute,
            'S' => TimeSpan.TicksPerSecond,
            'm' => TimeSpan.TicksPerMillisecond,
            'u' => TimeSpan.TicksPerMicrosecond,
            'n' => 0,
            _ => -1,
        };
        left = new TimeSpan(ticks == 0 ? number / TimeSpan.NanosecondsPerTick : number * ticks);
        return ticks >= 0;
    }
}
