using System.Net;
using System.Net.Sockets;
using Microsoft.Extensions.Logging.Abstractions;
using Trefoil.Node;
using Trefoil.Node.Assertions;
using Trefoil.Node.Configuration;
using Trefoil.Primitives;
using Trefoil.Unit.Testing;
using Xunit;

namespace Trefoil.Unit.Node;

public sealed class NodeHostTests : IDisposable
{
    private readonly string _directory = Directory.CreateTempSubdirectory("trefoil-node-").FullName;
    private readonly Dictionary<int, int[]> _ports = [];

    [Fact]
    public async Task A_port_in_use_is_refused_and_nothing_is_left_behind()
    {
        var config = Config(0);
        using (var squatter = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp))
        {
            squatter.Bind(new IPEndPoint(IPAddress.Loopback, config.RespPort));
            squatter.Listen();
            var failure = await Refused(config);
            Assert.Equal(1, failure.ExitCode);
            Assert.Contains($"port {config.RespPort} (resp_port)", failure.Message, StringComparison.Ordinal);
        }

        await using var host = await Started(config);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task The_port_of_http_is_bound_before_any_between_nodes(bool hasClaims)
    {
        var config = Config(6) with { Assertions = hasClaims };
        using var squatters = new Squatters(config.ApiPort, config.RpcPort);

        Assert.Contains($"port {config.ApiPort} (api_port)", (await Refused(config)).Message, StringComparison.Ordinal);
        Assert.False(File.Exists(Path.Combine(_directory, "hlc")), "a clock was read");
    }

    [Fact]
    public async Task A_node_that_has_met_none_of_its_seeds_is_not_ready_for_requests()
    {
        var lone = Config(8) with { Assertions = true, Seeds = [new HostPort("127.0.0.1", Config(9).RpcPort)] };
        await using var host = await Started(lone);
        await Eventually.True("it is a cluster of its own", () => host.Cluster.Topology.Nodes.Count == 1, TimeSpan.FromSeconds(30));

        Assert.Equal(["no seed has been met yet"], ClusterViews.Of(host.Cluster, lone.HasOtherSeeds).NotReady);
        Assert.Empty(ClusterViews.Of(host.Cluster, hasSeeds: false).NotReady);
        using var http = new HttpClient();
        using var ready = await http.GetAsync(new Uri($"http://127.0.0.1:{lone.ApiPort}/readyz"), TestContext.Current.CancellationToken);
        Assert.Equal(HttpStatusCode.ServiceUnavailable, ready.StatusCode);
        Assert.False((lone with { Seeds = [new HostPort("127.0.0.1", lone.RespPort)] }).HasOtherSeeds);
    }

    [Fact]
    public async Task Automatic_placement_gives_an_embedded_node_all_slots_and_quorum_mode()
    {
        await using var host = await Started(Config(0) with { Placement = "auto" });

        var topology = host.Cluster.Topology;
        Assert.Equal((16384, "quorum"), (topology.AssignedSlots, topology.SettingOf("replication_mode")));
    }

    [Fact]
    public async Task Placement_settings_that_cannot_work_are_refused()
    {
        var managed = Config(0) with { Placement = "auto" };

        Assert.Contains("auto or manual", (await Refused(managed with { Placement = "Auto" })).Message);
        Assert.Contains("needs placement = auto", (await Refused(Config(0) with { Sharded = true })).Message);
        Assert.Contains("static map", (await Refused(managed with { ClusterFile = "c.toml" })).Message);
        Assert.Contains("Set bind", (managed with { Seeds = [new HostPort("192.0.2.1", 6379)] }).PlacementProblem);
    }

    [Fact]
    public async Task A_node_announces_a_reachable_host_and_the_ports_it_is_given()
    {
        var config = Config(0) with { Placement = "auto", AnnounceHost = "::", AnnouncedPorts = new("", RespPort: 7000) };
        await using var host = await Started(config);

        var endpoints = Assert.Single(host.Cluster.Topology.Nodes).Endpoints;
        Assert.Equal(("127.0.0.1", 7000, config.RpcPort), (endpoints.Host, endpoints.RespPort, endpoints.RpcPort));
    }

