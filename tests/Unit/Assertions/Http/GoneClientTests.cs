using System.Net;
using System.Net.Sockets;
using Trefoil.Unit.Assertions.Cluster;
using Trefoil.Unit.Sharding.Ranges;
using Trefoil.Unit.Testing;
using Xunit;

namespace Trefoil.Unit.Assertions.Http;

public sealed class GoneClientTests
{
    [Theory]
    [InlineData("/v1/assertions", true)]
    [InlineData("/v1/assertions", false)]
    [InlineData("/v1/assertions:batch", true)]
    public async Task A_client_that_goes_away_in_the_middle_of_a_body_is_no_fault_of_the_server(string route, bool isReset)
    {
        await using var cluster = await ServedCluster.StartAsync(new RangeCluster(1));
        using (var client = new Socket(SocketType.Stream, ProtocolType.Tcp))
        {
            await client.ConnectAsync(IPAddress.Loopback, cluster.PortOf(1), TestContext.Current.CancellationToken);
            await PartOfBody.SendAsync(client, $"POST {route} HTTP/1.1\r\nHost: a", "{\"subject\":");
            client.LingerState = new LingerOption(isReset, 0);
        }

        var ended = $"trefoil_http_requests_total{{route=\"{route}\"";
        await Eventually.True(
            "the request has ended", async () => (await cluster.AskAsync(1, "/metrics")).Body.Contains(ended, StringComparison.Ordinal), TimeSpan.FromSeconds(30));
        Assert.Empty(cluster.Faults);
    }
}
