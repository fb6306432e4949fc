using System.Text.Json;
using System.Text.RegularExpressions;
using Trefoil.Cluster.Harness;
using Trefoil.Cluster.Managed;
using Trefoil.Cluster.Security;
using Xunit;

namespace Trefoil.Cluster.Deployment;

/// <summary>The files in deploy/ for nginx, HAProxy, Prometheus and Grafana, against real nodes.</summary>
/// <remarks>It runs alone: a node that is starved of CPU while another restarts is a second failure, and costs the quorum.</remarks>
[Interop]
[Collection(FaultLane.Name)]
public sealed class DeploymentTests
{
    private static readonly TimeSpan Deadline = SeededNodes.Deadline;

    [Fact]
    [Trait(Soak.Trait, Soak.Only)]
    public async Task The_reference_deployment_hides_a_rolling_restart_and_reports_failures()
    {
        using var certs = await PeerCerts.CreateAsync();
        using var deployment = new ReferenceDeployment(certs);
        using var client = new BalancedClient(certs, "127.0.0.2");
        using var prometheus = new PrometheusClient(deployment.PrometheusPort);
        await deployment.StartAsync();
        Balancer[] balancers = [deployment.Nginx, deployment.Haproxy];
        foreach (var (index, balancer) in balancers.Index())
        {
            await client.UntilAsync("200", balancer.Api, "/readyz");
            await client.UntilAsync("""200 {"results":[{"statement_id":0}]}""", balancer.Influx, "/query?q=CREATE+DATABASE+d", "");
            await AssertRequestsPassAsync(client, balancer);
            await AssertFeedsStreamAsync(client, balancer);
            await AssertClientsAreToldApartAsync(certs, deployment, balancer, $"127.0.0.{3 + index}");
        }

        (await deployment.TrefoilAsync("user", "add", "prometheus", "metrics")).Ok();
        var token = (await deployment.TrefoilAsync("user", "token", "add", "prometheus", "scrape", "-o", "json")).Ok();
        deployment.StartPrometheus(JsonElement.Parse(token.Output).GetProperty("token").GetString()!);

        var loads = balancers.SelectMany(balancer => new[] { 1, 2 }.Select(
            number => new BalancedLoad(client, balancer, $"{balancer.Name}{number}"))).ToList();
        await RestartEachNodeAsync(deployment, client, loads);
        Assert.True(loads.TrueForAll(load => load.Errors.Count == 0), string.Join('\n', loads.SelectMany(load => load.Errors)));
        await Task.WhenAll(loads.Select(load => load.AwaitWholeAsync()));

        await AssertDashboardHasDataAsync(deployment, prometheus, balancers);
        await AssertFailuresShowAsync(deployment, prometheus);
        await Task.WhenAll(loads.Select(load => load.RoundAsync()));
        Assert.True(loads.TrueForAll(load => load.Errors.Count == 0), string.Join('\n', loads.SelectMany(load => load.Errors)));
    }

    private static async Task AssertRequestsPassAsync(BalancedClient client, Balancer balancer)
    {
        var (claim, url) = (BalancedClient.Claim($"browser/{balancer.Name}"), $"https://127.0.0.1:{balancer.Api}");
        Assert.StartsWith("201", await client.SendAsync(balancer.Api, "/v1/assertions", claim, $"Origin: {url}"));
        Assert.StartsWith("403", await client.SendAsync(balancer.Api, "/v1/assertions", claim, "Origin: https://other.example"));

        // Above the proxies' default limits, and within the nodes'.
        Assert.StartsWith("204", await client.SendAsync(balancer.Influx, "/write?db=d", $"{new string('\n', 2 << 20)}big v=1"));
        Assert.StartsWith("200", await client.SendAsync(balancer.Influx, $"/query?q=SHOW{new string('+', 60_000)}DATABASES"));

        using var request = new HttpRequestMessage(HttpMethod.Get, $"{url}/healthz") { Headers = { { "X-Request-Id", "mine" } } };
        using var named = await client.Http.SendAsync(request);
        using var unnamed = await client.Http.GetAsync($"{url}/healthz");
        Assert.Equal(["mine"], named.Headers.GetValues("X-Request-Id"));
        Assert.Matches("^[-0-9a-f]{32,36}$", unnamed.Headers.GetValues("X-Request-Id").Single()); // a node's has 16 digits
    }

    /// <summary>A buffering proxy would hold these few bytes back for good.</summary>
    private static async Task AssertFeedsStreamAsync(BalancedClient client, Balancer balancer)
    {
        var (url, subject) = ($"https://127.0.0.1:{balancer.Api}", $"feed/{balancer.Name}");
        using var deadline = new CancellationTokenSource(Deadline);
        using var feed = new StreamReader(await client.Http.GetStreamAsync($"{url}/v1/feed?prefix=feed/", deadline.Token));
        Assert.StartsWith(":", await feed.ReadLineAsync(deadline.Token));
        Assert.StartsWith("201", await client.SendAsync(balancer.Api, "/v1/assertions?ack=all", BalancedClient.Claim(subject)));
        await ReadUntilAsync(feed, subject);

        using var overview = new StreamReader(await client.Http.GetStreamAsync($"{url}/v1/overview/feed", deadline.Token));
        await ReadUntilAsync(overview, "\"safety\"");

        async Task ReadUntilAsync(StreamReader events, string text)
        {
            while (await events.ReadLineAsync(deadline.Token) is var line && line?.Contains(text, StringComparison.Ordinal) != true)
            {
                Assert.NotNull(line);
            }
        }
    }

