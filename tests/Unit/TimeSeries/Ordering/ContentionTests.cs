using Trefoil.Primitives;
using Trefoil.Sharding;
using Trefoil.Sharding.Routing;
using Trefoil.TimeSeries.Ordering;
using Trefoil.TimeSeries.Schema;
using Trefoil.TimeSeries.Store;
using Trefoil.Unit.TimeSeries.Store;
using Xunit;

namespace Trefoil.Unit.TimeSeries.Ordering;

/// <summary>Three coordinators share one log on virtual time. The last has a slow link.</summary>
public sealed class ContentionTests : IDisposable
{
    private static readonly ShardPlacement Placement = new(new ShardingStrategy.BySeries(), 1);
    private static readonly StoreChange Create = new StoreChange.CreateDatabase(SeriesWorld.Database);

    private readonly SeriesWorld _planner = SeriesWorld.Open(Placement);
    private readonly PriorityQueue<Action, long> _events = new();
    private readonly List<Member> _members = [];
    private Topology _topology = Topology.Empty;
    private long _nowMs;

    public void Dispose() => _planner.Dispose();

    [Theory]
    [InlineData(5)]
    [InlineData(50)]
    [InlineData(100)]
    public void A_slow_node_gets_its_turn_while_another_changes_the_schema_without_pause(int delayMs)
    {
        _members.AddRange([new(this, 1, delayMs: 1), new(this, 2, delayMs: 1), new(this, 3, delayMs)]);
        List<ChangeResult> fast = [], slow = [];
        _members[0].ChangeForever(fast);
        _members[2].ChangeForever(slow);

        for (; _nowMs < 12_000; _nowMs++)
        {
            _members.ForEach(member => member.Run(() => { }));
            while (_events.TryPeek(out _, out var dueMs) && dueMs <= _nowMs)
            {
                _events.Dequeue()();
            }
        }

        Assert.All([fast, slow], results => Assert.NotEmpty(results));
        Assert.All([.. fast, .. slow], result => Assert.IsType<ChangeResult.Done>(result));
    }

    private sealed class Member(ContentionTests world, ulong number, int delayMs) : ISchemaPort
    {
        public SchemaPosition? Position { get; private set; } = new(default, SchemaLog.MergedIndex, 0, 0);

        public bool HasHints => false;

        private NodeId Id => new(1, number);

        private int DelayMs => delayMs;

        private SchemaRound Round => field ??= new(this, TimeSpan.FromHours(1));

        private ShardRouter Map => field ??= new(
            Id, Placement, ReplicationMode.Quorum, world._members.Select(each => new ShardNode(each.Id, "", new("h"))),
            [new(0, Id, default, [], ShardState.Active)]);

        public void Run(Action input) =>
            Round.Run(new(Map, world._topology, IsStatic: true), TimeSpan.FromMilliseconds(world._nowMs), input);

        public void ChangeForever(List<ChangeResult> results) => After(0, () => Round.Change(Create, result =>
        {
            results.Add(result);
            ChangeForever(results);
        }));

        public void Store(IReadOnlyList<byte[]> entries, SchemaPosition position, Action done) => After(1, () =>
        {
            Position = position;
            done();
        });

        public void Plan(IReadOnlyList<StoreChange> changes, Action<SchemaPlan> done) =>
            After(0, () => done(world._planner.Store.Schema.Plan(changes, SeriesWorld.At(5))));

        public void Ask(ShardNode peer, SchemaStatus wanted, Action<SchemaStatus?> done)
        {
            var other = world._members.Single(each => each.Id == peer.Id);
            var linkMs = Math.Max(delayMs, other.DelayMs);
            other.After(linkMs, () => other.Round.Answer(wanted, status => After(linkMs, () => done(status))));
        }

        public void Propose(Func<RequestId, TopologyCommand> build, Action<CommandResult> done) => After(delayMs, () =>
        {
            (world._topology, var result) = SchemaLog.Append(world._topology, (TopologyCommand.ChangeSchema)build(default));
            After(delayMs, () => done(result));
        });

        public void Compare(ShardNode peer, Action<bool> done) => Assert.Fail("the log's tail is enough");

        public void FindOverdue(Action<ulong> done) => Assert.Fail("no pass is due");

        private void After(int ms, Action input) => world._events.Enqueue(() => Run(input), world._nowMs + ms);
    }
}
