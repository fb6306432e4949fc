using System.Collections.Concurrent;
using System.Net;
using System.Text;
using Trefoil.Assertions.Cluster;
using Trefoil.Assertions.Http;
using Trefoil.Assertions.Rpc;
using Trefoil.Assertions.Service;
using Trefoil.Primitives;
using Trefoil.Rpc;
using Trefoil.Rpc.Barriers;
using Trefoil.Sharding;
using Trefoil.Sharding.Ranges;
using Trefoil.Unit.Assertions.Http;
using Trefoil.Unit.Rpc;
using Trefoil.Unit.Sharding.Ranges;
using Trefoil.Unit.Testing;
using static Trefoil.Unit.Sharding.Cluster;

namespace Trefoil.Unit.Assertions.Cluster;

/// <summary>Nodes that answer HTTP on loopback and ask each other. Each goes by the topology that a test has shown it last.</summary>
/// <remarks>They have read barriers. A comparison that one needs counts as done, and moves no record.</remarks>
internal sealed class ServedCluster : IAsyncDisposable
{
    private readonly TimeProvider _time;
    private readonly RpcClient _calls;
    private readonly HttpClient _http = new(new SocketsHttpHandler { UseProxy = false });
    private readonly SortedDictionary<int, Node> _nodes = [];
    private readonly ConcurrentDictionary<NodeId, HostPort> _polled = []; // where running nodes serve their barriers
    private readonly List<RpcWorld> _barrierServers = [];

    private ServedCluster(RangeCluster ranges, TimeProvider time)
    {
        Ranges = ranges;
        _time = time;
        _calls = RpcWorld.NewClient(time);
    }

    /// <summary>What the cluster has agreed on; nodes know of changes once they are shown.</summary>
    public RangeCluster Ranges { get; }

    /// <summary>Exceptions that requests ended in.</summary>
    public List<Exception> Faults { get; } = [];

    /// <summary>A node that the others think dead.</summary>
    public int Dead { get; set; }

    /// <summary>The feature level of all nodes.</summary>
    public int Level { get; set; } = FeatureLevel.Newest;

    /// <summary>What is added to each node's hybrid clock, by its number. Otherwise they count from 1970.</summary>
    public long[] ClockMs { get; } = new long[16];

    /// <summary>Called when a node is about to store another node's records. It may block.</summary>
    public Action? Storing { get; set; }

    /// <summary>What the requests of all nodes read and answer.</summary>
    public Trefoil.Http.MemoryShare Answers => field ??= new(() => AnswerBytes);

    public long AnswerBytes { get; set; } = 1L << 40;

    /// <summary>Sent with each request. The first ones wait for the JIT, while other tests use the cores.</summary>
    public TimeSpan RequestTimeout { get; set; } = TimeSpan.FromMinutes(1);

    private ApiLimits Limits { get; init; } = ApiLimits.Default;

    /// <summary>Starts every member, which knows what was agreed on so far.</summary>
    /// <remarks>The deadlines of calls between nodes run on <paramref name="time"/>.</remarks>
    public static async Task<ServedCluster> StartAsync(
        RangeCluster ranges, ApiLimits? limits = null, TimeProvider? time = null)
    {
        var cluster = new ServedCluster(ranges, time ?? TimeProvider.System) { Limits = limits ?? ApiLimits.Default };
        var members = ranges.Topology.Nodes.Count;
        for (var number = 1; number <= members; number++)
        {
            var (node, endpoints) = (Member(number), new NodeEndpoints("127.0.0.1", ApiPort: Loopback.FreePort()));
            ranges.Cluster.Do(id => new TopologyCommand.UpdateNode(id, node, endpoints, ""));
        }

        for (var number = 1; number <= members; number++)
        {
            cluster._nodes.Add(number, await cluster.StartAsync(number));
        }

        return cluster;
    }

    /// <summary>The news reach these nodes.</summary>
    public void Show(params int[] nodes)
    {
        foreach (var node in nodes)
        {
            _nodes[node].Topology = Ranges.Topology;
            _nodes[node].Cluster.Changed();
        }
    }

    /// <summary>From now on the nodes take each other's records. They never repair, and count as caught up.</summary>
    /// <remarks>Without repair no time is stable: a node does not know what the other owners have accepted.</remarks>
    public async Task ReplicateAsync()
    {
        foreach (var (number, node) in _nodes)
        {
            var handlers = SyncService.Handlers(node.Service, node.Cluster, _ => Storing?.Invoke());
            node.Rpc = await RpcWorld.StartAsync(handlers, time: _time);
            node.Cluster.Compare = () => Task.FromResult(true);
            node.Cluster.OthersThroughMs = 0;
            var endpoints = new NodeEndpoints("127.0.0.1", ApiPort: node.Port, RpcPort: node.Rpc.Peer.Port);
            Ranges.Cluster.Do(id => new TopologyCommand.UpdateNode(id, Member(number), endpoints, ""));
        }

        Show([.. _nodes.Keys]);
    }

    public AssertionService ServiceOf(int node) => _nodes[node].Service;

    public AssertionCluster Of(int node) => _nodes[node].Cluster;

    public int PortOf(int node) => _nodes[node].Port;

    /// <summary>Asks a node; posts what is given.</summary>
    public async Task<(HttpStatusCode Status, string Body)> AskAsync(int node, string path, string? posted = null) =>
        await AskAsync(node, path, posted, session: null) is var (status, body, _) ? (status, body) : default;

