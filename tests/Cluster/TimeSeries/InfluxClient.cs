using System.Net;
using System.Net.Sockets;
using System.Text;
using System.Text.Json;
using Xunit;

namespace Trefoil.Cluster.TimeSeries;

/// <summary>Speaks to a port of InfluxDB's protocol, whoever listens there.</summary>
internal sealed class InfluxClient(int port) : IDisposable
{
    private readonly HttpClient _http = new(new SocketsHttpHandler { UseProxy = false }) { BaseAddress = new Uri($"http://127.0.0.1:{port}"), Timeout = TimeSpan.FromSeconds(60) };

    /// <summary>Where it listens.</summary>
    public int Port => port;

    public HttpClient Http => _http;

    /// <summary>Further queries ask for marked answers.</summary>
    public bool AllowsStale { get; set; }

    /// <summary>Sends this header with every further request.</summary>
    public void AddHeader(string name, string value) => _http.DefaultRequestHeaders.Add(name, value);

    public void Dispose() => _http.Dispose();

    public async Task<bool> IsUpAsync()
    {
        try
        {
            using var answer = await _http.GetAsync(new Uri("/ping", UriKind.Relative));
            return answer.StatusCode == HttpStatusCode.NoContent;
        }
        catch (Exception error) when (error is HttpRequestException or SocketException)
        {
            return false;
        }
    }

    /// <summary>Writes line protocol; status and body of the answer.</summary>
    public Task<(int Status, string Body)> WriteAsync(string database, string points, string more = "") =>
        SendAsync("POST", $"/write?db={Uri.EscapeDataString(database)}{more}", points, "text/plain");

    /// <summary>Writes line protocol that must be taken.</summary>
    public async Task MustWriteAsync(string database, string points)
    {
        var (status, body) = await WriteAsync(database, points);
        Assert.True((status, body) == (204, ""), $"{status} {body}");
    }

    /// <summary>Asks in InfluxQL, times as nanoseconds; the whole answer.</summary>
    public async Task<string> QueryAsync(string query, string database = "", string more = "&epoch=ns") =>
        (await SendAsync("POST", $"/query?db={Uri.EscapeDataString(database)}{more}", FormOf(query), "application/x-www-form-urlencoded")).Body;

    /// <summary>The rows of the only series of an answer; none if it has none.</summary>
    /// <param name="query">InfluxQL.</param>
    /// <param name="database">About which.</param>
    /// <param name="local">Only of the points that the node itself keeps.</param>
    public async Task<IReadOnlyList<JsonElement>> RowsAsync(string query, string database, bool local = false)
    {
        using var answer = JsonDocument.Parse(await QueryAsync(query, database, $"&epoch=ns&local={(local ? "true" : "")}"));
        var result = answer.RootElement.TryGetProperty("results", out var results) ? results[0] : answer.RootElement;
        Assert.False(result.TryGetProperty("error", out var error), $"{query}: {error}");
        return result.TryGetProperty("series", out var series) ? [.. series[0].GetProperty("values").EnumerateArray().Select(row => row.Clone())] : [];
    }

    /// <summary>Sends a request as it is written down.</summary>
    public async Task<(int Status, string Body)> SendAsync(string method, string target, string? body = null, string type = "text/plain")
    {
        using var request = new HttpRequestMessage(new HttpMethod(method), target);
        if (body is not null)
        {
            request.Content = new StringContent(body, Encoding.UTF8, type);
        }

        using var answer = await _http.SendAsync(request);
        return ((int)answer.StatusCode, await answer.Content.ReadAsStringAsync());
    }

    private string FormOf(string query) => $"q={Uri.EscapeDataString(query)}{(AllowsStale ? "&stale=true" : "")}";
}
