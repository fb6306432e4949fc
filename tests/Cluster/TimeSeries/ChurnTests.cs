using System.Security.Cryptography;
using System.Text.RegularExpressions;
using Trefoil.Cluster.Harness;
using Trefoil.Cluster.Managed;
using Xunit;

namespace Trefoil.Cluster.TimeSeries;

/// <summary>Series that come and go, and the room that they leave.</summary>
[Interop]
public sealed class ChurnTests
{
    private const int Days = 30, SeriesPerDay = 300;
    private const long Day = 86_400_000_000_000;
    private static readonly TimeSpan Deadline = TimeSpan.FromMinutes(3);

    private readonly long _now = TimeProvider.System.GetUtcNow().ToUnixTimeSeconds() * 1_000_000_000;

    [Fact]
    [Trait(Soak.Trait, Soak.Only)]
    public async Task Five_nodes_answer_about_cold_series_as_influxd_does_through_a_kill_and_then_expire_them()
    {
        using var judge = await InfluxServer.StartAsync();
        using var nodes = new SeededNodes("start", 5, 3);
        await SeededNodes.StartAsync(nodes.All);
        await nodes.SettledAsync();
        await nodes.AwaitCopiesAsync();
        using InfluxClient first = new(new Uri(nodes[0].Influx).Port), last = new(new Uri(nodes[4].Influx).Port);
        await ChangeAsync("CREATE DATABASE d", first, judge.Client);
        await WriteAsync(string.Join('\n', Enumerable.Range(0, Days).SelectMany(PointsOf)), first, judge.Client);
        foreach (var node in nodes.All)
        {
            await node.StopAsync(); // So few points are flushed only by a stop.
            await SeededNodes.StartAsync(node);
            await Eventually.See("the cold series", "many", () => ColdAsync(node), cold => cold > 1000, Deadline);
        }

        nodes[4].Dispose();
        await WriteAsync($"m,app=a1,pod=p20-1 v=7i {_now}\nm,app=a2,pod=p20-2 v=7i {TimeOf(20)}", first, judge.Client);
        await ChangeAsync("DROP SERIES FROM m WHERE app = 'a3'", first, judge.Client);
        await ChangeAsync($"DELETE FROM m WHERE time = {TimeOf(10)}", first, judge.Client);
        await CompareAsync(first, judge.Client);
        await SeededNodes.StartAsync(nodes[4]);
        await CompareAsync(last, judge.Client);

        await ChangeAsync("ALTER RETENTION POLICY autogen ON d DURATION 12h SHARD DURATION 1h", first);
        await Eventually.See(
            "the series", "today's", () => last.QueryAsync("SHOW SERIES EXACT CARDINALITY", "d"),
            answer => answer.Contains($"[[{(SeriesPerDay * 9 / 10) + 1}]]"), Deadline);
    }

    [Fact]
    public async Task A_dropped_database_leaves_the_disk_although_the_node_restarts_at_once()
    {
        await using var server = new PointNode();
        await server.Node.StartAsync();
        await ChangeAsync("CREATE DATABASE d", server.Client);
        await WriteAsync(
            string.Join('\n', Enumerable.Range(0, 800).Select(i => $"m s=\"{RandomNumberGenerator.GetHexString(10_000)}\" {i}")),
            server.Client);
        await server.Node.StopAsync();
        await server.Node.StartAsync();
        Assert.InRange(await TableBytesAsync(), 4_000_000, long.MaxValue);

        await ChangeAsync("DROP DATABASE d", server.Client);
        await server.Node.StopAsync();
        await server.Node.StartAsync();

        await Eventually.See("the store", "next to nothing", TableBytesAsync, bytes => bytes < 100_000, TimeSpan.FromMinutes(1));

        Task<long> TableBytesAsync() => Task.FromResult(new DirectoryInfo($"{server.Node.DataDirectory}/db/ts")
            .EnumerateFiles("*.sst").Sum(file => file.Exists ? file.Length : 0));
    }

    private static async Task ChangeAsync(string statement, params InfluxClient[] clients) => await Task.WhenAll(clients.Select(client =>
        Eventually.See(statement, "no error", () => client.QueryAsync(statement, "d"), answer => !answer.Contains("error"), Deadline)));

    private static async Task WriteAsync(string points, params InfluxClient[] clients) => await Task.WhenAll(clients.Select(client =>
        Eventually.See("a write", "204", () => client.WriteAsync("d", points), answer => answer.Status == 204, Deadline)));

    private static async Task<int> ColdAsync(SeededNode node)
    {
        var metrics = (await SeededNode.CurlAsync($"{node.Influx}/metrics")).Output;
        return int.Parse("0" + Regex.Match(metrics, @"\ntrefoil_timeseries_cold_series (\d+)").Groups[1].Value);
    }

    private long TimeOf(int age) => _now - (age * Day);

    private IEnumerable<string> PointsOf(int age) =>
        from pod in Enumerable.Range(0, SeriesPerDay)
        from point in Enumerable.Range(0, 2)
        select $"m,app=a{pod % 10},pod=p{age}-{pod} v={pod + age}i {TimeOf(age) - point}";

    private async Task CompareAsync(InfluxClient node, InfluxClient judge)
    {
        string[] queries =
        [
            "SELECT count(v), sum(v) FROM m GROUP BY app",
            $"SELECT sum(v) FROM m WHERE time > {TimeOf(1)} GROUP BY pod",
            $"SELECT sum(v) FROM m WHERE time > {TimeOf(21)} AND time <= {TimeOf(9)} GROUP BY time(1d), app",
            "SELECT * FROM m WHERE pod = 'p20-1'",
            "SHOW TAG VALUES WITH KEY = pod WHERE app = 'a2'",
        ];
        foreach (var query in queries)
        {
            await Eventually.Equals(query, await LinesAsync(judge), () => LinesAsync(node), Deadline);

            async Task<string> LinesAsync(InfluxClient client) => string.Join('\n', Answer.Lines(await client.QueryAsync(query, "d")));
        }
    }
}
