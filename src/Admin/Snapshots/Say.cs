using System.Globalization;
using Trefoil.Sharding.Copies;

namespace Trefoil.Admin.Snapshots;

/// <summary>Formats numbers and text for messages.</summary>
internal static class Say
{
    private static readonly string[] Units = ["B", "KiB", "MiB", "GiB", "TiB"];

    public static string Some(int count, string one, string many) => string.Create(CultureInfo.InvariantCulture, $"{count} {(count == 1 ? one : many)}");

    public static string Slots(int count) => Some(count, "slot", "slots");

    /// <summary><c>1.5 MiB</c>.</summary>
    public static string Bytes(double bytes)
    {
        var unit = 0;
        for (; bytes >= 1024 && unit < Units.Length - 1; unit++)
        {
            bytes /= 1024;
        }

        return $"{bytes.ToString(unit == 0 ? "0" : "0.0", CultureInfo.InvariantCulture)} {Units[unit]}";
    }

    /// <summary><c>receiving a snapshot, 1.2 GiB of about 2.0 GiB at 110.0 MiB/s, 8 s left</c>.</summary>
    public static string Progress(CopyProgress copy)
    {
        var total = copy.TotalBytes > copy.DoneBytes ? $" of about {Bytes(copy.TotalBytes)}" : "";
        var rate = copy.BytesPerSecond > 0 ? $" at {Bytes(copy.BytesPerSecond)}/s" : "";
        var amount = copy.DoneBytes > 0 || copy.TotalBytes > 0 ? $", {Bytes(copy.DoneBytes)}{total}{rate}" : "";
        var outlook = copy switch
        {
            { Obstacle: { } obstacle } => $"; stuck: {obstacle.TrimEnd('.')}",
            { Remaining: { } left } => $", {Duration(left)} left",
            _ => "",
        };
        return copy.Step + amount + outlook;
    }

    public static string Percent(double part, double whole) => string.Create(CultureInfo.InvariantCulture, $"{(whole == 0 ? 0 : 100 * part / whole):0.0} %");

    public static string Number(long number) => number.ToString(CultureInfo.InvariantCulture);

    /// <summary>Text from outside, without the control characters that a terminal would obey.</summary>
    public static string Printable(string text) =>
        string.Concat(text.Select(each => char.IsControl(each) ? '?' : each));

    public static string Duration(TimeSpan time) => time.TotalMinutes switch
    {
        < 2 => $"{Number((long)time.TotalSeconds)} s",
        < 120 => $"{Number((long)time.TotalMinutes)} min",
        _ => $"{Number((long)time.TotalHours)} h",
    };
}
