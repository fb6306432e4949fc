using Trefoil.Node.Configuration;
using Trefoil.Unit.Compatibility;
using Trefoil.Unit.Testing;
using Xunit;

namespace Trefoil.Unit.Security;

public sealed class PublicMetricsTests
{
    [Theory]
    [InlineData("false", 401)]
    [InlineData("true", 200)]
    public async Task The_setting_opens_metrics_on_every_http_port_and_nothing_else(string value, int expected)
    {
        using var nodes = new EmbeddedNodes();
        using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false });
        var config = nodes.Config("a") with
        {
            Assertions = true,
            TimeSeries = true,
            Gateway = true,
            ApiPort = Loopback.FreePort(),
            LineProtocolPort = Loopback.FreePort(),
            GatewayPort = Loopback.FreePort(),
        };
        config = ConfigKeys.Find("public_metrics")!.Set(ConfigKeys.Find("requirepass")!.Set(config, "pw", out _)!, value, out _)!;
        await using var host = await nodes.StartAsync(config);

        foreach (var port in (int[])[config.ApiPort, config.LineProtocolPort, config.GatewayPort])
        {
            Assert.Equal((expected, 401), (await StatusAsync(port, "metrics"), await StatusAsync(port, "v1/cluster/status")));
        }

        async Task<int> StatusAsync(int port, string path)
        {
            using var answer = await http.GetAsync(new Uri($"http://127.0.0.1:{port}/{path}"), TestContext.Current.CancellationToken);
            return (int)answer.StatusCode;
        }
    }
}
