using System.Diagnostics;
using System.Globalization;
using System.Text;
using Trefoil.Cluster.Harness;
using Xunit;

namespace Trefoil.Cluster.TimeSeries.Import;

/// <summary>Points move from influxd into three nodes, through a kill of the importer and of its node.</summary>
[Interop]
[Trait(Soak.Trait, "yes")]
public sealed class ImportKillTests
{
    private const int Hosts = 100;
    private const int BatchPoints = 10_000;
    private const long Start = 1_700_000_000_000_000_000;
    private const long Span = 56 * 86_400_000_000_000;

    private static readonly TimeSpan Deadline = TimeSpan.FromMinutes(Soak.IsOn ? 20 : 3);

    private static readonly string[] Queries =
    [
        "SHOW FIELD KEYS",
        "SHOW RETENTION POLICIES",
        "SELECT count(load), sum(n), first(*), last(*) FROM cpu GROUP BY host",
        $"SELECT sum(load) FROM cpu WHERE time >= {Start} AND time < {Start + Span} GROUP BY time(1d)",
        "SELECT * FROM cpu WHERE host = 'h7'",
    ];

    [Fact]
    public async Task Queries_give_equal_answers_afterwards()
    {
        var points = Soak.Times(100_000, 20_000_000);
        using var influx = await InfluxServer.StartAsync("[coordinator]\nwrite-timeout = \"60s\"");
        await FillAsync(influx.Client, points);
        using var cluster = await PointCluster.StartAsync(3, 3, "Quorum");
        await using var gate = new WriteGate(cluster.Clients[0].Port);
        string[] import =
            ["ts", "import", "--from", $"http://127.0.0.1:{influx.Client.Port}", "--url", gate.Url, "-o", "json"];
        var began = Stopwatch.GetTimestamp();

        // A point has about 55 bytes, so each run is stopped after some two fifths of them.
        var held = gate.HoldAfter(22L * points);
        await RunAsync(import, async importer =>
        {
            await held;
            importer.Kill();
        });
        held = gate.HoldAfter(22L * points);
        var resumed = await RunAsync(import, async importer =>
        {
            await held;
            importer.Refresh();
            TestContext.Current.TestOutputHelper!.WriteLine($"peak memory: {importer.PeakWorkingSet64 >> 20} MiB");
            await cluster.Nodes[0].KillAsync();
            _ = gate.HoldAfter(long.MaxValue);
            await cluster.Nodes[0].StartAsync();
        });
        TestContext.Current.TestOutputHelper!.WriteLine($"{Stopwatch.GetElapsedTime(began)} {resumed}");

        Assert.Contains("the target is unavailable", resumed.Ok().Error);
        Assert.Equal(2L * points, ImportPair.Total(resumed, "target"));
        Assert.InRange(ImportPair.Total(resumed, "sent"), 1, (2L * points) - 1);
        using var judge = new InfluxClient(influx.Client.Port) { Http = { Timeout = Deadline } };
        foreach (var query in Queries)
        {
            var expected = Answer.Lines(await judge.QueryAsync(query, "fleet"));
            Assert.True(expected.Count > 1, $"{query}: {string.Concat(expected)}");
            foreach (var node in cluster.Clients)
            {
                await Eventually.See(
                    query, "influxd's answer", async () => Answer.Lines(await node.QueryAsync(query, "fleet")),
                    expected.SequenceEqual, Deadline);
            }
        }
    }

    private static async Task<ToolResult> RunAsync(string[] arguments, Func<Process, Task> disturb)
    {
        using var importer = Tool.Start(Tool.Trefoil, arguments);
        try
        {
            var (output, error) = (importer.StandardOutput.ReadToEndAsync(), importer.StandardError.ReadToEndAsync());
            var disturbed = disturb(importer);
            await importer.WaitForExitAsync().WaitAsync(Deadline);
            var result = new ToolResult("ts import", importer.ExitCode, await output, await error);
            Assert.True(result.ExitCode is 0 or 128 + 9, $"{result}");
            await disturbed.WaitAsync(Deadline);
            return result;
        }
        finally
        {
            importer.Kill();
        }
    }

    private static async Task FillAsync(InfluxClient source, int points)
    {
        await source.RowsAsync("CREATE DATABASE fleet WITH NAME raw", "");
        var step = Span / (points / Hosts);
        foreach (var batch in Enumerable.Range(0, points).Chunk(BatchPoints))
        {
            var text = new StringBuilder();
            foreach (var n in batch)
            {
                var time = Start + (n / Hosts * step);
                text.Append(
                    CultureInfo.InvariantCulture, $"cpu,host=h{n % Hosts} load={n % 997 / 4.0},n={n}i {time}\n");
            }

            await source.MustWriteAsync("fleet", text.ToString());
        }
    }
}
