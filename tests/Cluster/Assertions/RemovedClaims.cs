using System.Net;
using Xunit;

namespace Trefoil.Cluster.Assertions;

/// <summary>Claims that are taken back, by their author or an administrator, and one whose content is removed; beside each stands one that stays.</summary>
internal sealed class RemovedClaims
{
    private static readonly string[] Lenses = ["recency", "confidence", "consensus", "vote", "authority", "skeptic", "layered", "all"];
    private readonly ClaimCluster _cluster;
    private readonly string _subject;
    private readonly Dictionary<string, string> _ids = [];

    private RemovedClaims(ClaimCluster cluster, string subject) => (_cluster, _subject) = (cluster, subject);

    /// <summary>Posts them at a node, to as many owners as <paramref name="ack"/> says.</summary>
    public static async Task<RemovedClaims> PostAsync(ClaimCluster cluster, int node, string subject, string ack)
    {
        var claims = new RemovedClaims(cluster, subject);
        foreach (var (fate, confidence) in ((string, string)[])[("stays", "0.1"), ("retracted", "0.5"), ("withdrawn", "0.6"), ("redacted", "0.9")])
        {
            claims._ids[fate] = (await cluster.PostAsync(node, Claim(subject, fate, confidence), "?ack=" + ack)).GetProperty("id").GetString()!;
        }

        return claims;
    }

    /// <summary>Removes each at another node.</summary>
    public async Task RemoveAsync(params int[] at)
    {
        var turn = 0;
        foreach (var (path, fate) in ((string, string)[])[("retractions", "retracted"), ("admin/retract", "withdrawn"), ("admin/redact", "redacted")])
        {
            var node = at[turn++ % at.Length];
            var (status, body) = await _cluster.SendAsync(node, HttpMethod.Post, "/v1/" + path, $$"""{"id":"{{_ids[fate]}}"}""");
            Assert.True(status == HttpStatusCode.Created, $"{path} at node {node}: {(int)status} {body}");
        }
    }

    /// <summary>Through every lens of every one of the nodes there is only the claim that stays, and none of them has the content that was removed.</summary>
    public async Task AreGoneAsync(string when, params int[] nodes)
    {
        foreach (var node in nodes)
        {
            foreach (var lens in Lenses)
            {
                var answer = await _cluster.ReadAsync(node, $"/v1/query?subject={_subject}&lens={lens}");
                Assert.True(
                    answer.Contains(_ids["stays"], StringComparison.Ordinal) && answer.Contains("\"candidates\":1,", StringComparison.Ordinal),
                    $"{when}, {lens} at node {node}: {answer}");
            }

            Assert.Contains("\"retracted\":true", await _cluster.ReadAsync(node, $"/v1/assertions/{_ids["withdrawn"]}?state=true"), StringComparison.Ordinal);
            Assert.Equal(HttpStatusCode.Gone, (await _cluster.SendAsync(node, HttpMethod.Get, $"/v1/assertions/{_ids["redacted"]}")).Status);

            // As another node would ask, which gets what is here: nothing yet from one that was away and compares.
            var (status, own) = await _cluster.SendAsync(node, HttpMethod.Get, $"/v1/assertions/{_ids["redacted"]}", isPassedOn: true);
            Assert.True(status is HttpStatusCode.Gone or HttpStatusCode.ServiceUnavailable, $"{when}, node {node} itself: {(int)status} {own}");
        }

        // Nor does it come back when somebody says it again.
        Assert.Equal(HttpStatusCode.Gone, (await _cluster.SendAsync(nodes[0], HttpMethod.Post, "/v1/assertions", Claim(_subject, "redacted", "0.9"))).Status);
    }

    private static string Claim(string subject, string value, string confidence) =>
        $$$"""{"subject":"{{{subject}}}","predicate":"says","object":{"Text":"{{{value}}}"},"confidence":{{{confidence}}}}""";
}