    /// <summary>Failed logins are charged to the client's own address, whatever it claims, and not to the proxy's.</summary>
    private static async Task AssertClientsAreToldApartAsync(
        PeerCerts certs, ReferenceDeployment deployment, Balancer balancer, string from)
    {
        using var mistaken = new BalancedClient(certs, from);
        using var other = new BalancedClient(certs, "127.0.0.9");
        var answer = "401";
        for (var i = 0; i < 1000 && answer.StartsWith("401", StringComparison.Ordinal); i++)
        {
            answer = await LoginAsync(mistaken, $"X-Forwarded-For: 192.0.2.{i % 250}");
        }

        Assert.StartsWith("429", answer);
        foreach (var _ in deployment.Nodes.All)
        {
            Assert.StartsWith("401", await LoginAsync(other));
            Assert.StartsWith("200", await other.SendAsync(balancer.Api, "/v1/query?subject=a"));
        }

        Task<string> LoginAsync(BalancedClient client, params string[] headers) =>
            client.SendAsync(balancer.Api, "/v1/query?subject=a", null, ["Authorization: Bearer wrong", .. headers]);
    }

    private static async Task RestartEachNodeAsync(ReferenceDeployment deployment, BalancedClient client, List<BalancedLoad> loads)
    {
        using var stop = new CancellationTokenSource();
        var running = Task.WhenAll(loads.Select(load => load.RunAsync(stop.Token)));
        try
        {
            foreach (var node in deployment.Nodes.All.Take(Soak.Times(1, 3)))
            {
                await node.StopAsync();
                node.Start();
                await client.UntilAsync("200", ClientPorts.Of(node).Api, "/readyz");
            }
        }
        finally
        {
            await stop.CancelAsync();
            await running;
        }
    }

    private static async Task AssertDashboardHasDataAsync(
        ReferenceDeployment deployment, PrometheusClient prometheus, Balancer[] balancers)
    {
        // A rate needs a sample from before the commands.
        await prometheus.UntilAsync("sum(trefoil_node_ready) == 3 and sum(up) == 4");
        foreach (var balancer in balancers)
        {
            await Eventually.Equals(
                $"keys of several slots through {balancer.Name}", "OK",
                () => deployment.RedisAsync(balancer.Resp, "MSET", "a", "1", "b", "2"), Deadline);
        }

        var dashboard = JsonElement.Parse(await File.ReadAllTextAsync(ReferenceDeployment.Shipped("grafana/dashboards/trefoil.json")));
        var ofPanels = dashboard.GetProperty("panels").EnumerateArray().Where(panel => panel.GetProperty("type").GetString() != "row")
            .SelectMany(panel => panel.GetProperty("targets").EnumerateArray()).Select(target => target.GetProperty("expr").GetString()!);

        // A variable needs series that have its label, which vector(1) lacks.
        var ofVariables = dashboard.GetProperty("templating").GetProperty("list").EnumerateArray()
            .Where(variable => variable.GetProperty("type").GetString() == "query")
            .Select(variable => Regex.Replace(
                variable.GetProperty("query").GetString()!, @"^label_values\((.*), (\w+)\)$", "$1 unless on ($2) vector(1)"));
        Assert.NotEmpty(ofPanels);
        foreach (var query in ofPanels.Concat(ofVariables))
        {
            await prometheus.UntilAsync(query.Replace("$cluster", "trefoil", StringComparison.Ordinal)
                .Replace("$instance", ".*", StringComparison.Ordinal).Replace("$__rate_interval", "5m", StringComparison.Ordinal));
        }
    }

    private static async Task AssertFailuresShowAsync(ReferenceDeployment deployment, PrometheusClient prometheus)
    {
        const string Alerts = """ALERTS{alertname=~"TrefoilNodeDown|TrefoilMemberDead"}""";
        var roles = await Eventually.See(
            "roles", "one primary", () => Task.WhenAll(deployment.Nodes.All.Select(deployment.RoleAsync)),
            seen => seen.Count(role => role.StartsWith("master", StringComparison.Ordinal)) == 1, Deadline);
        var index = Array.FindIndex(roles, role => role.StartsWith("master", StringComparison.Ordinal));
        var (primary, replica) = (deployment.Nodes[index], deployment.Nodes[(index + 1) % 3]);
        var lag = $$"""max(trefoil_replication_lag_seconds{peer="{{replica.Address}}", model="keys"})""";
        await prometheus.UntilAsync($"{lag} == 0");

        await replica.SignalAsync("-STOP");
        await Eventually.Equals("a write", "OK", () => deployment.RedisAsync(primary.Port, "-c", "SET", "a", "2"), Deadline);
        await prometheus.UntilAsync($"{lag} > 0.5");
        await replica.SignalAsync("-CONT");
        await prometheus.UntilAsync($"{lag} == 0");
        await prometheus.UntilAsync($"absent({Alerts})");

        replica.Dispose();
        await prometheus.UntilAsync(
            $$"""ALERTS{alertname="TrefoilNodeDown", alertstate="firing", instance="{{new Uri(replica.Api).Authority}}"}""");
        await prometheus.UntilAsync("""ALERTS{alertname="TrefoilMemberDead", alertstate="firing", cluster="trefoil"}""");
    }
}
