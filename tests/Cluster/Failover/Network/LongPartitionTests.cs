using System.Diagnostics;
using Trefoil.Cluster.Harness;
using Xunit;

namespace Trefoil.Cluster.Failover.Network;

/// <summary>Three managed nodes, bound to 0.0.0.0, are cut off from each other for a minute.</summary>
[Interop]
[Trait(Soak.Trait, Soak.Only)]
[Collection(FaultLane.Name)]
public sealed class LongPartitionTests(ITestOutputHelper output)
{
    private static readonly int[] Nodes = [1, 2, 3];

    /// <summary>Far more than recovery takes, and less than TCP's retransmission delay after such a cut.</summary>
    private static readonly TimeSpan BeforeRetransmission = TimeSpan.FromSeconds(10);

    [Fact]
    public async Task Service_returns_without_waiting_for_TCP_to_retransmit()
    {
        await using var cluster = await NetworkCluster.ManagedUpAsync();
        await AwaitServiceAsync(cluster, TimeSpan.FromSeconds(60));

        await cluster.Lab.CutAsync([1], [2, 3]);
        await cluster.Lab.CutAsync([2], [3]);
        for (var cut = Stopwatch.StartNew(); cut.Elapsed < TimeSpan.FromSeconds(60);)
        {
            Assert.All(await Task.WhenAll(Nodes.Select(node => WritePointAsync(cluster, node))), Assert.False);
        }

        await cluster.Lab.HealAsync();
        var clock = Stopwatch.StartNew();
        await AwaitServiceAsync(cluster, BeforeRetransmission);
        output.WriteLine($"every node takes keys, claims and points {clock.Elapsed.TotalSeconds:F1} s after healing");
    }

    private static Task AwaitServiceAsync(NetworkCluster cluster, TimeSpan deadline) => Task.WhenAll(Nodes.Select(
        node => Eventually.Equals($"node {node}", "", () => ProblemAsync(cluster, node), deadline)));

    private static async Task<string> ProblemAsync(NetworkCluster cluster, int node)
    {
        const string Claim = """{"subject":"a/b","predicate":"is","object":{"Text":"here"},"confidence":0.9}""";
        var key = await InLabAsync(cluster, "redis-cli", "-c", "-h", NetworkLab.AddressOf(node), "SET", "a", "1");
        return key != "OK" ? $"takes no key: {key}"
            : await PostAsync(cluster, node, "18180/v1/assertions", Claim) is not ("200" or "201") ? "takes no claim"
            : await PostAsync(cluster, node, "8086/query", "q=CREATE DATABASE d") != "200" ? "takes no statement"
            : !await WritePointAsync(cluster, node) ? "takes no point"
            : "";
    }

    private static async Task<bool> WritePointAsync(NetworkCluster cluster, int node) =>
        await PostAsync(cluster, node, "8086/write?db=d", "m v=1") == "204";

    private static Task<string> PostAsync(NetworkCluster cluster, int node, string target, string body) => InLabAsync(
        cluster, "curl", "-s", "--noproxy", "*", "-m", "2", "-o", "/dev/null", "-w", "%{http_code}",
        $"http://{NetworkLab.AddressOf(node)}:{target}", "-d", body);

    private static async Task<string> InLabAsync(NetworkCluster cluster, params string[] command) =>
        (await Tool.RunAsync("ip", ["netns", "exec", cluster.Lab.NameOf(0), .. command])).Output.Trim();
}
