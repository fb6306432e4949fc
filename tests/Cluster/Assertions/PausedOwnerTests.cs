using System.Diagnostics;
using System.Net;
using System.Text;
using Trefoil.Cluster.Harness;
using Xunit;

namespace Trefoil.Cluster.Assertions;

[Interop]
public sealed class PausedOwnerTests
{
    private const string Route = "/v1/assertions?ack=all";

    [Fact]
    public async Task Each_write_waits_for_a_paused_owner_until_its_own_timeout_or_the_default()
    {
        await using var cluster = await ClaimCluster.UpAsync(3, "--set", "swim_suspicion_timeout_ms=60000");
        await cluster.KeepOnAsync(3);
        await Eventually.See(
            "node 1", "ready", () => cluster.SendAsync(1, HttpMethod.Get, "/readyz"),
            answer => answer.Status == HttpStatusCode.OK, TimeSpan.FromSeconds(60));
        using var hasty = ClaimJudge.Connect(cluster.Api(1));
        hasty.DefaultRequestHeaders.Add("X-Request-Timeout", "3");
        using var content = new StringContent(Claim("hasty"), Encoding.UTF8, "application/json");

        await Tool.SignalAsync(cluster.Nodes.Pid(3), "-STOP");
        var patient = cluster.PostAsync(1, Claim("patient"), "?ack=all");
        try
        {
            using var answer = await hasty.PostAsync(Route, content, TestContext.Current.CancellationToken);
            var body = await answer.Content.ReadAsStringAsync(TestContext.Current.CancellationToken);
            Assert.True(answer.StatusCode == HttpStatusCode.GatewayTimeout, $"{answer.StatusCode}: {body}");
        }
        finally
        {
            await Tool.SignalAsync(cluster.Nodes.Pid(3), "-CONT");
        }

        Assert.Equal(3, (await patient).GetProperty("copies").GetArrayLength());
        await TheDefaultTimeoutEndsTheWaitAsync(cluster);
    }

    /// <summary>The time has only a lower bound, which a busy machine cannot break.</summary>
    private static async Task TheDefaultTimeoutEndsTheWaitAsync(ClaimCluster cluster)
    {
        await Tool.SignalAsync(cluster.Nodes.Pid(3), "-STOP");
        var clock = Stopwatch.StartNew();

        var (status, body) = await cluster.SendAsync(1, HttpMethod.Post, Route, Claim("default"));

        Assert.True(status == HttpStatusCode.GatewayTimeout, $"{status}: {body}");
        Assert.Contains("copies_missing", body, StringComparison.Ordinal);
        Assert.True(clock.Elapsed > TimeSpan.FromSeconds(9), $"the default is 10 s, but it gave up after {clock.Elapsed}");
    }

    private static string Claim(string subject) =>
        $$"""{"subject":"{{subject}}","predicate":"p","object":{"Text":"v"},"confidence":1}""";
}
