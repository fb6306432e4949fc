using System.Text.RegularExpressions;
using Trefoil.Claims;
using Trefoil.Cluster.Harness;
using Trefoil.Cluster.Managed;
using Xunit;

namespace Trefoil.Cluster.Assertions;

[Interop]
public sealed class FormerOwnerTests
{
    private const int Claims = 6000;
    private static readonly TimeSpan Deadline = TimeSpan.FromMinutes(5);

    [Fact]
    public async Task A_grown_cluster_keeps_three_copies_and_answers_whole_while_it_drops_the_others()
    {
        var token = TestContext.Current.CancellationToken;
        using var nodes = new SeededNodes("start", 5, 3);
        await SeededNodes.StartAsync(nodes.All.Take(3));
        using var client = new ClaimClient([nodes[0].Api], new() { Timeout = Deadline });
        await client.PutAllAsync(Enumerable.Range(0, Claims).Select(i => new Claim($"s/{i / 2}", "p", i, 1)), token);
        await Eventually.Equals("the founders' copies", $"{3 * Claims}", () => CopiesAsync(nodes.All.Take(3)), Deadline);

        await SeededNodes.StartAsync(nodes.All.Skip(3));
        await nodes.AwaitCopiesAsync();
        nodes[1].Dispose();
        await SeededNodes.StartAsync(nodes[1]);

        await Eventually.Equals("all copies", $"{3 * Claims}", CheckedCopiesAsync, Deadline);
        Assert.NotEqual("0", await CopiesAsync(nodes.All.Skip(3)));
        await Eventually.See(
            "the WAL", "no claim", () => Tool.RunAsync("grep", ["-rlaF", "s/299", $"{nodes[0].Data}/wal/assertions"]),
            search => search.ExitCode == 1, Deadline);
        nodes[4].Dispose();
        Assert.Equal(Claims / 2, await client.ContestedAsync(cancellation: token).CountAsync(token));
        var export = await Tool.RunLongAsync(Tool.Trefoil, ["assert", "export", "--prefix", "s", "--url", nodes[0].Api]);
        Assert.Equal(Claims, export.Ok().Output.Count('\n'));

        async Task<string> CheckedCopiesAsync()
        {
            Assert.Equal(Claims / 2, await client.QueryAsync(new(), token).CountAsync(token));
            return await CopiesAsync(nodes.All);
        }
    }

    private static async Task<string> CopiesAsync(IEnumerable<SeededNode> nodes)
    {
        var pages = await Task.WhenAll(nodes.Select(node => SeededNode.CurlAsync($"{node.Api}/metrics")));
        return $"{pages.Sum(page => int.Parse(Regex.Match(page.Output, @"\ntrefoil_assertions_claims (\d+)").Groups[1].Value))}";
    }
}
