using Trefoil.Cluster.Harness;
using Trefoil.Cluster.Lifecycle;
using Trefoil.Cluster.Managed;
using Xunit;
using static Trefoil.Cluster.Lifecycle.NodeCalls;
using static Trefoil.Cluster.Managed.SeededNodes;

namespace Trefoil.Cluster.Reads;

/// <summary>Three default nodes restart. No read here is repeated, so each must succeed at once.</summary>
public sealed class RestartReadTests
{
    private const string Points = "SELECT count(v) FROM m; SHOW DATABASES", Claims = "/v1/query?prefix=c/";

    [Fact]
    public async Task No_restart_fails_a_read_and_a_lone_survivor_marks_it_only_with_stale_reads()
    {
        using var nodes = new SeededNodes("start", 3, seeds: 3);
        nodes[0].Flags = ["--stale-reads", "true"];
        await StartAsync(nodes.All);
        await nodes.AwaitCopiesAsync();
        var ledger = await Ledger.OpenAsync(nodes.All);

        foreach (var node in nodes.All)
        {
            var restart = RestartAsync([node], isClean: true);
            do
            {
                await AssertConfirmedAsync(ledger, nodes.All.Where(other => other != node));
            }
            while (!restart.IsCompleted);
            await restart;
        }

        foreach (var isClean in (bool[])[true, false])
        {
            await RestartAsync(nodes.All, isClean);
            await AssertConfirmedAsync(ledger, nodes.All);
        }

        nodes.All[1..].ForEach(node => node.Dispose());
        foreach (var url in (string[])[$"{nodes[0].Influx}/query?db=d&q={Points}", nodes[0].Api + Claims])
        {
            Assert.Contains(CutOffClients.Warning, (await GetAsync(url)).Body);
            Assert.Equal(503, (await GetAsync(url + "&quorum=true")).Status);
        }
    }

    private static async Task RestartAsync(List<SeededNode> nodes, bool isClean)
    {
        await Task.WhenAll(nodes.Where(_ => isClean).Select(node => node.StopAsync()));
        nodes.ForEach(node => node.Dispose());
        await StartAsync(nodes);
        await Task.WhenAll(nodes.Select(node => Eventually.See(
            "/readyz", "200", () => GetAsync($"{node.Api}/readyz"), answer => answer.Status == 200, Deadline)));
    }

    /// <summary>Writes too, so that a node that returns has something to catch up with.</summary>
    private static Task AssertConfirmedAsync(Ledger ledger, IEnumerable<SeededNode> nodes) =>
        Task.WhenAll(nodes.Select(async node =>
        {
            var answers = await Task.WhenAll(
                GetAsync($"{node.Influx}/query?db=d&quorum=true&q={Points}"), GetAsync($"{node.Api}{Claims}&quorum=true"));
            Assert.All(answers, answer => Assert.True(answer.Status == 200 && !answer.Body.Contains("error"), $"{answer}"));
            await Task.WhenAll(ledger.WriteClaimAsync(node), ledger.WritePointAsync(node, "quorum"));
        }));
}
