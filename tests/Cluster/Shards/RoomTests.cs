using System.Net;
using System.Net.Sockets;
using Trefoil.Client;
using Trefoil.Cluster.Harness;
using Trefoil.Cluster.Lifecycle;
using Trefoil.Cluster.Machines;
using Trefoil.Cluster.Managed;
using Xunit;
using static Trefoil.Cluster.Managed.SeededNodes;

namespace Trefoil.Cluster.Shards;

/// <summary>Placement knows memory, ports and zones.</summary>
public sealed class RoomTests
{
    [Fact]
    public async Task A_drain_that_does_not_fit_is_refused_with_the_figures()
    {
        using var nodes = new SeededNodes("start", 4, seeds: 3, [.. Layout.KeysOnly, "--maxmemory", "32Mi"]);
        await StartAsync(nodes.All);
        await nodes.AwaitEvenAsync();
        var reply = "OK";
        for (var key = 0; reply == "OK"; key++)
        {
            reply = await nodes[0].CallAsync("SET", $"key{key}", new string('v', 20_000));
        }

        Assert.StartsWith("OOM", reply);
        foreach (var flags in (string[][])[["--dry-run"], []])
        {
            var drain = await nodes[0].ClusterAsync(["drain", nodes[3].Address, .. flags]);
            Assert.Equal(1, drain.ExitCode);
            Assert.Matches($@"{nodes[0].Address} would need [\d.]+ MiB of memory, and its maxmemory is 32.0 MiB", drain.Error);
        }

        Assert.DoesNotContain((await nodes[0].TopologyAsync()).Settings, setting => setting.Key.StartsWith("drain:"));
    }

    [Fact]
    public async Task A_conversion_uses_the_nodes_ports_and_is_refused_while_one_is_taken()
    {
        using var nodes = new SeededNodes("start", 3, seeds: 3, "--assertions", "false", "--timeseries", "false");
        nodes.All.ForEach(node => node.MemberPorts = [Ports.Take(), Ports.Take()]);
        nodes[0].Flags = ["--sentinel-port", $"{nodes[0].MemberPorts[1]}", "--sentinel-data-port", $"{Ports.Take()}"];
        using var stranger = new TcpListener(IPAddress.Loopback, nodes[1].MemberPorts[0]);
        stranger.Start();
        await StartAsync(nodes.All);
        await nodes.AwaitCopiesAsync();

        var refused = await nodes[2].ClusterAsync("manage", "--shards", "auto", "--dry-run");
        Assert.Contains($"{nodes[0].Address} needs port {nodes[0].MemberPorts[1]}, which is its Sentinel's", refused.Error);
        Assert.Contains($"{nodes[1].Address} needs port {nodes[1].MemberPorts[0]}, which is taken", refused.Error);

        // A conversion that does not ask leaves the nodes ready.
        Assert.Equal("OK", await nodes[2].CallAsync("CONFIG", "SET", "sharded", "yes"));
        Assert.Equal("OK", await nodes[2].CallAsync("CONFIG", "SET", "shards", "auto"));
        await nodes[0].LogsAsync("a key member cannot start");
        await Task.WhenAll(nodes.All.Select(node => Health.AwaitReadinessAsync(node, 200)));

        await nodes[0].StopAsync();
        nodes[0].Flags = [];
        await StartAsync(nodes[0]);
        stranger.Stop();
        await nodes.AwaitEvenAsync(2 * Deadline);
    }

    [Fact]
    public async Task A_conversion_names_the_ports_that_the_nodes_have_even_at_their_limit_of_clients()
    {
        using var nodes = new SeededNodes("start", 3, seeds: 3, "--assertions", "false", "--timeseries", "false");
        nodes.All.ForEach(node => node.MemberPorts = [Ports.Take(), Ports.Take()]);
        await StartAsync(nodes.All);
        await nodes.AwaitCopiesAsync();

        await using RespConnection first = await nodes[0].ConnectLocalAsync(), second = await nodes[1].ConnectLocalAsync();
        Assert.Equal("OK", (await first.SendAsync("CONFIG", "SET", "maxclients", "1")).Text);
        Assert.Equal("OK", (await second.SendAsync("CONFIG", "SET", "maxclients", "1")).Text);

        (await nodes[0].ClusterAsync("check")).Ok();
        var plan = (await nodes[0].ClusterAsync("manage", "--shards", "auto", "--dry-run")).Ok().Output;

        Assert.All(nodes.All.SelectMany(node => node.MemberPorts), port => Assert.Contains($"127.0.0.1:{port}", plan));
        Assert.EndsWith("managed and sharded\n", (await nodes[0].ClusterAsync("manage", "--shards", "auto")).Ok().Output);
    }

    [Fact]
    [Trait(Soak.Trait, "yes")]
    public async Task Five_nodes_in_three_zones_serve_all_keys_without_a_zone()
    {
        using var nodes = new SeededNodes("start", 5, seeds: 3, Layout.KeysOnly);
        foreach (var (index, node) in nodes.All.Index())
        {
            (node.Flags, node.MemberPorts) = (["--zone", $"{"abc"[index % 3]}"], [.. node.MemberPorts, Ports.Take(), Ports.Take()]);
        }

        await StartAsync(nodes.All);
        await nodes.AwaitEvenAsync(3 * Deadline);
        await using var keys = new SpreadKeys([nodes[1], nodes[2]]);
        await keys.AwaitWritesAsync();

        nodes[0].Dispose();
        nodes[3].Dispose();

        await keys.AwaitWritesAsync();
        await keys.VerifyAsync();
    }
}
