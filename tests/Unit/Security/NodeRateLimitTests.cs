using Trefoil.Node.Configuration;
using Trefoil.Unit.Compatibility;
using Trefoil.Unit.Testing;
using Xunit;

namespace Trefoil.Unit.Security;

public sealed class NodeRateLimitTests
{
    [Theory]
    [InlineData("", "")]
    [InlineData("s", "")]
    [InlineData("s", "pw")]
    public async Task A_node_with_a_gateway_limits_its_own_port_too(string secret, string password)
    {
        using var nodes = new EmbeddedNodes();
        using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false });
        var config = nodes.Config("a") with
        {
            Gateway = true,
            ApiPort = Loopback.FreePort(),
            GatewayPort = Loopback.FreePort(),
            Secret = secret,
            HttpGateway = new() { ReadsPerSecond = 100 },
        };
        await using var host = await nodes.StartAsync(ConfigKeys.Find("requirepass")!.Set(config, password, out _)!);
        http.DefaultRequestHeaders.Authorization = new("Bearer", "pw");

        using var answer = await http.GetAsync(
            new Uri($"http://127.0.0.1:{config.ApiPort}/openapi.json"), TestContext.Current.CancellationToken);

        Assert.Equal((200, true), ((int)answer.StatusCode, answer.Headers.Contains("RateLimit-Limit")));
    }
}
