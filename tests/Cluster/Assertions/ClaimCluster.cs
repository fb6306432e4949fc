using System.Net;
using System.Net.Sockets;
using System.Text;
using System.Text.Json;
using Trefoil.Cluster.Harness;
using Xunit;

namespace Trefoil.Cluster.Assertions;

/// <summary>Processes that share their assertions, asked over HTTP.</summary>
internal sealed class ClaimCluster : IAsyncDisposable
{
    private readonly Dictionary<int, HttpClient> _clients;

    private ClaimCluster(LocalCluster nodes)
    {
        Nodes = nodes;
        _clients = nodes.Indexes.ToDictionary(node => node, node => ClaimJudge.Connect(Api(node)));
    }

    public LocalCluster Nodes { get; }

    /// <summary>Starts nodes, each of which knows of the others what the cluster agreed on.</summary>
    public static async Task<ClaimCluster> UpAsync(int nodes, params string[] more) => new(await LocalCluster.WithAllModelsAsync(nodes, ["--set", "assertions=true", .. more]));

    public int Api(int node) => Nodes.BasePort + 100 + node;

    public async ValueTask DisposeAsync()
    {
        foreach (var client in _clients.Values)
        {
            client.Dispose();
        }

        await Nodes.DisposeAsync();
    }

    /// <summary>Sets what the cluster agrees on.</summary>
    public async Task SetAsync(string name, int value) => Assert.Equal("OK", await Nodes.CallAsync(1, "CONFIG", "SET", name, $"{value}"));

    /// <summary>Returns when every range has as many owners, all of which serve it.</summary>
    public async Task KeepOnAsync(int owners)
    {
        await SetAsync("assertion-replicas", owners);
        foreach (var node in Nodes.Indexes)
        {
            await Eventually.See(
                $"node {node}", $"{owners} owners that serve every range", () => RangesAsync(node),
                ranges => ranges.Count > 0 && ranges.All(range => range.Serving == owners && range.Owners == owners), TimeSpan.FromSeconds(60));
        }
    }

    /// <summary>The ranges as a node sees them.</summary>
    public async Task<IReadOnlyList<SeenRange>> RangesAsync(int node)
    {
        var (status, body) = await SendAsync(node, HttpMethod.Get, "/v1/cluster/ranges");
        if (status != HttpStatusCode.OK)
        {
            return [];
        }

        using var json = JsonDocument.Parse(body);
        return
        [
            .. json.RootElement.GetProperty("ranges").EnumerateArray().Select(range => new SeenRange(
                range.GetProperty("range").GetInt64(), range.GetProperty("shard").GetInt32(), range.GetProperty("start").GetString()!, range.GetProperty("end").GetString()!,
                range.GetProperty("owners").GetArrayLength(), range.GetProperty("owners").EnumerateArray().Count(owner => owner.GetProperty("serving").GetBoolean()),
                range.TryGetProperty("root", out var root) ? root.GetString() : null, range.TryGetProperty("bytes", out var bytes) ? bytes.GetInt64() : 0)),
        ];
    }

    /// <summary>How many ranges have owners that differ, or that are not known.</summary>
    public async Task<int> DifferencesAsync()
    {
        var seen = (await Task.WhenAll(Nodes.Indexes.Select(RangesAsync))).SelectMany(ranges => ranges).GroupBy(range => range.Id).ToList();
        return seen.Count == 0 ? int.MaxValue : seen.Count(range => range.Count(each => each.Root is not null) != range.First().Owners || range.Select(each => each.Root).OfType<string>().Distinct().Count() != 1);
    }

    /// <summary>Status and body; 0 and why not if the node does not answer.</summary>
    /// <param name="node">Who is asked.</param>
    /// <param name="method">How.</param>
    /// <param name="path">What.</param>
    /// <param name="content">JSON.</param>
    /// <param name="session">What the client has seen.</param>
    /// <param name="isPassedOn">Ask as another node would: only what is here counts.</param>
    public async Task<(HttpStatusCode Status, string Body)> SendAsync(
        int node, HttpMethod method, string path, string? content = null, string? session = null, bool isPassedOn = false)
    {
        try
        {
            using var request = new HttpRequestMessage(method, path);
            request.Content = content is null ? null : new StringContent(content, Encoding.UTF8, "application/json");
            if (session is not null)
            {
                request.Headers.Add("X-Trefoil-Min-Hlc", session);
            }

            if (isPassedOn)
            {
                request.Headers.Add("X-Trefoil-Passed", "0");
            }

            using var answer = await _clients[node].SendAsync(request);
            return (answer.StatusCode, await answer.Content.ReadAsStringAsync());
        }
        catch (Exception error)
            when (error is HttpRequestException or SocketException or IOException or TaskCanceledException)
        {
            return (0, error.Message);
        }
    }

    /// <summary>Posts a claim, which must be taken; returns the answer.</summary>
    public async Task<JsonElement> PostAsync(int node, string claim, string query = "")
    {
        var (status, body) = await SendAsync(node, HttpMethod.Post, "/v1/assertions" + query, claim);
        Assert.True(status is HttpStatusCode.Created or HttpStatusCode.OK, $"node {node}: {(int)status} {body}");
        return JsonElement.Parse(body);
    }

    /// <summary>What a read answers, which must go well, without what is each node's own: the instant until which it is final, the arrival that it has seen.</summary>
    public async Task<string> ReadAsync(int node, string path, string? session = null)
    {
        var (status, body) = await SendAsync(node, HttpMethod.Get, path, session: session);
        Assert.True(status == HttpStatusCode.OK, $"node {node}: {path}: {(int)status} {body}");
        return body.Split(",\"stableThrough\"")[0].Split(",\"through\"")[0];
    }
}

/// <summary>A range as a node shows it; the root of its records is null, and their bytes 0, if the node does not keep it.</summary>
internal sealed record SeenRange(long Id, int Shard, string Start, string End, int Owners, int Serving, string? Root, long Bytes);
