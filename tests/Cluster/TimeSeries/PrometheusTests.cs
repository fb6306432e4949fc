using System.Diagnostics;
using System.Globalization;
using System.Net;
using System.Text;
using System.Text.Json;
using Trefoil.Cluster.Gateway;
using Trefoil.Cluster.Harness;
using Xunit;

namespace Trefoil.Cluster.TimeSeries;

/// <summary>
/// One Prometheus scrapes and writes to three nodes. Another, without data of its own, reads from them.
/// </summary>
/// <remarks>
/// <see cref="InfluxClientTests"/> is the short form: Prometheus takes five seconds to begin scraping.
/// </remarks>
[Interop]
[Trait(Soak.Trait, Soak.Only)]
public sealed class PrometheusTests : IDisposable
{
    private const int ScrapesPerPhase = 15;
    private static readonly TimeSpan Deadline = TimeSpan.FromSeconds(60);

    private readonly string _directory = Directory.CreateTempSubdirectory("trefoil-prometheus-").FullName;
    private readonly HttpClient _http = new(new SocketsHttpHandler { UseProxy = false });
    private readonly HttpListener _target = new();
    private readonly List<Process> _processes = [];
    private int _scrapes;

    [Fact]
    public async Task Prometheus_reads_back_every_sample_that_it_wrote_through_kill_9()
    {
        await using var cluster = await LocalCluster.WithAllModelsAsync(3, "--set", "timeseries=true");
        using var gateway = await GatewayProcess.StartAsync(cluster);
        using var client = new InfluxClient(gateway.HttpPort);
        string Url(int port, string verb, string database) =>
            $"http://127.0.0.1:{port}/api/v1/prom/{verb}?db={database}";
        const string Queue = "queue_config: {batch_send_deadline: 100ms, max_backoff: 500ms}";
        var writer = Start($$"""
            global: {scrape_interval: 200ms}
            scrape_configs:
              - {job_name: generated, static_configs: [{targets: ['127.0.0.1:{{StartTarget()}}']}]}
            remote_write:
              - {url: '{{Url(gateway.HttpPort, "write", "routed")}}', {{Queue}}, metadata_config: {send_interval: 1s} }
              - {url: '{{Url(cluster.BasePort + 501, "write", "direct")}}', {{Queue}} }
            """);
        int[] readers =
        [
            Start($"remote_read: [{{url: '{Url(gateway.HttpPort, "read", "routed")}', read_recent: true}}]"),
            Start($"remote_read: [{{url: '{Url(cluster.BasePort + 502, "read", "direct")}', read_recent: true}}]"),
        ];

        // Prometheus must keep the samples that it sends before their database exists.
        await ScrapesAsync();
        await Eventually.See(
            "create the databases", "no error",
            () => client.QueryAsync("CREATE DATABASE routed; CREATE DATABASE direct"),
            answer => !answer.Contains("error", StringComparison.Ordinal), Deadline);
        await CompareAsync("the databases came late", writer, readers);
        foreach (var node in cluster.Indexes)
        {
            await cluster.KillAsync(node);
            await ScrapesAsync();
            await CompareAsync($"node {node} is dead", writer, node == 3 ? readers : readers[..1]);
            await cluster.RestartAsync(node);
            await ScrapesAsync();
        }

        await cluster.KillTogetherAsync(cluster.Indexes);
        await ScrapesAsync();
        foreach (var node in cluster.Indexes)
        {
            await cluster.RestartAsync(node);
        }

        await CompareAsync("all nodes were dead", writer, readers);

        var metrics = await _http.GetStringAsync(
            $"http://127.0.0.1:{writer}/metrics", TestContext.Current.CancellationToken);
        Assert.Matches(@"(?m)^prometheus_remote_storage_samples_retried_total\S+ [1-9]", metrics);
        Assert.DoesNotMatch(@"(?m)^prometheus_remote_storage_samples_(failed|dropped)_total\S+ [1-9]", metrics);
    }

