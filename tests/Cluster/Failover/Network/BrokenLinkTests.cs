using System.Diagnostics;
using System.Globalization;
using Trefoil.Cluster.Failover.Clusters;
using Trefoil.Cluster.Failover.Load;
using Trefoil.Cluster.Harness;
using Xunit;

namespace Trefoil.Cluster.Failover.Network;

/// <summary>Three nodes of a standalone cluster lose links to each other, while clients reach all of them.</summary>
[Interop]
[Collection(FaultLane.Name)]
public sealed class BrokenLinkTests(ITestOutputHelper output)
{
    private static readonly int[] Nodes = [1, 2, 3];
    private static readonly TimeSpan Deadline = TimeSpan.FromSeconds(60);

    /// <summary>A client that never gives up by itself: only the node can end its wait.</summary>
    private static readonly LoadOptions Patient = new() { ReplyTimeout = 2 * Deadline, ConnectTimeout = Deadline };

    private readonly Stopwatch _sinceCut = new();
    private readonly List<string> _acknowledged = [];
    private int _sent;

    [Fact]
    public async Task A_replica_cut_off_from_the_primary_serves_through_the_third_node_and_refuses_when_isolated()
    {
        await using var cluster = await NetworkCluster.ManagedUpAsync();
        var (primary, replica, third) = await RolesAsync(cluster);

        await IsBypassedAsync(cluster, replica, primary, () => cluster.Lab.CutAsync([replica], [primary]));
        Assert.Equal("200", await ReadinessAsync(cluster, replica));

        await cluster.Lab.CutAsync([replica], [third]);
        _sinceCut.Restart();
        await SeeAsync(
            "a refusal", () => WriteAsync(cluster, replica), "CLUSTERDOWN No primary within 2 s: this node cannot");
        await SeeAsync("unready", () => ReadinessAsync(cluster, replica), "503");
        await HealsAsync(cluster);
    }

    [Theory]
    [Trait(Soak.Trait, Soak.Only)]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_link_that_loses_one_direction_is_bypassed_and_named(bool towardsPrimary)
    {
        await using var cluster = await NetworkCluster.ManagedUpAsync();
        var (primary, replica, _) = await RolesAsync(cluster);
        var (from, to) = towardsPrimary ? (replica, primary) : (primary, replica);

        await IsBypassedAsync(cluster, replica, primary, () => cluster.Lab.CutOneWayAsync(from, to));
        await HealsAsync(cluster);
    }

    [Fact]
    [Trait(Soak.Trait, Soak.Only)]
    public async Task A_link_between_replicas_is_named_and_a_paused_node_is_no_broken_link()
    {
        await using var cluster = await NetworkCluster.ManagedUpAsync();
        var (_, replica, third) = await RolesAsync(cluster);

        await cluster.Lab.CutAsync([replica], [third]);
        _sinceCut.Restart();
        await IsNamedAsync(cluster, replica, third);
        await HealsAsync(cluster);

        await Tool.SignalAsync(cluster.Pid(3), "-STOP");
        var check = await Eventually.See(
            "the paused node", "given up", () => CheckAsync(cluster),
                seen => seen.Output.Contains("marked as failed"), Deadline);
        Assert.DoesNotContain("cannot reach", check.Output);
        Assert.DoesNotContain("cut-off-from", cluster.Say(1, "TREFOIL.PEER"));
    }

    /// <summary>The replica is not the Raft leader, whose loss would cost the primary its lease.</summary>
    private static async Task<(int Primary, int Replica, int Third)> RolesAsync(NetworkCluster cluster)
    {
        await Eventually.See(
            "the cluster forms", "three copies",
            () => Task.FromResult(Nodes.Select(node => cluster.Field(node, "replication", "replica_set_size"))
                .ToList()),
            sizes => sizes.All(size => size == "3"), Deadline);
        var (primary, leader) =
            (Nodes.Single(node => cluster.Field(node, "replication", "role") == "master"), cluster.Leader());
        var replica = Nodes.First(node => node != primary && node != leader);
        return (primary, replica, Nodes.Single(node => node != primary && node != replica));
    }

