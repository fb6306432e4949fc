using Trefoil.Cluster.Managed;
using Xunit;
using static Trefoil.Cluster.Lifecycle.NodeCalls;

namespace Trefoil.Cluster.Lifecycle;

public sealed class ApiPortTests
{
    [Fact]
    public async Task A_node_without_assertions_serves_health_and_metrics()
    {
        using var nodes = new SeededNodes("start", 1, seeds: 0, "--assertions", "false", "--timeseries", "false");
        var node = nodes[0];
        node.Start();
        await node.LogsAsync("ready");

        Assert.Equal(200, (await GetAsync($"{node.Api}/healthz")).Status);
        await Harness.Eventually.See(
            "/readyz", "200", () => GetAsync($"{node.Api}/readyz"), answer => answer.Status == 200, SeededNodes.Deadline);
        Assert.Contains("trefoil_http_requests_total{route=\"/readyz\"", (await GetAsync($"{node.Api}/metrics")).Body);
        var (status, body) = await PostAsync($"{node.Api}/v1/assertions", "{}");
        Assert.Equal(503, status);
        Assert.Contains("\"code\":\"assertions_off\"", body);
    }
}
