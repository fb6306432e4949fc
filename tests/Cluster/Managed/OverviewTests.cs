using System.Net;
using System.Text.Json;
using Trefoil.Cli.Output;
using Trefoil.Cli.Top;
using Trefoil.Cluster.Gateway;
using Trefoil.Cluster.Harness;
using Trefoil.Node.Overview;
using Xunit;

namespace Trefoil.Cluster.Managed;

/// <summary>The overview and <c>trefoil top</c>, while three nodes with a password die one after the other.</summary>
public sealed class OverviewTests : IDisposable
{
    private const string Password = "overview";

    private readonly HttpClient _http = new(new SocketsHttpHandler { UseProxy = false });
    private readonly SeededNodes _nodes = new("start", 3, seeds: 3, "--requirepass", Password, "--public-metrics", "true");
    private readonly string _passwordFile = Path.GetTempFileName();

    private static CancellationToken Ended => TestContext.Current.CancellationToken;

    [Fact]
    public async Task The_overview_follows_a_cluster_from_safe_to_unavailable()
    {
        await File.WriteAllTextAsync(_passwordFile, Password, Ended);
        await SeededNodes.StartAsync(_nodes.All);
        using var gateway = await GatewayProcess.StartAsync(_nodes.All.Select(node => node.Port), "--password", Password);
        Assert.Equal(HttpStatusCode.OK, await StatusAsync($"{_nodes[0].Api}/metrics"));
        Assert.Equal(HttpStatusCode.Unauthorized, await StatusAsync($"{_nodes[0].Api}/v1/overview"));
        _http.DefaultRequestHeaders.Authorization = new("Bearer", Password);
        Assert.Equal(HttpStatusCode.BadRequest, await StatusAsync($"{_nodes[0].Api}/v1/overview?since=yesterday"));

        var whole = await SeeAsync(_nodes[0].Api, "safe: All data has 3 copies.", seen => seen.Nodes.All(node => node.Samples.Count == 1));
        Assert.True(whole.Cluster is { Mode: "managed", Standalone: true, Sharded: false });
        Assert.Equal(["primary", "replica", "replica"], whole.Nodes.Select(node => node.KeyRole).Order());
        Assert.Equal(_nodes.All.Select(node => node.Api).Order(), whole.Nodes.Select(node => node.Api).Order());
        await CheckFeedAsync($"http://127.0.0.1:{gateway.HttpPort}");

        var primary = _nodes.All.Single(node => node.Address == whole.Nodes.Single(row => row.KeyRole == "primary").Address);
        var others = _nodes.All.Where(node => node != primary).ToList();
        using var top = new OverviewSource(new(primary.Api), new(new() { Password = () => Password }), TimeProvider.System);
        Assert.Null((await top.AskAsync(SeededNodes.Deadline, Ended)).Failure);
        primary.Dispose();
        var degraded = await SeeAsync(
            others[0].Api, $"degraded: Node {primary.Address} is down. All data is available, with 2 of 3 copies.",
            seen => seen.Events.Any(news => news.Text.StartsWith($"Failover from {primary.Address} to ", StringComparison.Ordinal)));
        Assert.Contains(degraded.Events, news => news.Text == $"Node {primary.Address} is down.");
        Assert.Contains(degraded.Safety.Findings, found => found.Code == "node-failed");
        Assert.Equal(ExitCodes.Unreachable, (await top.AskAsync(SeededNodes.Deadline, Ended)).Failure?.ExitCode);
        Assert.NotNull((await top.AskAsync(SeededNodes.Deadline, Ended)).Overview);

        others[1].Dispose();
        await SeeAsync(others[0].Api, "This node reaches only 1 of 3 Raft voters");
        Assert.Matches($"(?s)\nUNAVAILABLE: .*\n{primary.Address} +down .*\nEVENTS\n", await TopAsync("--node", others[0].Address));
        Assert.Equal("unavailable", Read(await TopAsync("--url", others[0].Api, "-o", "json")).Safety.Level);

        using var feed = await _http.GetAsync($"{others[0].Api}/v1/overview/feed", HttpCompletionOption.ResponseHeadersRead, Ended);
        await others[0].TerminateAsync();
        Assert.EndsWith("}\n\n", await feed.Content.ReadAsStringAsync(Ended).WaitAsync(SeededNodes.Deadline, Ended));
    }

    public void Dispose()
    {
        _nodes.Dispose();
        _http.Dispose();
        File.Delete(_passwordFile);
    }

    private static ClusterOverview Read(string json) => JsonSerializer.Deserialize(json, OverviewJson.Default.ClusterOverview)!;

    /// <summary>The feed passes a gateway, and sends no sample twice.</summary>
    private async Task CheckFeedAsync(string gateway)
    {
        using var feed = await Eventually.See(
            "the gateway", "a feed", () => _http.GetAsync($"{gateway}/v1/overview/feed?limit=3", Ended),
            answer => answer.IsSuccessStatusCode, SeededNodes.Deadline);
        Assert.Equal(["no"], feed.Headers.GetValues("X-Accel-Buffering"));
        var events = (await feed.Content.ReadAsStringAsync(Ended)).Split('\n')
            .Where(line => line.StartsWith("data: ", StringComparison.Ordinal)).Select(line => Read(line[6..])).ToList();
        Assert.Equal(3, events.Count);
        var samples = events.SelectMany(seen => seen.Nodes).SelectMany(node => node.Samples.Select(sample => (node.Id, sample.Time))).ToList();
        Assert.NotEmpty(samples);
        Assert.Distinct(samples);
    }

    private async Task<ClusterOverview> SeeAsync(string api, string verdict, Func<ClusterOverview, bool>? also = null) => Read(
        await Eventually.See(
            api, verdict, () => _http.GetStringAsync($"{api}/v1/overview", Ended),
            json => Read(json) is var seen && also?.Invoke(seen) != false
                && $"{seen.Safety.Level}: {seen.Safety.Summary}".Contains(verdict, StringComparison.Ordinal),
            SeededNodes.Deadline));

    private async Task<HttpStatusCode> StatusAsync(string url)
    {
        using var answer = await _http.GetAsync(url, Ended);
        return answer.StatusCode;
    }

    private async Task<string> TopAsync(params string[] arguments) =>
        (await Tool.TrefoilAsync(["top", .. arguments, "--password-file", _passwordFile])).Ok().Output;
}
