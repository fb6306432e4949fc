using System.Text.Json;
using Trefoil.Cluster.Harness;
using Xunit;

namespace Trefoil.Cluster.TimeSeries.Import;

/// <summary><c>trefoil ts export</c>, and the ways in which its points come back.</summary>
public sealed class PointExportTests(PointNode served) : IClassFixture<PointNode>, IDisposable
{
    private const string Everything = "SHOW RETENTION POLICIES; SHOW FIELD KEYS; SELECT * FROM /./ GROUP BY *; "
        + "SELECT * FROM \"a week; \\\"=\"././ GROUP BY *";

    private readonly InfluxClient _node = served.Client;
    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("trefoil-export-");

    private string Exported => Path.Combine(_folder.FullName, "points.lp");

    public void Dispose() => _folder.Delete(recursive: true);

    [Fact]
    [Interop]
    public async Task Points_go_through_influxd_and_come_back_equal()
    {
        const string Database = "out; and \"back\"";
        using var influx = await InfluxServer.StartAsync();
        var expected = await FillAsync(Database, AwkwardPoints.Of(seed: 1, lineBreaks: false, forInflux: true));

        Assert.Equal("", (await RunAsync(_node, "export", Exported, "--db", Database)).Ok().Error);
        (await Tool.RunAsync("influx", "-port", $"{influx.Client.Port}", "-import", "-path", Exported)).Ok();
        await DropAsync(Database);
        (await RunAsync(_node, "import", "--from", UrlOf(influx.Client))).Ok();

        Assert.Equal(expected, await _node.QueryAsync(Everything, Database));
    }

    [Fact]
    [Interop]
    public async Task Strings_with_line_breaks_reach_influxd_by_the_way_that_the_warning_names()
    {
        using var influx = await InfluxServer.StartAsync();
        var expected = await FillAsync("breaks", AwkwardPoints.Of(seed: 2, lineBreaks: true, forInflux: true));

        Assert.Contains("`trefoil ts import --from", (await RunAsync(_node, "export", "--db", "breaks")).Ok().Error);
        (await RunAsync(influx.Client, "import", "--from", UrlOf(_node), "--source-db", "breaks")).Ok();
        await DropAsync("breaks");
        (await RunAsync(_node, "import", "--from", UrlOf(influx.Client))).Ok();

        Assert.Equal(expected, await _node.QueryAsync(Everything, "breaks"));
    }

    [Fact]
    public async Task Points_go_to_five_nodes_and_come_back_equal_after_one_is_lost()
    {
        const string Database = "five; \"a=b\"";
        using var cluster = await PointCluster.StartAsync(5, 3, "Quorum");
        var points = AwkwardPoints.Of(seed: 3, lineBreaks: true, forInflux: false)
            + "n,k=a k=18446744073709551615u 9223372036854775806";
        var expected = await FillAsync(Database, points);

        var import = await RunAsync(cluster.Clients[0], "import", "--from", UrlOf(_node), "--source-db", Database);
        Assert.Contains("No value is missing", import.Ok().Output);
        await cluster.Nodes[0].KillAsync();
        var export = (await RunAsync(cluster.Clients[1], "export", "--db", Database)).Ok();
        Assert.Contains("never find them again", export.Error);
        await DropAsync(Database);
        (await Tool.RunWithInputAsync(export.Output, Tool.Trefoil, "ts", "write", "-", "--url", UrlOf(_node))).Ok();

        Assert.Equal(expected, await _node.QueryAsync(Everything, Database));
    }

    [Fact]
    public async Task Options_choose_the_points()
    {
        await _node.QueryAsync("CREATE DATABASE some; CREATE RETENTION POLICY p ON some DURATION INF REPLICATION 1");
        await _node.MustWriteAsync("some", "net bytes=9i 1000000000");
        await _node.WriteAsync(
            "some", "net,h=a bytes=1i,code=\"200\" 1\nnet bytes=2i 2\nother v=1 1", "&rp=p&precision=s");

        var run = await RunAsync(
            _node, "export", "--db", "some", "--policy", "p", "--measurement", "net", "--start", "1970-01-01T00:00:01Z",
            "--end", "1970-01-01T00:00:02Z");

        Assert.Equal(
            """
            # DDL
            CREATE DATABASE "some" WITH DURATION INF REPLICATION 1 SHARD DURATION 1w NAME "autogen"
            CREATE RETENTION POLICY "p" ON "some" DURATION INF REPLICATION 1 SHARD DURATION 1w
            # DML
            # CONTEXT-DATABASE:some
            # CONTEXT-RETENTION-POLICY:p
            net,h=a bytes=1i,code="200" 1000000000

            """,
            run.Ok().Output);
    }