    /// <summary>The same in a session: with the token of the answer before, and that of this one.</summary>
    public async Task<(HttpStatusCode Status, string Body, string Session)> AskAsync(int node, string path, string? posted, string? session)
    {
        using var request = new HttpRequestMessage(posted is null ? HttpMethod.Get : HttpMethod.Post, $"http://127.0.0.1:{_nodes[node].Port}{path}");
        request.Content = posted is null ? null : new StringContent(posted, Encoding.UTF8, "application/json");
        if (session is not null)
        {
            request.Headers.Add("X-Trefoil-Min-Hlc", session);
        }

        request.Headers.Add(PeerHttp.TimeoutHeader, $"{RequestTimeout.TotalSeconds:0}");
        using var answer = await _http.SendAsync(request);
        return (answer.StatusCode, await answer.Content.ReadAsStringAsync(), answer.Headers.GetValues("X-Trefoil-Hlc").Single());
    }

    /// <summary>The node's barriers keep their map, as if later changes came just after each read's barrier.</summary>
    public void HoldBarrierMap(int node) => _nodes[node].HeldMap = Of(node).Map.Ownership;

    /// <summary>Only the node's barriers still answer, as if it failed just after each read's barrier.</summary>
    public ValueTask FailAfterBarriersAsync(int node) => _nodes[node].CloseAsync();

    /// <summary>Nobody answers there any more.</summary>
    public ValueTask StopAsync(int node)
    {
        _nodes.Remove(node, out var stopped);
        _polled.TryRemove(Member(node), out _);
        return stopped!.DisposeAsync();
    }

    public async ValueTask DisposeAsync()
    {
        _polled.Clear();
        foreach (var node in _nodes.Values)
        {
            await node.DisposeAsync();
        }

        // These end last, because a server waits for the dialogues that other nodes keep open.
        await Task.WhenAll(_barrierServers.Select(server => server.DisposeAsync().AsTask()));
        _http.Dispose();
        _calls.Dispose();
    }

    private async Task<Node> StartAsync(int number)
    {
        var (self, ticks) = (Member(number), 0);
        var service = LoneService.Open(TimeProvider.System, () => new HybridTime(ClockMs[number] + 1 + Interlocked.Increment(ref ticks), 0, self), self, level: () => Level);
        var node = new Node(service, Ranges.Topology);
        node.Cluster = new AssertionCluster(
            service,
            new ClusterAccess(alone => new ClusterMap(self, node.Topology, other => other != Member(Dead), alone), (_, _) => throw new InvalidOperationException("nothing is agreed on here"), new SyncClient(_calls)),
            map => NodeBarriers.Of(RangeKind.Assertions, () => node.HeldMap ?? map().Ownership, PolledAt),
            _time);
        await ServeBarriersAsync(node);
        var api = new AssertionApi(
            () => new ClusterView("test", "", 1, [], []), () => [], Limits, (_, fault) => Faults.Add(fault))
        {
            Answers = Answers,
        };
        api.Open(service, node.Cluster);
        node.Port = Ranges.Topology.Find(self)!.Endpoints.ApiPort;
        node.Listener = await AssertionListener.StartAsync(api, new IPEndPoint(IPAddress.Loopback, node.Port), CancellationToken.None);
        return node;
    }

    private HostPort? PolledAt(NodeId node) => _polled.TryGetValue(node, out var address) ? address : null;

    private async Task ServeBarriersAsync(Node node)
    {
        var polls = new BarrierService();
        polls.Open(RangeKind.Assertions, node.Cluster.Barriers);
        node.Cluster.MapChanged = () => FollowReturn(node.Cluster);
        FollowReturn(node.Cluster);
        node.Cluster.Barriers.RepairNeeded = () => CountAsCompared(node.Cluster);
        var server = await RpcWorld.StartAsync(polls.Handlers);
        _barrierServers.Add(server);
        _polled[node.Service.Self] = server.Peer;
    }

    /// <summary>As after repair, the barriers know whether the node has caught up.</summary>
    private static void FollowReturn(AssertionCluster cluster)
    {
        lock (cluster.Barriers.Gate)
        {
            cluster.Barriers.Round.IsReturning = !cluster.AnswersAlone;
        }
    }

    private static void CountAsCompared(AssertionCluster cluster)
    {
        if (!cluster.AnswersAlone)
        {
            return; // It stays behind until the test says that it has caught up.
        }

        var (round, peers) = (cluster.Barriers.Round, cluster.Map.Peers);
        lock (cluster.Barriers.Gate)
        {
            foreach (var peer in peers.Where(peer => round.SetsToCompare(peer.Id).Any()))
            {
                round.Compared(peer.Id, round.MarkOf(peer.Id), round.Map.Owned, hasCommonSet: true);
            }
        }

        cluster.Barriers.Wake();
    }

    private sealed class Node(AssertionService service, Topology topology) : IAsyncDisposable
    {
        public Topology Topology { get; set; } = topology;

        public AssertionCluster Cluster { get; set; } = null!;

        public AssertionListener? Listener { get; set; }

        public AssertionService Service => service;

        public RpcWorld? Rpc { get; set; }

        public Ownership? HeldMap { get; set; }

        public int Port { get; set; }

        public async ValueTask CloseAsync()
        {
            await (Listener?.DisposeAsync() ?? ValueTask.CompletedTask);
            await (Rpc?.DisposeAsync() ?? ValueTask.CompletedTask);
            (Listener, Rpc) = (null, null);
        }

        public async ValueTask DisposeAsync()
        {
            await CloseAsync();
            Cluster.Dispose();
            service.Dispose();
        }
    }
}
