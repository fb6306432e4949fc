using System.Net;
using System.Text.Json;
using Trefoil.Cluster.Harness;
using Xunit;

namespace Trefoil.Cluster.Assertions;

[Interop]
public sealed class FinalAnswerTests
{
    private const int Subjects = 20;

    [Fact]
    public async Task A_final_answer_is_the_same_on_five_nodes_of_which_one_missed_writes_and_later_claims_leave_it()
    {
        await using var cluster = await ClaimCluster.UpAsync(5);
        await cluster.KeepOnAsync(3);
        await WriteAsync(cluster, "early");
        await cluster.Nodes.KillAsync(5);
        await WriteAsync(cluster, "missed");
        var query = $"/v1/query?prefix=final&lens=recency&asOf={TimeProvider.System.GetUtcNow().ToUnixTimeMilliseconds()}";
        await cluster.Nodes.RestartAsync(5);

        var final = await FinalAnswerAsync(cluster, query);
        Assert.Equal(Enumerable.Repeat(2, Subjects), Candidates(final));

        await WriteAsync(cluster, "late");
        Assert.Equal(HttpStatusCode.OK, (await cluster.SendAsync(1, HttpMethod.Post, "/v1/admin/sync")).Status);
        Assert.Equal(final, await FinalAnswerAsync(cluster, query));
    }

    private static async Task WriteAsync(ClaimCluster cluster, string value)
    {
        for (var i = 0; i < Subjects; i++)
        {
            var text = new { type = "Text", value };
            var claim = new { subject = $"final/{i}", predicate = "is", @object = text, confidence = 1 };
            await cluster.PostAsync(1 + (i % 4), JsonSerializer.Serialize(claim));
        }
    }

    /// <summary>Takes the first answer that each node calls final. They must be equal.</summary>
    private static async Task<string> FinalAnswerAsync(ClaimCluster cluster, string query)
    {
        var pages = await Task.WhenAll(cluster.Nodes.Indexes.Select(node => Eventually.See(
            $"node {node}", "a final answer", async () => (await cluster.SendAsync(node, HttpMethod.Get, query)).Body,
            body => body.Contains("\"mayChange\":false", StringComparison.Ordinal), TimeSpan.FromMinutes(3))));
        return Assert.Single(pages.Select(page => JsonElement.Parse(page).GetProperty("answers").GetRawText()).Distinct());
    }

    private static IEnumerable<int> Candidates(string answers) =>
        JsonElement.Parse(answers).EnumerateArray().Select(answer => answer.GetProperty("candidates").GetInt32());
}
