using System.Security.Cryptography.X509Certificates;
using System.Text.Json;
using Microsoft.Extensions.Logging.Abstractions;
using Trefoil.Cluster.Harness;
using Trefoil.Cluster.Managed;
using Trefoil.Http;
using Xunit;
using static Trefoil.Cluster.Managed.SeededNodes;
using static Trefoil.Cluster.Observability.MockCollector;

namespace Trefoil.Cluster.Observability;

/// <summary>OTLP export and JSON logs of a node and a gateway that have certificates.</summary>
public sealed class ExportTests : IAsyncDisposable
{
    private const string Token = "Bearer hunter2";
    private const int GaugeField = 5;
    private const int HistogramField = 9;

    private readonly string _certs = Directory.CreateTempSubdirectory("trefoil-test-").FullName;
    private readonly MockCollector _collector = new();

    private string[] Flags =>
    [
        "--log-format", "json", "--otlp-endpoint", _collector.Url, "--otlp-headers", $"Authorization={Token}",
        "--otlp-interval-ms", "200", "--certs-dir", Path.Combine(_certs, "127.0.0.1"), "--tls-mode", "accept",
    ];

    [Fact]
    public async Task Metrics_reach_a_collector_that_starts_late_and_logs_are_json()
    {
        (await Tool.TrefoilAsync("cert", "init", "127.0.0.1", "--dir", _certs, "--days", "9")).Ok();
        using var nodes = new SeededNodes("start", 1, seeds: 0, Flags);
        var node = nodes[0];
        await StartAsync(node);
        await node.LogsAsync("cannot export metrics");
        await Eventually.Equals("SET", "OK", () => RespCall.RunAsync(node.Port, "SET", "k", "v"), Deadline);
        Assert.Equal("v", await RespCall.RunAsync(node.Port, "GET", "k"));
        Assert.DoesNotContain("hunter2", await RespCall.RunAsync(node.Port, "CONFIG", "GET", "*"));
        var scrape = await Scrape.OfAsync(node.Api);
        Assert.Equal(ExpiryOf("node.crt"), scrape["certificate_expiry_timestamp_seconds{certificate=node}"]);
        Assert.Equal(ExpiryOf("ca.crt"), scrape["certificate_expiry_timestamp_seconds{certificate=ca}"]);

        await _collector.StartAsync();

        var export = await ExportedAsync("trefoil", "trefoil_command_duration_seconds", metric =>
            Fields(metric, HistogramField, 1, 4).Contains((ulong)scrape["command_duration_seconds_count"]));
        var sum = Fields(export.Metrics["trefoil_command_duration_seconds"], HistogramField, 1, 5).Single();
        Assert.Equal(scrape["command_duration_seconds_sum"], BitConverter.UInt64BitsToDouble((ulong)sum), 1e-8);
        await ExportedAsync("trefoil", "trefoil_keys", metric => Fields(metric, GaugeField, 1, 6).Contains(1UL));
        await ExportedAsync("trefoil", "trefoil_members", metric => Fields(metric, GaugeField, 1).Count() == 4);
        await ExportedAsync("trefoil", "trefoil_timeseries_points_written_total", _ => true);
        await GatewayAsync(node);
        await node.LogsAsync("exporting metrics");
        await node.StopAsync();
        var ready = Entries(node.Log).First(entry => entry.GetProperty("event_id").GetInt32() == 2);
        Assert.Equal(
            "info trefoil Ready", $"{ready.GetProperty("level")} {ready.GetProperty("category")} {ready.GetProperty("event")}");
        Assert.Equal(node.Address, ready.GetProperty("fields").GetProperty("resp").GetString());
    }

    [Fact]
    public async Task A_series_that_is_gone_is_no_longer_exported()
    {
        using var metrics = new MetricRegistry();
        Reading[] peers = [new(1, "a"), new(2, "b")];
        metrics.Gauge("lag", "A lag.", ["peer"], () => Volatile.Read(ref peers));
        await _collector.StartAsync();
        var settings = new OtlpSettings { Endpoint = _collector.Url, Headers = $"Authorization={Token}", IntervalMs = 100 };
        await using var export = OtlpExport.Start(metrics, settings, "test", "one", NullLogger.Instance);
        await ExportedAsync("test", "lag", metric => Fields(metric, GaugeField, 1).Count() == 2);

        Volatile.Write(ref peers, peers[..1]);

        await ExportedAsync("test", "lag", metric => Fields(metric, GaugeField, 1).Count() == 1);
    }

    public async ValueTask DisposeAsync()
    {
        await _collector.DisposeAsync();
        Directory.Delete(_certs, recursive: true);
    }

    private static List<JsonElement> Entries(string log)
    {
        Assert.DoesNotContain("hunter2", log);
        var entries = log.Split('\n', StringSplitOptions.RemoveEmptyEntries).Select(line => JsonElement.Parse(line)).ToList();
        Assert.All(entries, entry => Assert.Equal(TimeSpan.Zero, entry.GetProperty("time").GetDateTimeOffset().Offset));
        return entries;
    }

    private async Task GatewayAsync(SeededNode node)
    {
        using var gateway = Tool.Start(Tool.Trefoil,
        [
            "gateway", "--seeds", node.Address, "--resp-port", $"{Ports.Take()}", "--gateway-port", $"{Ports.Take()}",
            .. Flags,
        ]);
        try
        {
            var log = gateway.StandardOutput.ReadToEndAsync();
            await ExportedAsync(
                "trefoil-gateway", "trefoil_gateway_nodes", metric => Fields(metric, GaugeField, 1, 6).Contains(1UL));
            await Tool.SignalAsync(gateway.Id, "-TERM");
            Assert.Contains(Entries(await log.WaitAsync(Deadline)), entry => entry.GetProperty("event_id").GetInt32() == 100);
        }
        finally
        {
            gateway.Kill();
        }
    }

    private async Task<Export> ExportedAsync(string service, string name, Func<object, bool> isWanted)
    {
        var export = await Eventually.See(
            service, name, () => Task.FromResult(_collector.Latest(service)),
            latest => latest?.Metrics.GetValueOrDefault(name) is { } metric && isWanted(metric), Deadline);
        Assert.Equal(("/v1/metrics", Token), (export!.Path, export.Authorization));
        return export;
    }

    private double ExpiryOf(string file)
    {
        using var certificate = X509CertificateLoader.LoadCertificateFromFile(Path.Combine(_certs, "127.0.0.1", file));
        return new DateTimeOffset(certificate.NotAfter).ToUnixTimeSeconds();
    }
}
