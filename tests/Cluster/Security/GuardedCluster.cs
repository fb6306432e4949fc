using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using Trefoil.Cluster.Gateway;
using Trefoil.Cluster.Harness;
using Trefoil.Cluster.Managed;
using Xunit;

namespace Trefoil.Cluster.Security;

/// <summary>An HTTP response, read whole.</summary>
internal sealed record HttpReply(int Status, string Body, Dictionary<string, string> Headers)
{
    public JsonElement Json => JsonElement.Parse(Body);

    public override string ToString() => $"{Status} {Body}";
}

/// <summary>Three nodes with a password and one copy of each claim, so that most requests are forwarded.</summary>
public sealed class GuardedCluster : IAsyncLifetime
{
    internal const string Password = "open-sesame";
    internal const string AdminLogin = "Bearer " + Password;
    internal const string Origin = "https://app.example";

    private static readonly string[] Shared = ["--secret", "a secret of the test cluster"];

    private readonly SeededNodes _nodes = new(
        "start", 3, 3, [.. Shared, "--requirepass", Password, "--assertion-replicas", "1", "--write-rate", "20"]);

    private readonly int _embeddedPort = Ports.Take();
    private GatewayProcess? _gateway;

    internal HttpClient Http { get; } = new(new SocketsHttpHandler { UseProxy = false });

    internal List<SeededNode> Nodes => _nodes.All;

    /// <summary>A standalone gateway that allows <see cref="Origin"/>, which the nodes do not.</summary>
    internal string Gateway => $"http://127.0.0.1:{_gateway!.HttpPort}";

    internal string Embedded => $"http://127.0.0.1:{_embeddedPort}";

    public async ValueTask InitializeAsync()
    {
        Nodes[0].Flags = ["--gateway", "true", "--gateway-port", $"{_embeddedPort}"];
        await SeededNodes.StartAsync(Nodes);
        _gateway = await GatewayProcess.StartAsync(
            [Nodes[0].Port], [.. Shared, "--password", Password, "--cors-origins", Origin]);
        foreach (var node in Nodes)
        {
            await Eventually.See(
                "claims", "ranges with one owner each, on all nodes",
                () => SendAsync(node.Api + "/v1/cluster/ranges", AdminLogin),
                IsSpread, SeededNodes.Deadline);
            await AwaitAsync(200, node.Api + "/readyz", null);
            await AwaitAsync(204, node.Influx + "/ping", null);
        }

        await AwaitAsync(200, Gateway + "/readyz", null);
    }

    public ValueTask DisposeAsync()
    {
        Http.Dispose();
        _gateway?.Dispose();
        _nodes.Dispose();
        return ValueTask.CompletedTask;
    }

    internal static string Basic(string name, string password) =>
        "Basic " + Convert.ToBase64String(Encoding.UTF8.GetBytes($"{name}:{password}"));

    internal static string StoredHash(int rounds, byte[] hash) =>
        $"$pbkdf2${rounds}${new string('0', 32)}${Convert.ToHexStringLower(hash)}";

    /// <summary>Creates a user, waits until all nodes have it, and returns its Authorization header.</summary>
    /// <remarks>Its hash has one round, because each wrong login costs as much as the slowest hash.</remarks>
    internal async Task<string> UserAsync(string name, params string[] rules)
    {
        var digest = SHA256.HashData(Encoding.UTF8.GetBytes($"{name}-pw"));
        var hash = Rfc2898DeriveBytes.Pbkdf2(digest, new byte[16], 1, HashAlgorithmName.SHA256, 32);
        await RedisAsync(["ACL", "SETUSER", name, "on", .. rules, StoredHash(1, hash)]);
        await AwaitUserAsync(name);
        return Basic(name, $"{name}-pw");
    }

    internal async Task RedisAsync(params string[] command) =>
        Assert.Equal("OK", await Nodes[0].RedisAsync(["--no-auth-warning", "-a", Password, .. command]));

    /// <summary>Waits until SHOW GRANTS on every node has this text.</summary>
    internal Task AwaitUserAsync(string name, string text = "privilege") => Task.WhenAll(Nodes.Select(node => Eventually.See(
        $"user {name}", text, () => QueryAsync(node.Influx, AdminLogin, $"SHOW GRANTS FOR {name}"),
        reply => reply.Body.Contains(text, StringComparison.Ordinal), SeededNodes.Deadline)));

    internal Task<HttpReply> QueryAsync(string root, string? login, string text, params (string, string)[] headers) =>
        SendAsync($"{root}/query?db=d&q={Uri.EscapeDataString(text)}", login, null, headers);

    /// <summary>A POST if there is a body, else a GET.</summary>
    internal Task<HttpReply> SendAsync(
        string url, string? login, string? body = null, params (string Name, string Value)[] headers) =>
        SendAsync(body is null ? HttpMethod.Get : HttpMethod.Post, url, login, body, headers);

    internal async Task<HttpReply> SendAsync(
        HttpMethod method, string url, string? login, string? body = null, params (string Name, string Value)[] headers)
    {
        using var request = new HttpRequestMessage(method, url);
        request.Content = body is null ? null : new StringContent(body);
        foreach (var (name, value) in login is null ? headers : [.. headers, ("Authorization", login)])
        {
            request.Headers.TryAddWithoutValidation(name, value);
        }

        using var response = await Http.SendAsync(request);
        return new(
            (int)response.StatusCode, await response.Content.ReadAsStringAsync(), response.Headers.NonValidated
                .ToDictionary(header => header.Key, header => header.Value.ToString(), StringComparer.OrdinalIgnoreCase));
    }

    /// <summary>A gateway counts all strangers by their address, so a fast test exceeds the write rate.</summary>
    internal Task<HttpReply> SendWithinRateAsync(string method, string url, string? login) => Eventually.See(
        url, "an answer within the rate limit",
        () => SendAsync(new HttpMethod(method), url, login, method == "POST" ? "" : null),
        reply => !reply.Body.Contains("the limit is 20 per second", StringComparison.Ordinal), SeededNodes.Deadline);

    internal Task<HttpReply> AwaitAsync(int status, string url, string? login, string? body = null) => Eventually.See(
        url, $"{status}", () => SendAsync(url, login, body), reply => reply.Status == status, SeededNodes.Deadline);

    private static bool IsSpread(HttpReply reply) => reply.Status == 200
        && reply.Json.GetProperty("ranges").EnumerateArray().Select(range => range.GetProperty("owners")).ToList() is var all
        && all.TrueForAll(owners => owners.GetArrayLength() == 1 && owners[0].GetProperty("serving").GetBoolean())
        && all.DistinctBy(owners => owners[0].GetProperty("node").GetString()).Count() == 3;
}
