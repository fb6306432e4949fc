using System.Net;
using System.Text.Json.Nodes;
using Trefoil.Cluster.Failover.Network;
using Trefoil.Cluster.Harness;
using Trefoil.Sharding;
using Xunit;

namespace Trefoil.Cluster.Deploy;

/// <summary>Runs the services of deploy/docker/compose.yaml as processes in one network namespace.</summary>
[Interop]
public sealed class ComposeTests : IDisposable
{
    private const string Password = "s3cret";

    private readonly string _directory = Directory.CreateTempSubdirectory("trefoil-test-").FullName;

    public void Dispose() => Directory.Delete(_directory, recursive: true);

    [Fact]
    public void The_image_installs_the_time_zone_files() =>
        Assert.Superset(new HashSet<string> { "tzdata", "tzdata-legacy" }, Image.FinalStage.ToHashSet());

    [Fact]
    public async Task The_example_environment_has_no_password_that_would_be_accepted()
    {
        var result = await ConfigAsync(DeployFiles.PathOf(".env.example"));

        Assert.NotEqual(0, result.ExitCode);
        Assert.Contains("set it in deploy/docker/.env", result.Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_services_form_a_cluster_whose_addresses_are_published()
    {
        var file = Path.Combine(_directory, "env");
        File.WriteAllText(file, $"TREFOIL_REQUIREPASS={Password}\nTREFOIL_SECRET=between-nodes\n");
        var services = JsonNode.Parse((await ConfigAsync(file)).Ok().Output)!["services"]!;
        var published = services["trefoil"]!["ports"]!.AsArray().Where(port => $"{port!["target"]}" == $"{port["published"]}")
            .Select(port => $"{port!["host_ip"]}:{port["published"]}").ToList();
        await using var lab = await NetworkLab.CreateAsync(1);
        string[] enter = ["ip", "netns", "exec", lab.NameOf(0)];
        using DeployedServer node1 = Start("node1"), node2 = Start("node2"), node3 = Start("node3"), gateway = Start("gateway");

        await Task.WhenAll(node1.LogsAsync("ready:"), node2.LogsAsync("ready:"), node3.LogsAsync("ready:"));
        foreach (var node in new[] { node1, node2, node3 })
        {
            await node.ExitsAsync(0, "ready", Image.HealthCheck[1..]);
        }

        await gateway.ExitsAsync(0, "ready", Words(services["gateway"]!["healthcheck"]!["test"])![2..]);
        string[] local = ["env", $"TREFOILCLI_AUTH={Password}", Tool.Trefoil, "kv", "--local", "--node", "127.0.0.1:7001"];
        var table = (await Tool.RunAsync(enter[0], [.. enter[1..], .. local, "cluster", "nodes"])).Ok().Output;
        var members = table.Trim().Split('\n').Select(line => line.Split(' ', '@')[1]).ToList();
        Assert.Equal(3, members.Count);
        Assert.Subset(published.ToHashSet(), members.Append("127.0.0.1:6379").ToHashSet());
        Assert.All(
            from address in members
            from ordinal in Enumerable.Range(1, 2)
            select KeyMembers.DefaultPort(IPEndPoint.Parse(address).Port, ordinal),
            port => Assert.Contains($"127.0.0.1:{port}", published));
        foreach (var port in members.Select(address => address.Split(':')[1]))
        {
            await Eventually.Equals($"a write at {port}", "OK", () => RedisAsync(port, "set", port, "v"), DeployedServer.Deadline);
            await Eventually.Equals("a read at the gateway", "v", () => RedisAsync("6379", "get", port), DeployedServer.Deadline);
        }

        foreach (var port in new[] { "6379", "7001" })
        {
            var anonymous = await Tool.RunAsync(enter[0], [.. enter[1..], "redis-cli", "-p", port, "get", "k"]);
            Assert.Contains("NOAUTH", anonymous.Output + anonymous.Error, StringComparison.Ordinal);
        }

        DeployedServer Start(string name)
        {
            var service = services[name]!;
            Assert.Equal(["trefoil"], Image.EntryPoint);
            Assert.Equal("service:trefoil", $"{service["network_mode"]}");
            Assert.Equal(name == "gateway" ? null : Image.WorkingDirectory, (string?)service["volumes"]?[0]?["target"]);
            return new(
                enter, Path.Combine(_directory, name),
                [.. Image.Environment, .. service["environment"]!.AsObject().Select(pair => $"{pair.Key}={pair.Value}")],
                Words(service["command"]) ?? Image.Command);
        }

        async Task<string> RedisAsync(string port, params string[] command) => (await Tool.RunAsync(
            enter[0], [.. enter[1..], "redis-cli", "-p", port, "-a", Password, .. command])).Output.Trim();
    }

    private static string[]? Words(JsonNode? list) => list?.AsArray().Select(word => $"{word}").ToArray();

    /// <summary>DOCKER_HOST keeps it from an engine that this machine may have.</summary>
    private Task<ToolResult> ConfigAsync(string environment) => Tool.RunAsync(
        "env", $"DOCKER_HOST=unix://{_directory}/none", "docker-compose", "--env-file", environment,
        "-f", DeployFiles.PathOf("docker/compose.yaml"), "config", "--format", "json");
}
