using Trefoil.Primitives;
using Trefoil.Sharding;
using Trefoil.Sharding.Routing;
using Trefoil.TimeSeries.Ordering;
using Trefoil.TimeSeries.Schema;
using Trefoil.TimeSeries.Store;
using Xunit;

namespace Trefoil.Unit.TimeSeries.Ordering;

/// <summary>When a node of a static cluster forgets deletions. The simulator covers clusters with Raft.</summary>
public sealed class StaticExpiryTests
{
    private const ulong Overdue = 77;
    private const int PauseSeconds = 80;

    [Theory]
    [InlineData("the peer is down")]
    [InlineData("the peer is compared but does not confirm")]
    [InlineData("the peer has hints")]
    [InlineData("this node has hints")]
    public void It_waits_for_as_long_as_a_deleted_point_could_return(string obstacle)
    {
        var node = new ScriptedNode { Obstacle = obstacle };
        node.Run(seconds: 20 * PauseSeconds);
        Assert.Equal(0UL, node.Position!.Horizon);

        node.Obstacle = "";
        node.Run(seconds: 2 * PauseSeconds);

        Assert.Equal(Overdue, node.Position.Horizon);
    }

    [Fact]
    public void It_lets_the_calls_in_flight_end_first()
    {
        var node = new ScriptedNode();

        node.Run(PauseSeconds);

        Assert.Equal(0UL, node.Position!.Horizon);
    }

    private sealed class ScriptedNode : ISchemaPort
    {
        private static readonly NodeId Self = new(1, 1), Peer = new(1, 2);

        private readonly Queue<Action> _inputs = new();
        private readonly SchemaRound _round;
        private TimeSpan _now;

        public ScriptedNode() => _round = new(this, TimeSpan.FromSeconds(PauseSeconds));

        public string Obstacle { get; set; } = "";

        public SchemaPosition? Position { get; private set; }

        public bool HasHints => Obstacle == "this node has hints";

        public void Run(int seconds)
        {
            var map = new ShardRouter(
                Self, new(new ShardingStrategy.BySeries(), 1), ReplicationMode.Quorum,
                [new(Self, "self", new("a")), new(Peer, "peer", new("b"))],
                [new(0, Self, default, [Peer], ShardState.Active)]);
            for (var end = _now + TimeSpan.FromSeconds(seconds); _now < end; _now += TimeSpan.FromMilliseconds(100))
            {
                _round.Run(
                    new(map, Topology.Empty, IsStatic: true), _now, _inputs.TryDequeue(out var input) ? input : () => { });
            }
        }

        public void Store(IReadOnlyList<byte[]> entries, SchemaPosition position, Action done) => _inputs.Enqueue(() =>
        {
            Position = position;
            done();
        });

        public void FindOverdue(Action<ulong> done) => _inputs.Enqueue(() => done(Overdue));

        public void Compare(ShardNode peer, Action<bool> done) => _inputs.Enqueue(() => done(Obstacle != "the peer is down"));

        public void Ask(ShardNode peer, SchemaStatus wanted, Action<SchemaStatus?> done) => _inputs.Enqueue(() => done(
            Obstacle.StartsWith("the peer is", StringComparison.Ordinal) ? null
                : wanted with { HasHints = Obstacle == "the peer has hints" }));

        public void Plan(IReadOnlyList<StoreChange> changes, Action<SchemaPlan> done) => Assert.Fail("nothing is changed");

        public void Propose(Func<RequestId, TopologyCommand> build, Action<CommandResult> done) =>
            Assert.Fail("there is no Raft");
    }
}
