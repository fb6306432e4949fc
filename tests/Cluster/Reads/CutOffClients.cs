using System.Text.Json;
using Trefoil.Claims;
using Trefoil.Cli.Mcp;
using Trefoil.Cluster.Harness;
using Xunit;

namespace Trefoil.Cluster.Reads;

/// <summary>Each client fails on a node that is cut off, and gets the old value only if it asks for that.</summary>
internal sealed class CutOffClients(MachineClient node)
{
    public const string Warning = "may miss recent writes, because", Last = "SELECT last(value) FROM level";
    public const string Refusal = "no majority of the owners has confirmed that", Option = "pass stale=true";

    private const string Python = "/usr/bin/python3";

    private string Host => new Uri(node.Influx).Host;

    public Task AssertAllAsync() => Task.WhenAll(
        PrometheusAsync(9090, "", Option), PrometheusAsync(9091, "&stale=true", "\"60\""), InfluxAsync(), VerbsAsync(),
        PythonClaimsAsync(), DotNetAndMcpAsync());

    private static void AssertRefused(ToolResult result) =>
        Assert.True(result.ExitCode == 1 && $"{result.Output}{result.Error}".Contains(Option), $"{result}");

    private async Task PrometheusAsync(int port, string parameter, string expected)
    {
        var directory = Directory.CreateTempSubdirectory("trefoil-prometheus-").FullName;
        await File.WriteAllTextAsync(
            $"{directory}/config.yml",
            $"remote_read: [{{url: '{node.Influx}/api/v1/prom/read?db=d{parameter}', read_recent: true}}]");
        using var prometheus = node.Start(
            "prometheus", $"--config.file={directory}/config.yml", $"--storage.tsdb.path={directory}/data",
            $"--web.listen-address={Host}:{port}");
        var reply = await Eventually.See(
            "Prometheus", "an answer", () => node.SendAsync($"http://{Host}:{port}/api/v1/query?query=level&time=2", null),
            reply => reply.Body.Contains("\"status\""), TestCluster.DefaultDeadline);
        prometheus.Kill();
        Directory.Delete(directory, recursive: true);

        Assert.Contains(expected, reply.Body);
        Assert.Equal(parameter.Length > 0, reply.Body.Contains("\"60\""));
    }

    private async Task InfluxAsync()
    {
        AssertRefused(await node.RunAsync("influx", "-host", Host, "-database", "d", "-format", "csv", "-execute", Last));
        AssertRefused(await node.RunAsync(
            Python, "-c",
            $"import influxdb; c = influxdb.InfluxDBClient('{Host}', database='d'); c._session.trust_env = False; "
            + $"c.query('{Last}')"));

        var url = $"{node.Influx}/query?db=d&q={Uri.EscapeDataString(Last)}";
        foreach (var (type, mark) in new[] { ("application/csv", "X-Trefoil-Warning"), ("application/x-msgpack", "messages") })
        {
            string[] curl = ["curl", "-si", "--noproxy", "*", "-H", $"Accept: {type}"];
            Assert.Matches($"(?s)^HTTP/1.1 503.*\r\n\r\n.*{Option}", (await node.RunAsync([.. curl, url])).Ok().Output);
            Assert.Contains(mark, (await node.RunAsync([.. curl, url + "&stale=true"])).Ok().Output);
        }
    }

    private async Task VerbsAsync()
    {
        string[][] verbs =
        [
            ["ts", "query", Last, "--db", "d", "--url", node.Influx],
            ["ts", "export", "--db", "d", "--url", node.Influx],
            ["assert", "query", "--prefix", "level", "--url", node.Api],
            ["assert", "export", "--url", node.Api],
        ];
        await Task.WhenAll(verbs.Select(async verb =>
        {
            AssertRefused(await node.RunAsync([Tool.Trefoil, .. verb]));
            var warned = (await node.RunAsync([Tool.Trefoil, .. verb, "--stale"])).Ok();
            Assert.Contains(Warning, warned.Error);
            Assert.Contains("level", warned.Output);
        }));
        AssertRefused(await node.RunAsync([Tool.Trefoil, .. verbs[0], "--quorum"]));
        Assert.Equal(2, (await node.RunAsync([Tool.Trefoil, .. verbs[0], "--quorum", "--stale"])).ExitCode);
    }

    private async Task PythonClaimsAsync()
    {
        Task<ToolResult> AskAsync(string options) => node.RunAsync(
            "env", $"PYTHONPATH={PackedSamples.Root}/clients/python", Python, "-Bc",
            $"import trefoil_claims as t; print(t.ClaimClient(['{node.Api}'], {options}).ask('level/1', 'p').value)");

        AssertRefused(await AskAsync("timeout=6"));
        var warned = (await AskAsync("stale=True")).Ok();
        Assert.Equal("v\n", warned.Output);
        Assert.Contains(Warning, warned.Error);
    }

    private async Task DotNetAndMcpAsync()
    {
        var (ended, warnings) = (TestContext.Current.CancellationToken, new List<string>());
        using var stale =
            new ClaimClient([node.Api], new() { Handler = node.Handler, Stale = true, OnWarning = warnings.Add });
        Assert.NotNull(await stale.AskAsync("level/1", "p", cancellation: ended));
        Assert.Contains(Warning, Assert.Single(warnings));

        using var client = new ClaimClient(
            [node.Api], new() { Handler = node.Handler, Timeout = TimeSpan.FromSeconds(6), OnWarning = ClaimTool.Warn });
        var ask = new ClaimTools(client).All.Single(tool => tool.Name == "ask");
        var arguments = new Dictionary<string, JsonElement> { ["subject"] = JsonElement.Parse("\"level/1\"") };
        var refused = await ask.CallAsync(arguments, ended);
        arguments["stale"] = JsonElement.Parse("true");
        var marked = await ask.CallAsync(arguments, ended);

        Assert.True(refused.IsError);
        Assert.Contains(Option, ((ModelContextProtocol.Protocol.TextContentBlock)refused.Content[0]).Text);
        Assert.Contains(Warning, $"{marked.StructuredContent?.GetProperty("warning")}");
    }
}
