using System.Net;
using System.Text.Json;
using Trefoil.Cluster.Failover.Clients;
using Trefoil.Cluster.Harness;
using Trefoil.Cluster.Managed;
using Trefoil.Cluster.Security;
using Xunit;

namespace Trefoil.Cluster.Relay;

/// <summary>A standalone cluster of three nodes with TLS and a password.</summary>
public class SecuredCluster : IAsyncLifetime
{
    internal const string Login = "AUTH open-sesame";

    private HttpClient _http = null!;

    internal SeededNodes Nodes { get; } =
        new("start", 3, seeds: 3, "--requirepass", "open-sesame", "--assertions", "false", "--timeseries", "false");

    /// <summary>By node. Its data port is the next one.</summary>
    internal int[] Sentinels { get; private set; } = [];

    protected virtual string[] FlagsOf(int node) => [];

    internal PeerCerts Certs { get; private set; } = null!;

    /// <summary>The answer to a client that connected when only its own node was up.</summary>
    internal string EarlyReply { get; private set; } = "";

    public async ValueTask InitializeAsync()
    {
        Certs = await PeerCerts.CreateAsync();
        _http = new(Certs.Handler());
        Nodes.All.ForEach(node => node.Flags = ["--certs-dir", Certs.Node, .. FlagsOf(Nodes.All.IndexOf(node))]);
        Sentinels = StockClients.OpenSentinels(Nodes.All);
        Nodes[0].Start();
        await Nodes[0].LogsAsync("waiting for a cluster");
        using var early = await ConnectAsync(Nodes[0], login: null);
        var answer = early.CallAsync(Login);
        await SeededNodes.StartAsync(Nodes.All.Skip(1));
        EarlyReply = await answer;
    }

    public ValueTask DisposeAsync()
    {
        Nodes.Dispose();
        _http?.Dispose();
        Certs?.Dispose();
        GC.SuppressFinalize(this);
        return ValueTask.CompletedTask;
    }

    internal Task<PlainClient> ConnectAsync(SeededNode node, string? login = Login) => ConnectAsync(node.Port, login);

    internal async Task<PlainClient> ConnectAsync(int port, string? login = Login)
    {
        var client = new PlainClient();
        await client.ConnectAsync(port, this);
        Assert.Equal("OK", login is null ? "OK" : await client.CallAsync(login));
        return client;
    }

    /// <summary>Waits for a settled cluster whose nodes name the same primary on /primary; it is the first.</summary>
    internal async Task<SeededNode[]> SettledAsync()
    {
        await Nodes.SettledAsync();
        var answers = await Eventually.See(
            "/primary", "one address, and 200 only from that node", () => Task.WhenAll(Nodes.All.Select(AskAsync)),
            all => all.All(each => each.Primary is not null && each.Primary == all[0].Primary
                && each.Status == (each.Node.Address == each.Primary ? HttpStatusCode.OK : HttpStatusCode.ServiceUnavailable)),
            SeededNodes.Deadline);
        return [.. Nodes.All.OrderBy(node => node.Address != answers[0].Primary)];
    }

    private async Task<(SeededNode Node, HttpStatusCode Status, string? Primary)> AskAsync(SeededNode node)
    {
        using var response = await _http.GetAsync(new Uri(node.Api.Replace("http:", "https:", StringComparison.Ordinal) + "/primary"));
        var body = JsonElement.Parse(await response.Content.ReadAsStringAsync());
        return (node, response.StatusCode, body.TryGetProperty("primary", out var primary) ? primary.GetString() : null);
    }
}
