using System.Text.Json.Nodes;
using Trefoil.Claims;
using Trefoil.Cli.Mcp;
using Xunit;

namespace Trefoil.Unit.Claims;

public sealed class MarkedAnswerTests
{
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_tool_passes_on_the_warning_of_an_answer_unless_its_client_asks_for_a_quorum(bool quorum)
    {
        using var node = new MarkingNode();
        using var client =
            new ClaimClient(["node"], new() { Handler = node, Quorum = quorum, OnWarning = ClaimTool.Warn });
        var tool = new ClaimTool("ask", ToolEffect.Reads, "", [], async (_, ended) =>
            new JsonObject { ["found"] = await client.AskAsync("s", "p", "recency", ended) is not null });

        var result = await tool.CallAsync(null, TestContext.Current.CancellationToken);

        Assert.Equal(quorum ? """{"found":false}""" : """{"found":false,"warning":"old"}""", $"{result.StructuredContent}");
    }

    /// <summary>Marks its empty answer unless a quorum is asked for.</summary>
    private sealed class MarkingNode : HttpMessageHandler
    {
        protected override Task<HttpResponseMessage> SendAsync(
            HttpRequestMessage request, CancellationToken cancellationToken)
        {
            var response = new HttpResponseMessage { Content = new StringContent("""{"answers":[]}""") };
            if (!request.RequestUri!.Query.EndsWith("&quorum=true", StringComparison.Ordinal))
            {
                response.Headers.Add("X-Trefoil-Warning", "old");
            }

            return Task.FromResult(response);
        }
    }
}
