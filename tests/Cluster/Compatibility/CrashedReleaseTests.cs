using Trefoil.Cluster.Harness;
using Trefoil.Cluster.Lifecycle;
using Trefoil.Cluster.Managed;
using Xunit;
using static Trefoil.Cluster.Managed.SeededNodes;

namespace Trefoil.Cluster.Compatibility;

/// <summary>The last release accepts a write that it cannot flush in a container of 1 GiB, and then ends.</summary>
[Interop]
[Trait(Soak.Trait, Soak.Only)]
public sealed class CrashedReleaseTests
{
    private const int Measurements = 200_000;

    [Fact]
    public async Task Its_directory_starts_under_the_same_limit_with_all_points()
    {
        using var nodes = new SeededNodes("start", 1, seeds: 1);
        var node = nodes[0];
        (node.Program, node.Variables["DOTNET_GCHeapHardLimit"]) = (Release.LastBuilt().Program, "0x30000000");
        await StartAsync(node);
        await AskAsync(node, "CREATE+DATABASE+d", """{"statement_id":0}""");
        var lines = string.Join('\n', Enumerable.Range(0, Measurements).Select(n => $"m{n} v=7 1"));
        Assert.Equal(204, (await NodeCalls.PostAsync($"{node.Influx}/write?db=d", lines)).Status);
        await Eventually.See("the release", "ended", () => Task.FromResult(node.HasExited), ended => ended, Deadline);
        node.Dispose();

        node.Program = Tool.Trefoil;
        await StartAsync(node);

        await AskAsync(node, "SHOW+MEASUREMENT+CARDINALITY", $"[{Measurements}]");
        await AskAsync(node, $"SELECT+v+FROM+m{Measurements - 1}", "[1,7]");
    }

    private static async Task AskAsync(SeededNode node, string statement, string expected) => await Eventually.See(
        statement, expected, () => NodeCalls.PostAsync($"{node.Influx}/query?db=d&epoch=ns&q={statement}", ""),
        answer => answer.Body.Contains(expected, StringComparison.Ordinal), Deadline);
}
