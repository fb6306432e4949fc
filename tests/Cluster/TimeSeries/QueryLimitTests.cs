using System.Text.Json;
using Trefoil.Cluster.Harness;
using Xunit;

namespace Trefoil.Cluster.TimeSeries;

/// <summary>A real node under limits that its flags set.</summary>
public sealed class QueryLimitTests
{
    private const int Points = 200_000;

    [Fact]
    public async Task Long_queries_are_answered_or_refused_by_a_limit_that_can_be_set()
    {
        var port = Ports.Take();
        using var node = ServedNode.Create(
            "--timeseries", "true", "--line-protocol-port", $"{port}", "--max-series-per-database", "4",
            "--max-select-memory-mb", "24", "--max-select-point", "20000000000", "--max-select-rows", "250000");
        using var client = new InfluxClient(port);
        await node.StartAsync();
        await client.QueryAsync("CREATE DATABASE d");
        var points = Enumerable.Range(0, Points).Select(i => $"m,h={i % 4} v={i} {i}");
        await client.MustWriteAsync("d", string.Join('\n', points));

        var terms = string.Join(" OR ", Enumerable.Range(3, 20_000).Select(i => $"h='{i}'"));
        Assert.Contains("[[0,50000]]", await client.QueryAsync($"SELECT count(v) FROM m WHERE {terms}", "d"));
        var json = $$"""{"measurement":"m","filter":"{{terms}}","fields":["v"],"limit":1}""";
        Assert.Contains(",3]]", (await client.SendAsync("POST", "/query?db=d", json, "application/json")).Body);

        Assert.Contains("max-series-per-database limit exceeded: (4)", (await client.WriteAsync("d", "n v=1")).Body);
        Assert.Contains("max-select-memory-mb limit exceeded", await client.QueryAsync("SELECT mode(v) FROM m", "d"));
        const string Filled = "SELECT max(v) FROM m WHERE time >= 0 AND time < 70000 GROUP BY time(1ns), h";
        Assert.Contains("4 series times 70000 intervals", await client.QueryAsync(Filled, "d"));

        // More than 24 MiB of rows, in one document. The second statement meets a limit after its first rows.
        using var answer = JsonDocument.Parse(await client.QueryAsync("SELECT * FROM m; SELECT v FROM m, m", "d"));
        var (whole, cut) = (answer.RootElement.GetProperty("results")[0], answer.RootElement.GetProperty("results")[1]);
        Assert.Equal(["statement_id", "series"], whole.EnumerateObject().Select(member => member.Name));
        var rows = Assert.Single(whole.GetProperty("series").EnumerateArray()).GetProperty("values");
        Assert.True(Enumerable.Range(0, Points).SequenceEqual(rows.EnumerateArray().Select(row => row[0].GetInt32())));
        Assert.StartsWith("max-select-rows limit exceeded", cut.GetProperty("error").GetString());
        Assert.True(cut.GetProperty("series")[0].GetProperty("partial").GetBoolean());
    }
}
