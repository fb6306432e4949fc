using System.CommandLine;
using System.Globalization;
using System.Text.RegularExpressions;
using Trefoil.Backup.Runs;
using Trefoil.Cli.Output;
using Trefoil.KeyValue.Server.Admin;
using Trefoil.TimeSeries.InfluxQl;

namespace Trefoil.Cli.Backup;

/// <summary>The options of the backup verbs.</summary>
internal static partial class BackupOptions
{
    public static Option<string> Location(string name) => new(name)
    {
        Description = "The repository: a directory, or s3://BUCKET/PREFIX with the standard AWS variables.",
        HelpName = "LOCATION",
        Required = true,
    };

    public static Option<string> Id(string description) => new("--backup") { Description = description, HelpName = "ID" };

    public static Option<string> Cluster(string what) => new("--cluster")
    {
        Description = $"{what}, by its id or name. Needed only if the repository has several and none replaces the others.",
        HelpName = "ID",
    };

    public static Option<long?> Until()
    {
        var option = Parsed(
            "--until", "TIME|latest", "latest or an RFC 3339 time with a zone, such as 2026-01-31T12:00:00Z", ParseTime,
            "Replay the archive up to this RFC 3339 time. Default: latest, or with --backup that backup alone.");
        option.CompletionSources.Add("latest");
        return option;
    }

    public static Option<long?> Since() => Parsed(
        "--since", "TIME", "an RFC 3339 time with a zone, such as 2026-01-31T12:00:00Z",
        text => text == "latest" ? null : ParseTime(text),
        "Begin at this RFC 3339 time. Default: at the oldest backup.");

    public static Option<long?> Rate() => Parsed<long>(
        "--rate-limit", "BYTES", "a number of bytes per second, such as 50MB",
        text => MemoryText.TryParseTyped(text) is > 0 and var bytes ? bytes : null,
        "Most bytes to read from the cluster per second, such as 50MB. Default: no limit.");

    public static Option<TimeSpan?> Duration(string name, string description) => Parsed<TimeSpan>(
        name, "DURATION", "a duration such as 90s, 5m, 12h or 7d",
        text => Durations.Parse(text) is ( > 0 and var ns, null) ? TimeSpan.FromTicks(ns / TimeSpan.NanosecondsPerTick) : null,
        description);

    public static Option<int?> Count(string name, int most, string description) => Parsed<int>(
        name, "N", $"a whole number from 1 to {most}",
        text => int.TryParse(text, CultureInfo.InvariantCulture, out var count) && count >= 1 && count <= most ? count : null,
        description);

    private static long? ParseTime(string text) =>
        text == "latest" ? RestoreOptions.Latest
        : Rfc3339().IsMatch(text) && DateTimeOffset.TryParse(text.ToUpperInvariant(), CultureInfo.InvariantCulture, out var time)
            ? time.ToUnixTimeMilliseconds()
        : null;

    private static Option<T?> Parsed<T>(string name, string form, string expected, Func<string, T?> parse, string description)
        where T : struct => ParsedOption.Of(name, form, description, expected, parse);

    [GeneratedRegex(@"^\d{4}-\d\d-\d\d[Tt ]\d\d:\d\d:\d\d(\.\d+)?([Zz]|[+-]\d\d:\d\d)\z")]
    private static partial Regex Rfc3339();
}