    [Theory]
    [InlineData("no database 'none'", "--db", "none")]
    [InlineData("no policy 'x'. Choose from: autogen", "--db", "known", "--policy", "x")]
    [InlineData("no measurement 'x'", "--db", "known", "--measurement", "x")]
    [InlineData("--start must be a date", "--db", "known", "--start", "soon")]
    [InlineData("--end must be after --start", "--db", "known", "--start", "2024-01-02", "--end", "2024-01-01")]
    public async Task A_wrong_choice_is_explained_and_writes_nothing(string message, params string[] options)
    {
        await _node.QueryAsync("CREATE DATABASE known");

        var run = await RunAsync(_node, ["export", Exported, .. options]);

        Assert.Equal(2, run.ExitCode);
        Assert.Contains(message, run.Error);
        Assert.Empty(_folder.GetFiles());
    }

    [Fact]
    public async Task An_export_that_is_larger_than_its_heap_has_each_point_once()
    {
        const int Points = 1_200_000, HeapBytes = 32 << 20;
        await _node.QueryAsync("CREATE DATABASE large");
        foreach (var batch in Enumerable.Range(0, Points).Chunk(100_000))
        {
            var lines = batch.Select(n => $"temperature,room=number-{n % 10} n={n}i {1_700_000_000 + n}000000000\n");
            await _node.MustWriteAsync("large", string.Concat(lines));
        }

        var run = await Tool.RunAsync(
            "env", $"DOTNET_GCHeapHardLimit=0x{HeapBytes:x}", Tool.Trefoil, "ts", "export", Exported, "--db", "large",
            "--url", UrlOf(_node), "-o", "json");

        Assert.Equal(Points, JsonElement.Parse(run.Ok().Output).GetProperty("values").GetInt32());
        Assert.InRange(new FileInfo(Exported).Length, 2L * HeapBytes, long.MaxValue);
        Assert.Equal(Points, File.ReadLines(Exported).Distinct().Count(line => line[0] == 't'));

        const string IntoClosedPipe = "set -o pipefail; \"$0\" ts export --db large --url \"$1\" | true";
        var cut = await Tool.RunAsync("bash", "-c", IntoClosedPipe, Tool.Trefoil, UrlOf(_node));
        Assert.Equal(1, cut.ExitCode);
        Assert.Contains("The output is incomplete", cut.Error);
    }

    private static string UrlOf(InfluxClient server) => $"http://127.0.0.1:{server.Port}";

    private static Task<ToolResult> RunAsync(InfluxClient server, params string[] arguments) =>
        Tool.TrefoilAsync(["ts", .. arguments, "--url", UrlOf(server)]);

    private static string Quoted(string name) => $"\"{name.Replace("\"", "\\\"", StringComparison.Ordinal)}\"";

    private async Task DropAsync(string database) => await _node.RowsAsync($"DROP DATABASE {Quoted(database)}", "");

    /// <summary>Returns the answer to <see cref="Everything"/>.</summary>
    private async Task<string> FillAsync(string database, string points)
    {
        const string Week = "a week; \"=";
        await _node.RowsAsync($"CREATE DATABASE {Quoted(database)} WITH NAME raw", "");
        await _node.RowsAsync(
            $"CREATE RETENTION POLICY {Quoted(Week)} ON {Quoted(database)} DURATION 1w REPLICATION 1", "");
        await _node.MustWriteAsync(database, points);
        Assert.Equal(204, (await _node.WriteAsync(database, "now v=1i", $"&rp={Uri.EscapeDataString(Week)}")).Status);
        var answer = await _node.QueryAsync(Everything, database);
        Assert.DoesNotContain("\"error\"", answer);
        return answer;
    }
}