    private static Task<ToolResult> InLabAsync(NetworkCluster cluster, params string[] command) =>
        Tool.RunAsync("ip", ["netns", "exec", cluster.Lab.NameOf(0), .. command]);

    private static Task<ToolResult> CheckAsync(NetworkCluster cluster) =>
        InLabAsync(cluster, Tool.Trefoil, "cluster", "check", "--node", $"{cluster.At(1)}");

    private static async Task<string> ReadinessAsync(NetworkCluster cluster, int node) => (await InLabAsync(
        cluster, "curl", "-s", "--noproxy", "*", "-o", "/dev/null", "-w", "%{http_code}",
        $"http://{NetworkLab.AddressOf(node)}:18180/readyz")).Output;

    private async Task IsBypassedAsync(NetworkCluster cluster, int replica, int primary, Func<Task> cut)
    {
        using var before = LoadConnection.Open(cluster.At(replica), cluster.MakeSocket, Patient)!;
        Assert.Equal("OK", Write(before));

        await cut();
        _sinceCut.Restart();

        Assert.Equal("closed", await Task.Run(() => Write(before)).WaitAsync(Deadline));
        output.WriteLine($"the old connection is closed after {_sinceCut.Elapsed.TotalSeconds:F1} s");
        await SeeAsync("a write", () => WriteAsync(cluster, replica), "OK");
        await IsNamedAsync(cluster, replica, primary);
    }

    private async Task IsNamedAsync(NetworkCluster cluster, int one, int other)
    {
        var check = await Eventually.See(
            "the check", "the link", () => CheckAsync(cluster), seen => seen.Output.Contains("cannot reach"), Deadline);
        output.WriteLine($"the link is named after {_sinceCut.Elapsed.TotalSeconds:F1} s");
        var line = Assert.Single(check.Output.Split('\n'), line => line.Contains("cannot reach"));
        Assert.All([one, other], end => Assert.Contains($"{cluster.At(end)}", line));
        Assert.Equal(1, check.ExitCode);
    }

    /// <summary>Every acknowledged write is there, and none ran twice.</summary>
    private async Task HealsAsync(NetworkCluster cluster)
    {
        await cluster.Lab.HealAsync();
        _sinceCut.Restart();
        foreach (var node in Nodes)
        {
            await SeeAsync($"healed: a write through node {node}", () => WriteAsync(cluster, node), "OK");
            await SeeAsync($"healed: node {node} is ready", () => ReadinessAsync(cluster, node), "200");
        }

        await Eventually.See("the check", "no error", () => CheckAsync(cluster), seen => seen.ExitCode == 0, Deadline);
        using var reader = LoadConnection.Open(cluster.At(1), cluster.MakeSocket, Patient)!;
        var stored = reader.Call(["LRANGE", "log", "0", "-1"])![0].Items!.Select(item => item.Text!).ToList();
        Assert.Empty(_acknowledged.Except(stored));
        Assert.Distinct(stored);
    }

    private async Task SeeAsync(string what, Func<Task<string>> look, string start)
    {
        await Eventually.See(what, start, look, seen => seen.StartsWith(start, StringComparison.Ordinal), Deadline);
        output.WriteLine($"{what} after {_sinceCut.Elapsed.TotalSeconds:F1} s");
    }

    private Task<string> WriteAsync(NetworkCluster cluster, int node) => Task.Run(() =>
    {
        using var connection = LoadConnection.Open(cluster.At(node), cluster.MakeSocket, Patient)!;
        return Write(connection);
    }).WaitAsync(Deadline);

    private string Write(LoadConnection connection)
    {
        var item = (++_sent).ToString(CultureInfo.InvariantCulture);
        var reply = connection.Call(["RPUSH", "log", item])?[0];
        _acknowledged.AddRange(reply is { IsError: false } ? [item] : []);
        return reply is null ? "closed" : reply.IsError ? reply.Text! : "OK";
    }
}
