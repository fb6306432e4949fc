using System.Collections.Concurrent;
using System.Net.Sockets;
using System.Text.RegularExpressions;
using Trefoil.Client;
using Trefoil.Cluster.Harness;
using Trefoil.Cluster.Managed;
using Trefoil.Primitives;
using Trefoil.Wire.Resp;

namespace Trefoil.Cluster.Security;

/// <summary>A node's client ports on 127.0.0.1.</summary>
internal sealed record ClientPorts(int Resp, int Api, int Influx)
{
    public static ClientPorts Of(SeededNode node) => new(node.Port, new Uri(node.Api).Port, new Uri(node.Influx).Port);
}

/// <summary>Writes keys, claims and points with a password, and remembers those that were acknowledged.</summary>
internal sealed class ModelWriter(PeerCerts certs, string password) : IDisposable
{
    private readonly ConcurrentQueue<string> _acknowledged = [];
    private readonly HttpClient _http = new(certs.Handler())
    {
        Timeout = TimeSpan.FromSeconds(15),
        DefaultRequestHeaders = { Authorization = new("Bearer", password) },
    };

    private int _next;

    public bool UsesTls { get; set; }

    public int Count => _acknowledged.Count;

    public Task CreateDatabaseAsync(ClientPorts node) => Eventually.See(
        "CREATE DATABASE", "success", () => SendAsync(node.Influx, "/query?q=CREATE+DATABASE+d", ""),
        answer => answer?.Contains("error", StringComparison.Ordinal) == false, SeededNodes.Deadline);

    /// <summary>One write to each model; the names of those that refused. A level is "quorum" or "all".</summary>
    public async Task<string> WriteAsync(ClientPorts node, string level)
    {
        var number = Interlocked.Increment(ref _next);
        var claim = $$"""{"subject":"c/the-claim-{{number}}","predicate":"is","object":{"Text":"here"},"confidence":0.9}""";
        return Record("value", (await CallAsync(node, "HSET", "the-key", $"{number}", $"the-value-{number}")) is { IsError: false })
            + Record("claim", await SendAsync(node.Api, $"/v1/assertions?ack={level}", claim) is not null)
            + Record("point", await SendAsync(node.Influx, $"/write?db=d&consistency={level}", $"m,t=the-point-{number} v=1") is not null);

        string Record(string model, bool isDone)
        {
            if (isDone)
            {
                _acknowledged.Enqueue($"the-{model}-{number}");
            }

            return isDone ? "" : model + " ";
        }
    }

    /// <summary>Waits until each node takes writes that all owners must acknowledge.</summary>
    public async Task AwaitWritableAsync(IEnumerable<ClientPorts> nodes)
    {
        foreach (var node in nodes)
        {
            await Eventually.Equals($"refused by {node}", "", () => WriteAsync(node, "all"), SeededNodes.Deadline);
        }
    }

    /// <summary>Waits until a replica has acknowledged a key.</summary>
    public Task AwaitReplicaAsync(ClientPorts node) => Eventually.See("WAIT", "a replica", async () =>
    {
        await using var client = ClientOf(node);
        await client.SendAsync("HSET", "the-key", "0", "the-value-0");
        return await client.SendAsync(HashSlot.Of("the-key"u8), new RespCommand("WAIT", "1", "500"), CancellationToken.None);
    }, reply => reply.Integer == 1, SeededNodes.Deadline);

    /// <summary>Waits until the node returns everything that was acknowledged.</summary>
    public Task AwaitWholeAsync(ClientPorts node) => Eventually.Equals($"missing at {node}", "", async () =>
    {
        var text = string.Join(' ', (await CallAsync(node, "HVALS", "the-key")).Items?.Select(item => item.Text) ?? [])
            + await SendAsync(node.Api, "/v1/query?prefix=c/&limit=1000")
            + await SendAsync(node.Influx, "/query?db=d&q=SELECT+*+FROM+m");
        return string.Join(' ', _acknowledged.Except(Regex.Matches(text, @"the-\w+-\d+").Select(match => match.Value)));
    }, SeededNodes.Deadline);

    public void Dispose() => _http.Dispose();

    private ClusterClient ClientOf(ClientPorts node) => new(
        [new HostPort("127.0.0.1", node.Resp)],
        new() { Password = () => password, TlsAuthorities = UsesTls ? certs.Authorities : null }, TimeProvider.System);

    private async Task<RespReply> CallAsync(ClientPorts node, params string[] command)
    {
        await using var client = ClientOf(node);
        return await client.SendAsync(command);
    }

    /// <summary>A POST if there is a body; null unless it succeeds.</summary>
    private async Task<string?> SendAsync(int port, string target, string? body = null)
    {
        using var request = new HttpRequestMessage(
            body is null ? HttpMethod.Get : HttpMethod.Post, $"{(UsesTls ? "https" : "http")}://127.0.0.1:{port}{target}");
        request.Content = body is null ? null : new StringContent(body, null, "application/json");
        try
        {
            using var response = await _http.SendAsync(request);
            return response.IsSuccessStatusCode ? await response.Content.ReadAsStringAsync() : null;
        }
        catch (Exception error) when (error is HttpRequestException or SocketException or TaskCanceledException)
        {
            return null;
        }
    }
}
