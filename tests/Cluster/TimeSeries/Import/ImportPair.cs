using System.Text.Json;
using Trefoil.Cluster.Harness;
using Xunit;

namespace Trefoil.Cluster.TimeSeries.Import;

/// <summary>An influxd and a node, for the tests of a class. Each test has a database of its own.</summary>
public sealed class ImportPair : IAsyncLifetime
{
    private readonly ServedNode _node;
    private InfluxServer? _influx;

    public ImportPair() => _node = ServedNode.Create(
        "--timeseries", "true", "--line-protocol-port", $"{Target.Port}", "--max-values-per-tag", "20");

    internal InfluxClient Source => _influx!.Client;

    internal InfluxClient Target { get; } = new(Ports.Take());

    public async ValueTask InitializeAsync() => await _node.StartAsync();

    public ValueTask DisposeAsync()
    {
        _influx?.Dispose();
        Target.Dispose();
        _node.Dispose();
        return ValueTask.CompletedTask;
    }

    /// <summary>The sum of a column of the result, over all policies.</summary>
    internal static long Total(ToolResult run, string column) => JsonElement.Parse(run.Output)
        .GetProperty("policies").EnumerateArray().Sum(policy => policy.GetProperty(column).GetInt64());

    internal async Task FillAsync(string database, string points, string with = "")
    {
        _influx ??= await InfluxServer.StartAsync("max-row-limit = 50\n[retention]\nenabled = false");
        await Source.RowsAsync($"CREATE DATABASE \"{database}\" {with}", "");
        await Source.MustWriteAsync(database, points);
    }

    internal Task<ToolResult> ImportAsync(string database, params string[] options) =>
        ImportFromAsync($"http://127.0.0.1:{Source.Port}", ["--source-db", database, "-o", "json", .. options]);

    internal Task<ToolResult> ImportFromAsync(string url, params string[] options) =>
        Tool.QuickVerbAsync(["ts", "import", "--from", url, "--url", $"http://127.0.0.1:{Target.Port}", .. options]);

    /// <summary>Both sides give the same rows, to the last digit.</summary>
    internal async Task AssertSameAsync(string database, string query)
    {
        var (expected, found) = (await Source.QueryAsync(query, database), await Target.QueryAsync(query, database));
        Assert.Contains("\"values\"", expected);
        Assert.True(
            JsonElement.DeepEquals(JsonElement.Parse(expected), JsonElement.Parse(found)), $"{expected}\n{found}");
    }

    /// <summary>The target's rows without their first column.</summary>
    internal async Task<string> ValuesAsync(string query) => string.Join(
        ' ', (await Target.RowsAsync(query, "")).Select(row => string.Join(',', row.EnumerateArray().Skip(1))));
}
