using System.Text.Json.Nodes;
using Trefoil.Cluster.Harness;
using Trefoil.Cluster.Managed;

namespace Trefoil.Cluster.Failover.Clients;

/// <summary>Three etcd members at their defaults, written to through a follower's JSON gateway.</summary>
internal sealed class EtcdContender : PeerProcesses, IContender
{
    private readonly int[] _ports = [.. Enumerable.Range(0, 6).Select(_ => Ports.Take())];
    private readonly HttpClient _http = new(new SocketsHttpHandler { UseProxy = false });
    private string[] _ids = [];

    public string Name => "etcd";

    public async Task<int> SettleAsync()
    {
        var members = string.Join(',', Enumerable.Range(0, 3).Select(node => $"n{node}={Url(3 + node)}"));
        for (var node = 0; node < 3; node++)
        {
            Ensure(node, "etcd", () =>
            [
                "--name", $"n{node}", "--data-dir", DirectoryOf(node), "--initial-cluster", members,
                "--listen-client-urls", Url(node), "--advertise-client-urls", Url(node),
                "--listen-peer-urls", Url(3 + node), "--initial-advertise-peer-urls", Url(3 + node),
            ]);
        }

        var states = await Eventually.See(
            "etcd", "one leader", () => Task.WhenAll(Enumerable.Range(0, 3).Select(StatusAsync)),
            all => all.All(each => each.Leader is not null && each.Leader == all[0].Leader), SeededNodes.Deadline);
        _ids = [.. states.Select(each => each.Id!)];
        return Array.IndexOf(_ids, states[0].Leader);
    }

    public Pulse Write(int primary) => Pulse.Of("a writer", async () =>
        await PostAsync((primary + 1) % 3, "kv/put", """{"key":"aw==","value":"dg=="}""", EagerWriter.Impatience) is null
            ? "failed"
            : null);

    public Task HandOverAsync(int primary) => PostAsync(
        primary, "maintenance/transfer-leadership", $$"""{"targetID":"{{_ids[(primary + 1) % 3]}}"}""", SeededNodes.Deadline);

    public override void Dispose()
    {
        _http.Dispose();
        base.Dispose();
    }

    private string Url(int index) => $"http://127.0.0.1:{_ports[index]}";

    private async Task<(string? Id, string? Leader)> StatusAsync(int node) =>
        await PostAsync(node, "maintenance/status", "{}", TimeSpan.FromSeconds(1)) is { } status
            ? ((string?)status["header"]?["member_id"], (string?)status["leader"])
            : default;

    private async Task<JsonNode?> PostAsync(int node, string route, string body, TimeSpan timeout)
    {
        using var deadline = new CancellationTokenSource(timeout);
        using var content = new StringContent(body);
        try
        {
            using var response = await _http.PostAsync(new Uri($"{Url(node)}/v3/{route}"), content, deadline.Token);
            return response.IsSuccessStatusCode ? JsonNode.Parse(await response.Content.ReadAsStringAsync()) : null;
        }
        catch (Exception error) when (error is HttpRequestException or OperationCanceledException)
        {
            return null;
        }
    }
}
