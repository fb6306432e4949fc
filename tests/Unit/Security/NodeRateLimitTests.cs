using Trefoil.Node.Configuration;
using Trefoil.Unit.Compatibility;
using Trefoil.Unit.Testing;
using Xunit;

namespace Trefoil.Unit.Security;

public sealed class NodeRateLimitTests
{
    /// <summary>In release 0.1.0, a node's rates applied only to its gateway.</summary>
    [Theory]
    [InlineData(false, "", "", false)]
    [InlineData(false, "s", "", false)]
    [InlineData(false, "s", "pw", true)]
    [InlineData(true, "", "", true)]
    public async Task A_node_with_a_gateway_limits_its_own_port_unless_configured_as_in_the_release(
        bool isStart, string secret, string password, bool isLimited)
    {
        using var nodes = new EmbeddedNodes();
        using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false });
        var config = nodes.Config("a") with
        {
            Gateway = true,
            ApiPort = Loopback.FreePort(),
            GatewayPort = Loopback.FreePort(),
            Secret = secret,
            Security = new() { IsStrict = isStart },
            HttpGateway = new() { ReadsPerSecond = 100 },
        };
        await using var host = await nodes.StartAsync(ConfigKeys.Find("requirepass")!.Set(config, password, out _)!);
        http.DefaultRequestHeaders.Authorization = new("Bearer", "pw");

        using var answer = await http.GetAsync(
            new Uri($"http://127.0.0.1:{config.ApiPort}/openapi.json"), TestContext.Current.CancellationToken);

        Assert.Equal((200, isLimited), ((int)answer.StatusCode, answer.Headers.Contains("RateLimit-Limit")));
    }
}
