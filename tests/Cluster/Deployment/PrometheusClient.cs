using System.Text.RegularExpressions;
using Trefoil.Cluster.Harness;
using Trefoil.Cluster.Managed;

namespace Trefoil.Cluster.Deployment;

/// <summary>Sends PromQL to a Prometheus on 127.0.0.1.</summary>
internal sealed class PrometheusClient(int port) : IDisposable
{
    private readonly HttpClient _http = new(new SocketsHttpHandler { UseProxy = false });

    /// <summary>Waits until the query returns a series whose value is a number: not NaN, and not infinite.</summary>
    public Task UntilAsync(string query) => Eventually.See(query, "data", async () =>
    {
        try
        {
            using var answer = await _http.GetAsync($"http://127.0.0.1:{port}/api/v1/query?query={Uri.EscapeDataString(query)}");
            return await answer.Content.ReadAsStringAsync();
        }
        catch (HttpRequestException error)
        {
            return error.Message; // still starting
        }
    }, answer => Regex.IsMatch(answer, """value":\[[\d.]+,"-?\d"""), SeededNodes.Deadline);

    public void Dispose() => _http.Dispose();
}
