using Trefoil.Cluster.Harness;
using Trefoil.Cluster.Sharing;
using Xunit;

namespace Trefoil.Cluster.Lifecycle;

/// <summary>Paths and addresses as people type them.</summary>
public sealed class TypedInputTests(SharedClusters clusters) : SharedClusterTest(clusters)
{
    [Theory]
    [InlineData("data/", "", "data")]
    [InlineData("~/trefoil", "", "home/trefoil")]
    [InlineData("~/trefoil", "~/trefoil", "~/trefoil")]
    public async Task A_data_directory_is_where_people_expect_it(string typed, string existing, string expected)
    {
        var root = Directory.CreateTempSubdirectory("trefoil-test-").FullName;
        Directory.CreateDirectory(Path.Join(root, existing));
        await File.WriteAllTextAsync(Path.Join(root, "node.toml"), $"data_dir = \"{typed}\"", TestContext.Current.CancellationToken);
        string[] ports = ["--resp-port", "--api-port", "--line-protocol-port", "--rpc-port", "--swim-port"];
        string[] start =
        [
            "-C", root, $"HOME={root}/home", Tool.Trefoil, "serve", "--config", "node.toml",
            .. ports.SelectMany(flag => (string[])[flag, $"{Ports.Take()}"]),
        ];

        using (var node = new ChildProcess(Tool.StartNode([], "env", start)))
        {
            await node.LogsAsync("ready:");
        }

        Assert.NotEmpty(Directory.GetFiles(Path.Join(root, expected)));
        Directory.Delete(root, recursive: true);
    }

    [Fact]
    public async Task Verbs_take_urls_and_bare_addresses_and_recognize_an_http_port()
    {
        var node = Clusters.Replica;

        (await Tool.TrefoilAsync("kv", "--node", $"redis://{node.Address}/2", "set", "a", "two")).Ok();
        var databases = await Tool.TrefoilAsync("ts", "query", "--url", new Uri(node.Influx).Authority, "SHOW DATABASES");
        var status = await Tool.TrefoilAsync("cluster", "status", "--node", new Uri(node.Api).Authority);

        Assert.Contains("db2:keys=1", await node.CallAsync("INFO", "keyspace"));
        databases.Ok();
        Assert.Contains("is an HTTP port. Use the node's resp_port", status.Error);
    }
}
