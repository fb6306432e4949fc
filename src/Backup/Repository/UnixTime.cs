using System.Globalization;

namespace Trefoil.Backup.Repository;

/// <summary>Unix times in milliseconds.</summary>
internal static class UnixTime
{
    /// <summary>In a form that <c>--until</c> takes.</summary>
    public static string Text(long ms) => Format(ms, "yyyy-MM-dd'T'HH:mm:ss.fff'Z'");

    /// <summary>The id of a backup that begins at this time.</summary>
    public static string Id(long ms) => Format(ms, "yyyyMMdd'T'HHmmss'Z'");

    private static string Format(long ms, string format) => DateTimeOffset
        .FromUnixTimeMilliseconds(Math.Clamp(ms, 0, DateTimeOffset.MaxValue.ToUnixTimeMilliseconds()))
        .ToString(format, CultureInfo.InvariantCulture);
}
