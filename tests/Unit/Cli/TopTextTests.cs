using Trefoil.Cli.Top;
using Trefoil.Node.Overview;
using Trefoil.Unit.Testing;
using Xunit;

namespace Trefoil.Unit.Cli;

public sealed class TopTextTests
{
    [Theory]
    [InlineData(80, 24)]
    [InlineData(140, null)]
    public void The_layout_is_the_approved_one(int width, int? height) => Golden.Check(
        "Cli", $"top-{width}", string.Join('\n', TopText.Of(Overview(3, "10.0.0."), width, height, TimeZoneInfo.Utc).Select(line => line.Text)));

    [Theory]
    [InlineData(1, 1)]
    [InlineData(20, 6)]
    [InlineData(80, 24)]
    public void Many_nodes_and_hostile_names_stay_within_the_screen(int width, int height)
    {
        var lines = TopText.Of(Overview(40, "\e[2J\ntrefoil.default.svc.cluster.local-"), width, height, TimeZoneInfo.Utc, "a\e[2J");

        Assert.InRange(lines.Count, 1, height);
        Assert.All(lines, line => Assert.True(line.Text.Length <= width && !line.Text.Any(char.IsControl), line.Text));
        if (width == 80)
        {
            Assert.EndsWith("CPU", lines[3].Text, StringComparison.Ordinal);
            Assert.Contains(" down ", lines[4].Text, StringComparison.Ordinal);
        }
    }

    /// <summary>The last node is down.</summary>
    private static ClusterOverview Overview(int nodes, string host) => new(
        3_600_000, new("prod", "1", "managed", false, "quorum", Standalone: false, "active"), "1",
        new(Safety.Degraded, $"Node {host}{nodes}:6379 is down. All data is available, with 2 of 3 copies.",
            [new("error", "node-failed", $"{host}{nodes}:6379 is marked as failed.", "Start it again.")]),
        [
            .. Enumerable.Range(1, nodes).Select(n => new NodeRow(
                $"{n}", $"{host}{n}:6379", null, "a", "0.1.0", n == nodes ? "dead" : "alive", n < nodes, n < nodes, [],
                n == 1 ? "primary" : "replica", null, n == 1 ? "leader" : "voter", [[0, 16383]], 16, 16, 200_000, 1_234_567, 950,
                n == nodes ? [] : [new(1, new(123_456, 0.00025), new(999.7, 0.012), new(0.5, null), 0.002, 300 << 20, 1.25, 40L << 30)])),
        ],
        [], [new("keys", $"{host}1:6379", $"{host}2:6379", "100 slots", "copying", 0.4)],
        [new(3_599_000, "error", null, $"Node {host}{nodes}:6379 is down.")]);
}
