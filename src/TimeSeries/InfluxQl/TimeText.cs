using System.Globalization;

namespace Trefoil.TimeSeries.InfluxQl;

/// <summary>Instants as text, to the nanosecond, which <see cref="DateTime"/> does not keep.</summary>
internal static class TimeText
{
    internal const int MaxLength = 35;

    private const long NsPerTick = 100;

    /// <summary>RFC 3339 in UTC or in a zone, without trailing zeros: 2020-01-01T00:00:00.5Z.</summary>
    public static string Format(long ns, TimeZoneInfo? zone = null) => new(Format(ns, zone, stackalloc char[MaxLength]));

    /// <summary>The same into room for <see cref="MaxLength"/> characters. Returns the part that it has used.</summary>
    internal static Span<char> Format(long ns, TimeZoneInfo? zone, Span<char> room)
    {
        var (second, rest) = Math.DivRem(ns, 1_000_000_000);
        (second, rest) = rest < 0 ? (second - 1, rest + 1_000_000_000) : (second, rest);
        var utc = DateTime.UnixEpoch.AddSeconds(second);
        var offset = zone?.GetUtcOffset(utc) ?? TimeSpan.Zero;
        (utc + offset).TryFormat(room, out var length, "s", CultureInfo.InvariantCulture);
        if (rest != 0)
        {
            room[length++] = '.';
            rest.TryFormat(room[length..], out var digits, "D9", CultureInfo.InvariantCulture);
            length += room.Slice(length, digits).TrimEnd('0').Length;
        }

        if (offset == TimeSpan.Zero)
        {
            room[length++] = 'Z';
            return room[..length];
        }

        room[length++] = offset < TimeSpan.Zero ? '-' : '+';
        offset.TryFormat(room[length..], out var offsetLength, "hh\\:mm", CultureInfo.InvariantCulture);
        return room[..(length + offsetLength)];
    }

    /// <summary>Whether a text in a query looks like a time: it begins with a date.</summary>
    internal static bool IsTime(string text) =>
        text.Length >= 10 && text[4] == '-' && text[7] == '-' && text.Where((c, i) => i < 10 && i is not (4 or 7)).All(char.IsAsciiDigit);

    /// <summary>'2020-01-01', '2020-01-01 00:00:00.5', '2020-01-01T00:00:00.5Z'; one without an offset is in <paramref name="zone"/>.</summary>
    internal static long? Parse(string text, TimeZoneInfo? zone)
    {
        if (!IsTime(text))
        {
            return null;
        }

        // Nine digits of a fraction are two more than the framework reads: they are taken off first.
        var point = text.IndexOf('.', StringComparison.Ordinal);
        var (whole, fraction) = (text, 0L);
        if (point >= 0)
        {
            var digits = text[(point + 1)..].TakeWhile(char.IsAsciiDigit).Count();
            if (digits is 0 or > 9)
            {
                return null;
            }

            fraction = long.Parse(text.AsSpan(point + 1, digits), CultureInfo.InvariantCulture) * (long)Math.Pow(10, 9 - digits);
            whole = text.Remove(point, digits + 1);
        }

        if (DateTime.TryParseExact(whole, ["yyyy-MM-dd", "yyyy-MM-dd HH:mm:ss"], CultureInfo.InvariantCulture, DateTimeStyles.None, out var local))
        {
            var utc = zone is null || zone.IsInvalidTime(local) ? local : TimeZoneInfo.ConvertTimeToUtc(local, zone);
            return Ns(utc, fraction);
        }

        return whole.Contains('T', StringComparison.Ordinal)
            && DateTimeOffset.TryParseExact(whole, "yyyy-MM-ddTHH:mm:ssK", CultureInfo.InvariantCulture, DateTimeStyles.AssumeUniversal, out var exact)
            && (whole[^1] == 'Z' || whole[^3] == ':' && whole[^6] is '+' or '-')
            ? Ns(exact.UtcDateTime, fraction)
            : null;
    }

    private static long? Ns(DateTime utc, long fraction)
    {
        var ns = (Int128)(utc.Ticks - DateTime.UnixEpoch.Ticks) * NsPerTick + fraction;
        return ns < long.MinValue || ns > long.MaxValue ? null : (long)ns;
    }
}
