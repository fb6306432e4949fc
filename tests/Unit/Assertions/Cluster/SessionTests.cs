using System.Net;
using Trefoil.Unit.Sharding.Ranges;
using Xunit;

namespace Trefoil.Unit.Assertions.Cluster;

/// <summary>Nodes that all keep everything, and to whom nothing of what the others accept has come yet.</summary>
public sealed class SessionTests
{
    [Fact]
    public async Task A_session_reads_at_any_node_all_that_it_wrote_at_several()
    {
        await using var cluster = await ServedCluster.StartAsync(new RangeCluster(3, [1, 2, 3]));

        var first = await cluster.AskAsync(1, "/v1/assertions?ack=local", Claim("pain"), session: null);
        var second = await cluster.AskAsync(2, "/v1/assertions?ack=local", Claim("fever"), first.Session);
        var third = await cluster.AskAsync(3, "/v1/assertions:batch?ack=local", Claim("gout"), second.Session);
        var vote = await cluster.AskAsync(2, "/v1/votes", $$"""{"id":"{{first.Body.Split('"')[3]}}","value":1}""", third.Session);
        var seen = await cluster.AskAsync(3, "/v1/query?subject=drug/aspirin&lens=all", null, third.Session);

        Assert.Equal([HttpStatusCode.Created, HttpStatusCode.Created, HttpStatusCode.OK], [first.Status, second.Status, third.Status]);
        Assert.Equal(HttpStatusCode.GatewayTimeout, vote.Status); // found, and stored where the claim is; nobody else takes copies here
        Assert.All(["pain", "fever", "gout"], value => Assert.Contains(value, seen.Body, StringComparison.Ordinal));
        Assert.Empty(cluster.Faults);
    }

    [Theory]
    [InlineData("/v1/assertions", true)]
    [InlineData("/v1/assertions", false)]
    [InlineData("/v1/assertions:batch", false)]
    public async Task A_write_while_the_sessions_node_is_away_does_not_make_it_forget_what_it_has_seen_there(string route, bool isKnownToBeDead)
    {
        await using var cluster = await ServedCluster.StartAsync(new RangeCluster(2, [1, 2]));
        var first = await cluster.AskAsync(1, "/v1/assertions?ack=local", Claim("pain"), session: null);
        await cluster.StopAsync(1);
        cluster.Dead = isKnownToBeDead ? 1 : 0;
        cluster.Show(2);

        var second = await cluster.AskAsync(2, route + "?ack=local", Claim("fever"), first.Session);

        Assert.True((int)second.Status < 300, second.Body);
        Assert.Equal(first.Session, second.Session);
    }

    [Fact]
    public async Task A_node_that_was_away_answers_no_other_node_before_it_has_caught_up()
    {
        await using var cluster = await ServedCluster.StartAsync(new RangeCluster(3, [1, 2]));
        cluster.Of(2).AnswersAlone = false;
        await cluster.AskAsync(1, "/v1/assertions?ack=local", Claim("pain"));

        foreach (var path in (string[])["/v1/query?subject=drug/aspirin", "/v1/query?prefix=drug", "/v1/concepts/drug/aspirin"])
        {
            foreach (var node in (int[])[2, 3])
            {
                var (status, body) = await cluster.AskAsync(node, path);
                Assert.True(status == HttpStatusCode.OK && body.Contains("treats", StringComparison.Ordinal), $"{path} at node {node}: {status} {body}");
            }
        }

        // Nobody is left who has not been away: what is here is all there is.
        cluster.Of(1).AnswersAlone = false;
        Assert.Contains("pain", (await cluster.AskAsync(1, "/v1/query?subject=drug/aspirin")).Body, StringComparison.Ordinal);
        Assert.Equal(HttpStatusCode.ServiceUnavailable, (await cluster.AskAsync(3, "/v1/query?subject=drug/aspirin")).Status);
    }

    private static string Claim(string value) => $$$"""{"subject":"drug/aspirin","predicate":"treats","object":{"Text":"{{{value}}}"},"confidence":0.9}""";
}
