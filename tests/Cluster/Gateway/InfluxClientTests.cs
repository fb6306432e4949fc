using System.Net;
using System.Text;
using Trefoil.Cluster.Harness;
using Trefoil.Cluster.TimeSeries;
using Trefoil.Unit.TimeSeries.Prometheus;
using Xunit;

namespace Trefoil.Cluster.Gateway;

/// <summary>Clients of InfluxDB 1.x at a gateway to three nodes, one of which is killed meanwhile.</summary>
[Interop]
public sealed class InfluxClientTests
{
    private const int Clients = 4;
    private const int LargeBatch = 5000; // lines: more than a gateway holds of other requests
    private const int ShortBatch = 10;
    private static int Rounds => Soak.Times(80, 400);
    private int _requests;

    [Fact]
    [Trait(Soak.Trait, "yes")]
    public async Task A_node_that_is_killed_costs_no_query_and_no_point_that_has_a_time()
    {
        await using var cluster = await LocalCluster.WithAllModelsAsync(3, "--set", "timeseries=true", "--set", "gateway=true");
        using var gateway = await GatewayProcess.StartAsync(cluster);
        using var http = new HttpClient { BaseAddress = new Uri($"http://127.0.0.1:{gateway.HttpPort}") };
        await Eventually.See("the gateway knows the cluster", "OK", () => StatusAsync(http, "/readyz"), status => status == HttpStatusCode.OK, TimeSpan.FromSeconds(20));
        foreach (var node in cluster.Indexes)
        {
            using var direct = new InfluxClient(cluster.BasePort + 500 + node);
            await Eventually.See($"node {node} serves time series", "a pong", direct.IsUpAsync, isUp => isUp, TimeSpan.FromSeconds(20));
        }

        Assert.Equal(HttpStatusCode.OK, await StatusAsync(http, "/query?q=CREATE%20DATABASE%20house"));

        using var stop = new CancellationTokenSource();
        var clients = Enumerable.Range(0, Clients).Select(number => UseAsync(http, number, stop.Token)).ToList();
        await Eventually.See("requests flow", "20", () => Task.FromResult(Volatile.Read(ref _requests)), count => count >= 20, TimeSpan.FromSeconds(20));
        await cluster.KillAsync(3);
        var before = Volatile.Read(ref _requests);
        await Eventually.See("they flow on", $"{Rounds} more", () => Task.FromResult(Volatile.Read(ref _requests)), count => count >= before + Rounds, TimeSpan.FromSeconds(60));
        await stop.CancelAsync();
        var written = await Task.WhenAll(clients);
        Assert.All(written, client => Assert.Empty(client.Failures));

        await cluster.RestartAsync(3);
        foreach (var (number, (batches, _)) in written.Index())
        {
            await Eventually.Equals(
                "the node that was killed returns", "", () => MissingAsync(cluster, number, batches), TimeSpan.FromSeconds(30));
            var samples = Remote.Series(
                $"__name__=up|client={number}", [.. Enumerable.Range(1, batches).Select(SampleOf)]);
            await Eventually.Equals(
                "remote read", Remote.Show([samples]),
                () => Remote.ReadAsync(http, "house", Remote.Select($"client=~{number}")),
                TimeSpan.FromSeconds(30));
        }

        // InfluxDB's own shell, at the gateway and at a node that is one too.
        foreach (var port in new[] { gateway.HttpPort, cluster.BasePort + 200 + 1 })
        {
            var shown = await Tool.RunAsync("influx", "-host", "127.0.0.1", "-port", $"{port}", "-execute", "SHOW DATABASES");
            Assert.Contains("house", shown.Ok().Output, StringComparison.Ordinal);
        }
    }

    private static async Task<HttpStatusCode> StatusAsync(HttpClient http, string target)
    {
        using var answer = await http.GetAsync(new Uri(target, UriKind.Relative));
        return answer.StatusCode;
    }

    private static (long, double) SampleOf(int batch) => (batch, batch % 3 == 0 ? double.PositiveInfinity : batch);

    private static int LinesOf(int batch) => batch % 10 == 0 ? LargeBatch : ShortBatch;

    /// <summary>Batches of a client that a node does not show in full.</summary>
    private static async Task<string> MissingAsync(LocalCluster cluster, int number, int batches)
    {
        var missing = new List<string>();
        foreach (var node in cluster.Indexes)
        {
            using var client = new InfluxClient(cluster.BasePort + 500 + node);
            if (!await client.IsUpAsync())
            {
                return $"node {node} does not answer";
            }

            var query = $"SELECT count(t) FROM room WHERE client = '{number}' AND time >= 0 AND time < {batches + 1}0000 GROUP BY time(10u) fill(none)";
            var shown = (await client.RowsAsync(query, "house")).ToDictionary(row => row[0].GetInt64() / 10_000, row => row[1].GetInt64());
            missing.AddRange(Enumerable.Range(1, batches).Where(batch => shown.GetValueOrDefault(batch) != LinesOf(batch)).Select(batch => $"{batch} at node {node}"));
        }

        return string.Join(", ", missing);
    }

    /// <summary>Writes and asks until told to stop; how many batches, and what went wrong.</summary>
    private async Task<(int Batches, List<string> Failures)> UseAsync(HttpClient http, int number, CancellationToken stop)
    {
        var failures = new List<string>();
        var batches = 0;
        while (!stop.IsCancellationRequested)
        {
            var i = ++batches;
            var batch = new StringBuilder();
            for (var line = 0; line < LinesOf(i); line++)
            {
                batch.Append(null, $"room,client={number} t={line} {i}{line:0000}\n");
            }

            using var written = await http.PostAsync(new Uri("/write?db=house", UriKind.Relative), new StringContent(batch.ToString()), CancellationToken.None);
            using var read = await http.GetAsync(new Uri($"/query?db=house&q=SELECT%20last(t)%20FROM%20room%20WHERE%20client%3D%27{number}%27", UriKind.Relative), CancellationToken.None);
            failures.AddRange(written.StatusCode == HttpStatusCode.NoContent ? [] : [$"write {i}: {written.StatusCode} {await written.Content.ReadAsStringAsync(CancellationToken.None)}"]);
            failures.AddRange(read.StatusCode == HttpStatusCode.OK ? [] : [$"query {i}: {read.StatusCode} {await read.Content.ReadAsStringAsync(CancellationToken.None)}"]);
            var sampled = await Remote.WriteAsync(
                http, "house", Remote.Series($"__name__=up|client={number}", SampleOf(i)));
            failures.AddRange(sampled == "204" ? [] : [$"remote write {i}: {sampled}"]);
            Interlocked.Increment(ref _requests);
        }

        return (batches, failures);
    }
}
