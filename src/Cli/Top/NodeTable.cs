using Trefoil.Cli.Output;
using Trefoil.Node.Context;
using Trefoil.Node.Overview;

namespace Trefoil.Cli.Top;

/// <summary>A row for each node, with as many columns as fit. Pure.</summary>
internal static class NodeTable
{
    private const int ShortestName = 8;

    /// <summary>In display order. Rank 0 always appears, and the highest rank is dropped first.</summary>
    private static readonly Column[] Columns =
    [
        new("NODE", 0, node => node.Address, IsText: true),
        new("STATE", 0, StateOf, IsText: true),
        new("ROLE", 0, node => node.KeyRole == "none" ? null : node.KeyRole, IsText: true),
        new("RAFT", 1, node => node.Raft == "none" ? null : node.Raft, IsText: true),
        new("ZONE", 8, node => node.Zone.Length > 0 ? node.Zone : null, IsText: true),
        new("KEY/s", 0, Sampled(sample => Count(sample.Keys.PerSecond))),
        new("CLAIM/s", 0, Sampled(sample => Count(sample.Assertions.PerSecond))),
        new("TS/s", 0, Sampled(sample => Count(sample.Timeseries.PerSecond))),
        new("P99", 0, Sampled(sample => Duration(
            new[] { sample.Keys.P99Seconds, sample.Assertions.P99Seconds, sample.Timeseries.P99Seconds }.Max()))),
        new("LAG", 0, Sampled(sample => Duration(sample.LagSeconds))),
        new("MEM", 0, Sampled(sample => Bytes(sample.MemoryBytes))),
        new("CPU", 0, Sampled(sample => $"{100 * sample.Cpu:0}%")),
        new("FREE", 3, Sampled(sample => Bytes(sample.DiskFreeBytes))),
        new("KEYS", 2, node => Count(node.Keys)),
        new("CLAIMS", 4, node => Count(node.Claims)),
        new("SLOTS", 5, node => $"{node.Slots.Sum(range => range[^1] - range[0] + 1)}"),
        new("RANGES", 7, node => $"{node.AssertionRanges + node.TimeseriesRanges}"),
        new("UPTIME", 6, node => Duration(node.UptimeSeconds)),
        new("VERSION", 9, node => node.Version),
    ];

    /// <summary>A heading and the nodes. If they do not all fit, unhealthy nodes come first.</summary>
    public static IEnumerable<TopLine> Of(IReadOnlyList<NodeRow> all, int width, int rows)
    {
        var nodes = all.Count <= rows ? all : [.. all.OrderBy(node => ToneOf(node) == Tone.Plain).Take(rows - 1)];
        var table = Columns.Select(column => (Column: column, Cells: (string[])
            [column.Title, .. nodes.Select(node => Screen.Safe(column.Cell(node) ?? "-"))])).ToList();
        int Needed(int gap) => table.Sum(column => Widest(column.Cells) + gap) - gap;
        while (Needed(2) > width && table.MaxBy(column => column.Column.Rank) is { Column.Rank: > 0 } last)
        {
            table.Remove(last);
        }

        // Host names often differ at both ends only.
        var (space, names) = (Needed(2) > width ? " " : "  ", table[0].Cells);
        var most = Math.Max(ShortestName, Widest(names) - Math.Max(0, Needed(space.Length) - width));
        table[0] = (Columns[0], [.. names.Select(name =>
            name.Length <= most ? name : $"{name[..(most - 6)]}…{name[^5..]}")]);
        for (var row = 0; row <= nodes.Count; row++)
        {
            var cells = table.Select(column => column.Column.IsText
                ? column.Cells[row].PadRight(Widest(column.Cells))
                : column.Cells[row].PadLeft(Widest(column.Cells)));
            yield return new(string.Join(space, cells), row == 0 ? Tone.Heading : ToneOf(nodes[row - 1]));
        }

        if (nodes.Count < all.Count)
        {
            yield return new($"and {all.Count - nodes.Count} more nodes");
        }
    }

    private static int Widest(string[] cells) => cells.Max(cell => cell.Length);

    private static string StateOf(NodeRow node) => node switch
    {
        { State: "dead" } => "down",
        { State: not "alive" } => node.State,
        { Reachable: false } => "silent",
        { Ready: false } => "unready",
        _ => "up",
    };

    private static Tone ToneOf(NodeRow node) => !node.Reachable ? Tone.Bad : StateOf(node) == "up" ? Tone.Plain : Tone.Warning;

    private static Func<NodeRow, string?> Sampled(Func<VitalSample, string?> cell) =>
        node => node.Samples is [.., var newest] ? cell(newest) : null;

    private static string? Count(double? number) => number is { } value ? Scaled(value, 1000, ["", "k", "M", "G"]) : null;

    private static string Bytes(long bytes) => Scaled(bytes, 1024, ["B", "K", "M", "G", "T", "P"]);

    private static string? Duration(double? seconds) => seconds switch
    {
        null => null,
        0 => "0",
        < 120 => Scaled(seconds.Value * 1e6, 1000, ["us", "ms", "s"]),
        < 2 * 3600 => $"{seconds / 60:0}m",
        < 48 * 3600 => $"{seconds / 3600:0}h",
        _ => $"{seconds / 86400:0}d",
    };

    /// <summary>At most three characters and a unit.</summary>
    private static string Scaled(double value, int step, string[] units)
    {
        var unit = 0;
        for (; value >= 999.5 && unit < units.Length - 1; unit++)
        {
            value /= step;
        }

        return value < 9.95 ? $"{value:0.#}{units[unit]}" : $"{value:0}{units[unit]}";
    }

    private sealed record Column(string Title, int Rank, Func<NodeRow, string?> Cell, bool IsText = false);
}