    [Fact]
    public async Task A_directory_of_another_cluster_is_refused_by_both_names()
    {
        await using (await Started(Config(1)))
        {
        }

        var failure = await Refused(Config(1) with { ClusterName = "another" });

        Assert.Contains("belongs to cluster 'trefoil', but cluster_name is 'another'", failure.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_disk_that_cannot_be_written_at_the_start_is_a_refusal_that_says_so()
    {
        await using (await Started(Config(1)))
        {
        }

        Directory.Delete(Path.Combine(_directory, "wal"), recursive: true);
        File.WriteAllText(Path.Combine(_directory, "wal"), "in the way");
        var failure = await Refused(Config(1));

        Assert.Equal(1, failure.ExitCode);
        Assert.Contains($"data_dir '{_directory}' cannot be used", failure.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_directory_with_foreign_files_is_refused_and_left_alone()
    {
        File.WriteAllText(Path.Combine(_directory, "thesis.tex"), "years of work");

        var failure = await Refused(Config(2));

        Assert.Equal(2, failure.ExitCode);
        Assert.Contains("'thesis.tex'", failure.Message, StringComparison.Ordinal);
        Assert.Equal(["thesis.tex"], Directory.EnumerateFileSystemEntries(_directory).Select(Path.GetFileName));
    }

    [Fact]
    public async Task Copies_that_count_when_durable_are_refused_without_a_log_by_the_file_and_by_what_was_agreed()
    {
        var durable = Config(5) with { ReplicationAck = "durable" };
        Assert.Contains("appendonly = false, but replication_ack is 'durable'", (await Refused(durable with { AppendOnly = false })).Message, StringComparison.Ordinal);
        await using (var host = await Started(durable))
        {
            await Eventually.True("it is agreed", () => host.Cluster.Topology.SettingOf("replication_ack") == "durable", TimeSpan.FromSeconds(30));
        }

        // The copy of the topology is written now and then: what was agreed on since stands in the log.
        File.Delete(Path.Combine(_directory, "topology"));
        Assert.Equal(2, (await Refused(Config(5) with { AppendOnly = false })).ExitCode);
        await using var again = await Started(Config(5));
    }

    [Fact]
    public async Task Two_nodes_with_one_seed_become_one_cluster_and_a_restart_keeps_it()
    {
        var first = Config(3) with { DataDir = Path.Combine(_directory, "1") };
        var second = Config(4) with
        {
            DataDir = Path.Combine(_directory, "2"),
            Seeds = [new HostPort("127.0.0.1", first.RespPort)],
        };
        await using var a = await Started(first);
        var b = await Started(second);
        await Eventually.True("both show two nodes", () => a.Cluster.Topology.Nodes.Count == 2 && b.Cluster.Topology.Nodes.Count == 2, TimeSpan.FromSeconds(30));
        var id = b.Cluster.Self;
        await b.DisposeAsync();

        b = await Started(second);
        await using (b)
        {
            Assert.Equal(id, b.Cluster.Self);
            Assert.Equal(a.Cluster.Topology.ClusterId, b.Cluster.Topology.ClusterId);
            Assert.Equal(2, b.Cluster.Topology.Nodes.Count);
        }
    }

    /// <summary>Ports that others have.</summary>
    private sealed class Squatters : IDisposable
    {
        private readonly List<Socket> _sockets = [];

        public Squatters(params int[] ports)
        {
            foreach (var port in ports)
            {
                _sockets.Add(new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp));
                _sockets[^1].Bind(new IPEndPoint(IPAddress.Loopback, port));
                _sockets[^1].Listen();
            }
        }

        public void Dispose() => _sockets.ForEach(socket => socket.Dispose());
    }

    public void Dispose() => Directory.Delete(_directory, recursive: true);

    private NodeConfig Config(int number)
    {
        if (!_ports.TryGetValue(number, out var ports))
        {
            _ports[number] = ports = [.. Enumerable.Range(0, 4).Select(_ => Loopback.FreePort())];
        }

        return new NodeConfig
        {
            DataDir = _directory,
            Assertions = false,
            TimeSeries = false,
            RespPort = ports[0],
            RpcPort = ports[1],
            SwimPort = ports[2],
            ApiPort = ports[3],
            SwimProfile = "local",
        };
    }

    private static async Task<NodeHost> Started(NodeConfig config)
    {
        var (host, failure) = await NodeHost.StartAsync(config, NullLoggerFactory.Instance, TimeProvider.System, TestContext.Current.CancellationToken);
        Assert.True(host is not null, failure?.Message);
        return host;
    }

    private static async Task<StartFailure> Refused(NodeConfig config)
    {
        var (host, failure) = await NodeHost.StartAsync(config, NullLoggerFactory.Instance, TimeProvider.System, TestContext.Current.CancellationToken);
        Assert.Null(host);
        return failure!;
    }
}
