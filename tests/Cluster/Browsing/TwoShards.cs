using System.Text;
using Trefoil.Client;
using Trefoil.Cluster.Harness;
using Trefoil.Cluster.Managed;
using Trefoil.Cluster.Security;
using Trefoil.Primitives;
using Trefoil.Security;
using Xunit;

namespace Trefoil.Cluster.Browsing;

/// <summary>Two static shards with TLS and users, without assertions. The first has a gateway and the time series.</summary>
internal sealed class TwoShards : IAsyncDisposable
{
    public const string AdminLogin = "Bearer open-sesame";

    private readonly SeededNodes _nodes = new(
        "serve", 2, seeds: 0, "--requirepass", "open-sesame", "--assertions", "false");

    private readonly int _gatewayPort = Ports.Take();
    private PeerCerts? _certs;
    private HttpClient? _http;
    private ClusterClient? _client;

    public SeededNode this[int index] => _nodes[index];

    public string Gateway => $"http://127.0.0.1:{_gatewayPort}";

    /// <summary>Bearer credentials of the user <c>shop</c>.</summary>
    public string Token { get; private set; } = "";

    public async Task StartAsync()
    {
        _certs = await PeerCerts.CreateAsync();
        var (users, map) = (Path.Combine(_certs.Root, "users"), Path.Combine(_certs.Root, "cluster.toml"));
        PrivateFile.Write(users, """
            user shop on >s +@read -hscan -pttl ~cart:* %W~drop:* db:read:d
            user noscan on >n +@all -scan ~*
            """);
        var token = await Tool.TrefoilAsync("user", "token", "add", "shop", "ci", "-o", "json", "--file", users);
        Token = "Bearer " + System.Text.Json.JsonElement.Parse(token.Ok().Output).GetProperty("token").GetString();
        string Member(int index, string more) => $"""
            [[nodes]]
            id = "n{index}"
            address = "{new Uri(this[index].Influx).Authority}"
            resp_port = {this[index].Port}
            api_port = {new Uri(this[index].Api).Port}
            rpc_port = {this[index].Rpc.Port}
            {more}

            """;
        await File.WriteAllTextAsync(map, "node_id = \"n0\"\nreplication_factor = 1\nshard_count = 1\n"
            + Member(0, "shards = [0]\nslots = [\"0-3999\", \"12000-16383\"]")
            + Member(1, "shards = []\nslots = [\"4000-11999\"]"));
        string[] shared = ["--cluster-file", map, "--users-file", users, "--certs-dir", _certs.Node];
        this[0].Flags = [.. shared, "--timeseries", "true", "--gateway", "true", "--gateway-port", $"{_gatewayPort}"];
        this[1].Flags = [.. shared, "--node-id", "n1", "--timeseries", "false"];
        await SeededNodes.StartAsync(_nodes.All);
        _http = new(_certs.Handler());
        _client = new(
            [new("127.0.0.1", this[0].Port)],
            new()
            {
                Password = () => "open-sesame",
                TlsAuthorities = _certs.Authorities,
                ConnectTimeout = SeededNodes.Deadline,
            },
            TimeProvider.System);
    }

    /// <summary>Each character is one byte.</summary>
    public async Task RunAsync(params string[] command)
    {
        ReadOnlyMemory<byte>[] words = [.. command.Select(word => (ReadOnlyMemory<byte>)Encoding.Latin1.GetBytes(word))];
        var reply = await _client!.SendAsync(HashSlot.Of(words[1].Span), new(words), CancellationToken.None);
        Assert.False(reply.IsError, reply.Text);
    }

    public async Task<HttpReply> SendAsync(string url, string login, HttpMethod? method = null, string? origin = null)
    {
        using var request = new HttpRequestMessage(method ?? HttpMethod.Get, "https" + url["http".Length..]);
        request.Headers.Add("Authorization", login);
        request.Headers.Add("X-Request-Timeout", "60");
        request.Headers.Add("Origin", origin is null ? [] : [origin]);
        using var response = await _http!.SendAsync(request);
        return new((int)response.StatusCode, await response.Content.ReadAsStringAsync(), []);
    }

    public async ValueTask DisposeAsync()
    {
        await (_client?.DisposeAsync() ?? ValueTask.CompletedTask);
        _http?.Dispose();
        _nodes.Dispose();
        _certs?.Dispose();
    }
}
