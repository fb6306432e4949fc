using Google.Protobuf;
using Trefoil.Primitives;
using Trefoil.Sharding;
using Trefoil.Sharding.Routing;
using Trefoil.TimeSeries.Gather;
using Trefoil.TimeSeries.Gather.Messages;
using Trefoil.TimeSeries.Query;
using Trefoil.TimeSeries.Store;
using Trefoil.Unit.Rpc;
using Trefoil.Unit.Testing;
using Trefoil.Unit.TimeSeries.Query;
using Trefoil.Wire.Grpc;
using Xunit;

namespace Trefoil.Unit.TimeSeries.Gather;

/// <summary>Questions over a real connection: this node keeps shard 0, another one shard 1.</summary>
public sealed class RemoteQuestionTests
{
    private static readonly ShardPlacement Placement = new(new ShardingStrategy.ByTime(1000), 2);
    private static readonly NodeId[] Nodes = Draw();

    [Fact]
    public async Task Points_of_another_node_come_whole_however_long_they_are()
    {
        using var there = new AskedStore(placement: Placement);
        await using var world = await RpcWorld.StartAsync(new PartCalls(
            there.Store, new QueryLimits(), () => Router(Nodes[1], default), () => true,
            RpcWorld.NewClient(), TimeProvider.System).Handlers);
        using var here = new AskedStore(placement: Placement, cluster: store => Asking(store, world));
        var text = new string('x', 6 << 20); // longer than a message
        here.Write(Enumerable.Range(0, 1000).Select(i => $"m,host=a v={i} {i}"));
        there.Write([.. Enumerable.Range(1000, 1000).Select(i => $"m,host=a v={i} {i}"), $"m,host=b s=\"{text}\" 1000"]);

        Assert.Equal(["m{} time count mean", $"0 2000 999.5"], here.Ask("SELECT count(v), mean(v) FROM m"));
        Assert.Equal(2002, here.Ask("SELECT v, s FROM m").Count);
        Assert.Equal($"1000 {text}", here.Ask("SELECT s FROM m")[1]);
        Assert.Empty(world.Faults);
    }

    [Fact]
    public async Task A_node_refuses_shards_that_it_does_not_keep_and_another_placement()
    {
        using var there = new AskedStore(placement: Placement);
        var map = Router(Nodes[0], default);
        await using var world = await RpcWorld.StartAsync(new PartCalls(
            there.Store, new QueryLimits(), () => map, () => true,
            RpcWorld.NewClient(), TimeProvider.System).Handlers);
        string Ask()
        {
            using var here = new AskedStore(placement: Placement, cluster: store => Asking(store, world));
            return here.Ask("SELECT v FROM m")[0];
        }

        Assert.Equal("error: shard 1 is unavailable, no owner responds: there: it does not own shard 1", Ask());
        map = Router(Nodes[1], default, Placement with { Strategy = new ShardingStrategy.BySeries() });
        Assert.EndsWith("they must be the same on all nodes", Ask(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_node_that_is_read_slowly_is_a_few_pieces_ahead_and_stops_when_nobody_reads_any_more()
    {
        var (sent, ended) = (0, false);
        async Task<GrpcStatus> Call(Question question, Func<Piece, ValueTask> take, CancellationToken stop)
        {
            try
            {
                while (true)
                {
                    await take(new Piece { Data = ByteString.CopyFrom(new byte[1000]) });
                    sent++;
                }
            }
            finally
            {
                ended = stop.IsCancellationRequested;
            }
        }

        using (new RemoteParts(Call, new Question(), () => { }, TestContext.Current.CancellationToken))
        {
            await Eventually.True("some pieces have come", () => sent == 4, TimeSpan.FromSeconds(10));
        }

        await Eventually.True("the node is told", () => ended, TimeSpan.FromSeconds(10));
        Assert.Equal(4, sent);
    }

    private static Gatherer Asking(TimeSeriesStore store, RpcWorld world)
    {
        var parts = new PartCalls(store, new QueryLimits(), Map, () => true, world.Client, TimeProvider.System);
        return new(Map, () => true, _ => false, parts.Open, TimeProvider.System)
        {
            Barriers = OneNode.Barriers,
            Running = parts.Running,
            MayLimitWindows = () => true,
        };

        ShardRouter Map() => Router(Nodes[0], world.Peer);
    }

    private static ShardRouter Router(NodeId self, HostPort there, ShardPlacement? placement = null) => new(
        self, placement ?? Placement, ReplicationMode.Quorum,
        [new ShardNode(Nodes[0], "here", new NodeEndpoints("127.0.0.1")), new ShardNode(Nodes[1], "there", new NodeEndpoints("127.0.0.1", RpcPort: there.Port))],
        Nodes.Select((node, id) => new Shard(id, node, new HostPort("127.0.0.1", 1), [], ShardState.Active)));

    private static NodeId[] Draw()
    {
        var random = new Prng(3);
        return [NodeId.Draw(random), NodeId.Draw(random)];
    }
}
