using Microsoft.AspNetCore.Http;
using Trefoil.Assertions.Http;
using Trefoil.Http;
using Xunit;

namespace Trefoil.Unit.Assertions.Http;

public sealed class ExchangeTests
{
    [Fact]
    public async Task The_local_part_of_a_read_across_nodes_has_the_configured_limits()
    {
        var (limits, seen) = (new ApiLimits { Reads = new() { Candidates = 2 } }, new List<ApiLimits>());
        var route = new Route("GET", "/v1/query", Need.Login, About.Node, local =>
        {
            seen.Add(local.Limits);
            return Task.CompletedTask;
        });
        var exchange = new Exchange(new DefaultHttpContext(), new RequestTarget()) { Limits = limits };

        await exchange.AnswerHereAsync(route, only: null!);

        Assert.Equal([limits], seen);
    }
}
