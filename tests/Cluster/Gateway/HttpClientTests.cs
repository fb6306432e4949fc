using System.Diagnostics;
using System.Net;
using System.Text;
using Trefoil.Cluster.Harness;
using Xunit;

namespace Trefoil.Cluster.Gateway;

/// <summary>Claims through a gateway to three nodes, one of which is killed meanwhile.</summary>
[Interop]
public sealed class HttpClientTests
{
    private const int Clients = 4;
    private int _posts;

    [Fact]
    [Trait(Soak.Trait, "yes")]
    public async Task A_node_that_is_killed_costs_no_request_that_may_be_made_twice()
    {
        await using var cluster = await LocalCluster.WithAllModelsAsync(3, "--set", "assertions=true", "--set", "gateway=true");
        using var gateway = await GatewayProcess.StartAsync(cluster);
        using var http = new HttpClient { BaseAddress = new Uri($"http://127.0.0.1:{gateway.HttpPort}") };
        await Eventually.See("the gateway knows the cluster", "OK", () => StatusAsync(http, "/readyz"), status => status == HttpStatusCode.OK, TimeSpan.FromSeconds(20));
        using var stop = new CancellationTokenSource();
        var clients = Enumerable.Range(0, Clients).Select(number => UseAsync(http, number, stop.Token)).ToList();

        await Eventually.See("requests flow", "20 posts", () => Task.FromResult(Volatile.Read(ref _posts)), posts => posts >= 20, TimeSpan.FromSeconds(20));
        await cluster.KillAsync(3);
        var killed = Stopwatch.StartNew();
        var before = Volatile.Read(ref _posts);
        await Eventually.See("they flow on", "200 more posts", () => Task.FromResult(Volatile.Read(ref _posts)), posts => posts >= before + 200, TimeSpan.FromSeconds(30));
        await Eventually.See(
            "the gateway hears who is dead", "1 node", () => http.GetStringAsync(new Uri("/metrics", UriKind.Relative)),
            metrics => metrics.Contains("trefoil_gateway_dead_nodes 1\n", StringComparison.Ordinal), TimeSpan.FromSeconds(60));
        TestContext.Current.SendDiagnosticMessage($"the gateway asks the dead node no more after {killed.Elapsed.TotalSeconds:0.0} s");
        await stop.CancelAsync();

        Assert.All(await Task.WhenAll(clients), failures => Assert.Empty(failures));

        // A node that is a gateway too takes the same requests.
        using var inNode = new HttpClient { BaseAddress = new Uri($"http://127.0.0.1:{cluster.BasePort + 200 + 1}") };
        Assert.Equal(HttpStatusCode.OK, await StatusAsync(inNode, "/v1/query?subject=gateway/0/0"));
        var metrics = await http.GetStringAsync(new Uri("/metrics", UriKind.Relative), TestContext.Current.CancellationToken);
        (await Tool.RunWithInputAsync(metrics, "promtool", "check", "metrics")).Ok();
    }

    private static async Task<HttpStatusCode> StatusAsync(HttpClient http, string path)
    {
        using var answer = await http.GetAsync(new Uri(path, UriKind.Relative));
        return answer.StatusCode;
    }

    /// <summary>Posts claims and asks for others until told to stop; what went wrong.</summary>
    private async Task<List<string>> UseAsync(HttpClient http, int number, CancellationToken stop)
    {
        var failures = new List<string>();
        using var pace = new PeriodicTimer(TimeSpan.FromMilliseconds(Soak.Times(50, 1)));
        for (var i = 0; !stop.IsCancellationRequested && await pace.WaitForNextTickAsync(CancellationToken.None); i++)
        {
            var claim = $$"""{"subject":"gateway/{{number}}/{{i}}","predicate":"is","object":{"Integer":{{i}}},"confidence":0.9}""";
            using var posted = await http.PostAsync(new Uri("/v1/assertions", UriKind.Relative), new StringContent(claim, Encoding.UTF8, "application/json"), CancellationToken.None);
            using var read = await http.GetAsync(new Uri($"/v1/query?subject=gateway/{number}/{i}", UriKind.Relative), CancellationToken.None);
            failures.AddRange(posted.IsSuccessStatusCode ? [] : [$"POST {i}: {await posted.Content.ReadAsStringAsync(CancellationToken.None)}"]);
            failures.AddRange(read.StatusCode == HttpStatusCode.OK ? [] : [$"GET {i}: {await read.Content.ReadAsStringAsync(CancellationToken.None)}"]);
            Interlocked.Increment(ref _posts);
        }

        return failures;
    }
}