    public void Dispose()
    {
        foreach (var process in _processes)
        {
            process.Kill();
            process.WaitForExit();
            process.Dispose();
        }

        _target.Close();
        _http.Dispose();
        Directory.Delete(_directory, recursive: true);
    }

    /// <summary>The series <c>brief</c> changes with every fifth scrape, which leaves stale markers.</summary>
    private static string Page(int scrape) => string.Concat(Enumerable.Range(0, 300).Select(i =>
        FormattableString.Invariant($"load_{i % 10}{{n=\"{i}\"}} {(scrape * i) / 7.0}\n"))) + $$"""
        odd{path="C:\\new\\",text="a,b=\"c\"\n é",time="noon",empty=""} {{scrape}}
        ratio {{(scrape % 4) switch { 0 => "NaN", 1 => "+Inf", 2 => "-Inf", _ => "0" }}}
        brief{round="{{scrape / 5}}"} 1

        """;

    private int StartTarget()
    {
        var port = Ports.Take();
        _target.Prefixes.Add($"http://127.0.0.1:{port}/");
        _target.Start();
        _ = Task.Run(async () =>
        {
            while (_target.IsListening)
            {
                var response = (await _target.GetContextAsync()).Response;
                response.Close(Encoding.UTF8.GetBytes(Page(Interlocked.Increment(ref _scrapes))), willBlock: false);
            }
        });
        return port;
    }

    private int Start(string config)
    {
        var port = Ports.Take();
        File.WriteAllText($"{_directory}/{port}.yml", config);
        var process = Tool.Start(
            "prometheus", $"--config.file={_directory}/{port}.yml", $"--storage.tsdb.path={_directory}/{port}",
            $"--web.listen-address=127.0.0.1:{port}");
        _processes.Add(process);
        process.BeginErrorReadLine();
        process.BeginOutputReadLine();
        return port;
    }

    private async Task ScrapesAsync()
    {
        var wanted = Volatile.Read(ref _scrapes) + ScrapesPerPhase;
        await Eventually.See("scrape", $"{wanted}", () => Task.FromResult(Volatile.Read(ref _scrapes)),
            count => count >= wanted, Deadline);
    }

    /// <summary>Every sample up to now, and instant queries, whose answers depend on stale markers.</summary>
    private async Task CompareAsync(string phase, int writer, int[] readers)
    {
        var time = (TimeProvider.System.GetUtcNow().ToUnixTimeMilliseconds() / 1000.0).ToString(
            CultureInfo.InvariantCulture);
        string[] queries =
            ["{job='generated'}[1h]", "brief", "{__name__=~'load_[12]',n!~'1.*',absent=''}", "odd{time='noon'}"];
        foreach (var (reader, query) in readers.SelectMany(reader => queries.Select(query => (reader, query))))
        {
            var samples = 0;
            await Eventually.Equals($"{phase}: {query}", "", async () =>
            {
                var (expected, actual) = (await AskAsync(writer, query, time), await AskAsync(reader, query, time));
                samples = expected.Sum(series => series.AsSpan().Count("\"]"));
                return samples == 0 ? "no samples"
                    : string.Concat(actual.Except(expected).Take(1).Concat(expected.Except(actual).Take(1)));
            }, Deadline);
            TestContext.Current.TestOutputHelper?.WriteLine($"{phase}: {query}: {samples} samples are equal");
        }
    }

    private async Task<List<string>> AskAsync(int port, string query, string time)
    {
        using var answer = await _http.GetAsync(
            $"http://127.0.0.1:{port}/api/v1/query?time={time}&query={Uri.EscapeDataString(query)}");
        var json = JsonElement.Parse(await answer.Content.ReadAsStringAsync());
        return json.TryGetProperty("warnings", out var problem) || json.TryGetProperty("error", out problem)
            ? [problem.GetRawText()]
            : [.. json.GetProperty("data").GetProperty("result").EnumerateArray().Select(
                series => series.GetRawText())];
    }
}
