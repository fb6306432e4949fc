using Trefoil.Admin.Snapshots;
using Trefoil.Cli.Output;
using Trefoil.Node.Overview;

namespace Trefoil.Cli.Top;

/// <summary>The values are the terminal's SGR codes.</summary>
internal enum Tone
{
    Plain = 0,
    Heading = 1,
    Bad = 31,
    Good = 32,
    Warning = 33,
}

internal sealed record TopLine(string Text, Tone Tone = Tone.Plain);

/// <summary>Lays an overview out as lines that fit a screen and hold no control characters. Pure.</summary>
internal static class TopText
{
    private const int BarWidth = 10;
    private const int PlainEvents = 10;

    private static readonly TopLine Gap = new("");

    /// <summary>A null <paramref name="height"/> means scrolling output, where long lines wrap instead of being cut.
    /// <paramref name="failure"/> is the reason that there is no newer overview.</summary>
    public static IReadOnlyList<TopLine> Of(ClusterOverview overview, int width, int? height, TimeZoneInfo zone, string? failure = null)
    {
        var (cluster, safety) = (overview.Cluster, overview.Safety);
        var self = overview.Nodes.FirstOrDefault(node => node.Id == overview.Self)?.Address;
        var role = new RoleStatus(cluster.Role, (long?)(cluster.LagSeconds * 1000));
        List<TopLine> lines =
        [
            new($"{cluster.Name}: {Say.Some(overview.Nodes.Count, "node", "nodes")}, {cluster.Mode}, {cluster.Replication}. "
                + $"Seen by {self} at {Clock(overview.Time, zone)}.", Tone.Heading),
            .. role.IsActive ? [] : Wrap(new($"Role: {role.Text}.", Tone.Heading), width),
            .. Wrap(failure is null
                ? new($"{safety.Level.ToUpperInvariant()}: {safety.Summary}", ToneOf(safety.Level))
                : new($"OUT OF DATE, trying other nodes: {failure}", Tone.Bad), width),
            Gap,
        ];
        lines.AddRange(NodeTable.Of(overview.Nodes, width, Math.Max(2, (height - lines.Count) * 2 / 3 ?? int.MaxValue)));
        (string Title, List<TopLine> Lines)[] sections =
        [
            ("MIGRATIONS", [.. overview.Migrations.Select(Migration)]),
            ("FINDINGS", [.. safety.Findings.Select(found => new TopLine(
                height is null ? $"{found.Text} {found.Advice}".TrimEnd() : found.Text, ToneOf(found.Severity)))]),
            ("EVENTS", [.. overview.Events.Take(height ?? PlainEvents).Select(news =>
                new TopLine($"{Clock(news.Time, zone)}  {news.Text}", ToneOf(news.Severity)))]),
        ];
        sections = [.. sections.Where(section => section.Lines.Count > 0)];
        foreach (var (index, (title, all)) in sections.Index())
        {
            // Each section may take an equal share of the rows that are left.
            var room = ((height - lines.Count) / (sections.Length - index)) - 2 ?? all.Count;
            var more = room < all.Count && title != "EVENTS" ? $" ({room} of {all.Count})" : "";
            lines.AddRange(room < 1 ? []
                : [Gap, new(title + more, Tone.Heading), .. all.Take(room).SelectMany(line => height is null ? Wrap(line, width) : [line])]);
        }

        return [.. lines.Take(height ?? int.MaxValue).Select(line => line with { Text = Cut(Screen.Safe(line.Text), width) })];
    }

    private static TopLine Migration(Transfer move)
    {
        var filled = (int)(Math.Clamp(move.Progress ?? 0, 0, 1) * BarWidth);
        var bar = move.Progress is { } done ? $"[{new string('#', filled).PadRight(BarWidth, '-')}] {(int)(100 * done),3}% " : "";
        return new($"{bar}{move.Model}: {move.What} {(move.From is null ? "" : $"{move.From} ")}-> {move.To}, {move.Phase}");
    }

    private static Tone ToneOf(string severity) => severity switch
    {
        Safety.Safe => Tone.Good,
        Safety.Degraded or "warning" => Tone.Warning,
        Safety.Unavailable or "error" => Tone.Bad,
        _ => Tone.Plain,
    };

    private static string Clock(long unixMs, TimeZoneInfo zone) =>
        $"{TimeZoneInfo.ConvertTime(DateTimeOffset.FromUnixTimeMilliseconds(unixMs), zone):HH:mm:ss}";

    private static string Cut(string text, int width) => text.Length <= width ? text : text[..(width - 1)] + "…";

    private static IEnumerable<TopLine> Wrap(TopLine line, int width)
    {
        var text = "";
        foreach (var word in Screen.Safe(line.Text).Split(' '))
        {
            if (text.Length > 0 && text.Length + 1 + word.Length > width)
            {
                yield return line with { Text = text };
                text = " ";
            }

            text += text.Length > 0 ? $" {word}" : word;
        }

        yield return line with { Text = text };
    }
}
