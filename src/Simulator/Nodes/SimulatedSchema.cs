using Trefoil.Primitives;
using Trefoil.Replication.Merkle;
using Trefoil.Sharding;
using Trefoil.Sharding.Routing;
using Trefoil.TimeSeries.Agreement;
using Trefoil.TimeSeries.Ordering;
using Trefoil.TimeSeries.Schema;
using Trefoil.TimeSeries.Store;

namespace Trefoil.Simulator.Nodes;

/// <summary>Runs a <see cref="SchemaRound"/> and the schema's repair on virtual time, for one process.</summary>
internal sealed class SimulatedSchema : ISchemaPort
{
    /// <summary>So few that an absence of seconds misses more.</summary>
    public const int KeptDrops = 1;

    private static readonly TimeSpan ExpiryPause = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan TimerSlack = TimeSpan.FromMilliseconds(1);

    private readonly SimulatedNode _node;
    private readonly SchemaRound _round;
    private readonly SchemaComparisons _comparisons;
    private TimeSpan _armedFor = TimeSpan.MaxValue;

    public SimulatedSchema(SimulatedNode node, Prng random)
    {
        _node = node;
        _round = new(this, ExpiryPause);
        _comparisons = new(random);
    }

    public SchemaView View => new(Points.Map, _node.OwnerTopology, IsStatic: false);

    public SchemaPosition? Position => Points.Store.Position;

    public bool HasHints => !Points.Hints.IsEmpty;

    private SimulatedPoints Points => _node.Points;

    public void Turn()
    {
        Run(static _ => { });
        _comparisons.Follow(Points.Map, _node.Clock.Now);
        while (_comparisons.Begin(_node.Clock.Now) is { } due)
        {
            Continue(due.Peer, due.Session, _ => _comparisons.End(due, _node.Clock.Now));
        }
    }

    public void Run(Action<SchemaRound> input)
    {
        var due = _round.Run(View, _node.Clock.Now, () => input(_round));
        if (due < _armedFor)
        {
            _armedFor = due;
            Points.After(due - _node.Clock.Now + TimerSlack, () => Tick(due));
        }
    }

    public void Change(StoreChange change, Action<ChangeResult> done) =>
        Run(round => round.Change(change, result => Points.After(TimeSpan.Zero, () =>
        {
            if (result is ChangeResult.Refused && result != SchemaCoordinator.Unknown)
            {
                _node.World.Sabotage.RefusedChange(_node, change);
            }

            done(result);
        })));

    public void Exchange(ShardNode peer, Action<bool> done) => Continue(peer, new SyncSession(default), done);

    public void Store(IReadOnlyList<byte[]> entries, SchemaPosition position, Action done) => Points.After(TimeSpan.Zero, () =>
    {
        _node.World.Counts.Add(SimulationCounts.Progress.SchemaHorizons, position.Horizon > Position?.Horizon ? 1 : 0);
        _node.World.Note("schema", _node.Index, -1, position.Index, $"index {position.Index}, by {entries.Count} entries");
        var records = Observed(entries.SelectMany(SchemaEntry.Read));
        Points.Store.Schema.Advance(records, _node.World.Sabotage.StoredPosition(_node, position), Points.Clock.Read());
        Points.AfterSync(() => Run(_ => done()));
    });

    public void Plan(IReadOnlyList<StoreChange> changes, Action<SchemaPlan> done) =>
        Points.AfterSync(() => Input(done)(Points.Store.Schema.Plan(changes, Points.Clock.Read())));

    public void FindOverdue(Action<ulong> done) => Input(done)(Points.Store.Agreed!.LastOverdue(0, KeptDrops));

    public void Ask(ShardNode peer, SchemaStatus wanted, Action<SchemaStatus?> done) => Points.After(TimeSpan.Zero, () =>
    {
        var (cluster, request) = (View.Cluster, Stamp(wanted));
        Points.Ask<Stamped>(peer, bytes: 0, (there, reply) => there.Schema!.Answer(cluster, peer.Id, request, reply), answer =>
        {
            Points.Clock.Follow(answer?.Clock ?? default);
            Input(done)(answer?.Status);
        });
    });

    public void Compare(ShardNode peer, Action<bool> done) => Exchange(peer, Input(done));

    public void Propose(Func<RequestId, TopologyCommand> build, Action<CommandResult> done) =>
        Points.After(TimeSpan.Zero, () => _node.Keys.Cluster.Propose(build, Input(done)));

    private Action<T> Input<T>(Action<T> done) => result => Points.After(TimeSpan.Zero, () => Run(_ => done(result)));

    private void Tick(TimeSpan due)
    {
        if (due == _armedFor)
        {
            Run(_ => _armedFor = TimeSpan.MaxValue);
        }
    }

    private void Answer(ClusterId cluster, NodeId asked, Stamped request, Action<Stamped?> reply)
    {
        if (cluster != View.Cluster || asked != Points.Map.Self)
        {
            reply(null);
            return;
        }

        Points.Clock.Follow(request.Clock);
        Run(round => round.Answer(request.Status, status => reply(Stamp(status))));
    }

    private Stamped Stamp(SchemaStatus status)
    {
        Points.Clock.Follow(Points.Store.NewestWrite);
        return new(status, Points.Clock.Read());
    }

    private void Continue(ShardNode peer, SyncSession session, Action<bool> done)
    {
        if (session.Next() is not { } step)
        {
            done(session.Report.Failure is null);
        }
        else if (step.Side == SyncSide.Local)
        {
            Serve(step.Request, Take);
        }
        else
        {
            Points.Ask<SyncAnswer>(
                peer, SyncSizes.Of(step.Request), (there, reply) => there.Schema!.Serve(step.Request, reply), Take);
        }

        void Take(SyncAnswer? answer)
        {
            session.Handle(answer ?? new SyncAnswer.Refused("there was no answer in time"));
            Continue(peer, session, done);
        }
    }

    private void Serve(SyncRequest request, Action<SyncAnswer> reply)
    {
        if (request is not SyncRequest.StoreRecords store)
        {
            reply(SchemaAnswers.Answer(Points.Store.Agreed!, request));
            return;
        }

        var records = Observed(store.Records.Select(bytes => SchemaCodec.TryRead(bytes.Span)!));
        var changed = Points.Store.Agree(records, Points.Clock.Read()).Changed;
        Points.AfterSync(() => reply(new SyncAnswer.Stored(changed, [])));
    }

    private List<SchemaRecord> Observed(IEnumerable<SchemaRecord> received)
    {
        var records = received.ToList();
        records.ForEach(record => Points.Clock.Follow(record.At));
        return records;
    }

    private sealed record Stamped(SchemaStatus Status, HybridTime Clock);
}
