using System.Runtime.CompilerServices;
using Trefoil.Primitives;
using Trefoil.Rpc;
using Trefoil.Sharding;
using Trefoil.Sharding.Routing;
using Trefoil.TimeSeries.Cluster;
using Trefoil.TimeSeries.Cluster.Messages;
using Trefoil.TimeSeries.Ordering;
using Trefoil.TimeSeries.Schema;
using Trefoil.TimeSeries.Service;
using Trefoil.TimeSeries.Store;
using Trefoil.Wire.Grpc;

namespace Trefoil.TimeSeries.Agreement;

/// <summary>Runs a <see cref="SchemaRound"/> with a lock, a timer, the store's pump and gRPC. Thread-safe.</summary>
internal sealed class SchemaDriver : ISchemaPort, IDisposable
{
    /// <summary>Twice the longest timeout of a call that carries points.</summary>
    public static readonly TimeSpan ExpiryPause = TimeSpan.FromMinutes(2);

    private readonly Lock _gate = new();
    private readonly TimeSeriesService _service;
    private readonly TimeProvider _time;
    private readonly SchemaRound _round;
    private readonly ITimer _timer;
    private readonly CancellationTokenSource _stopping = new();
    private readonly CancellationToken _stopped;

    public SchemaDriver(TimeSeriesService service, TimeProvider time)
    {
        _service = service;
        _time = time;
        _stopped = _stopping.Token;
        _round = new(this, ExpiryPause);
        _timer = time.CreateTimer(_ => Wake(), null, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
    }

    public required Func<SchemaView> View { get; init; }

    public required SchemaPeers Peers { get; init; }

    public required SchemaAnswers Here { get; init; }

    /// <summary>The clock that gives points their versions.</summary>
    public required Func<HybridTime> Clock { get; init; }

    public required Func<long> HintBytes { get; init; }

    public required Func<Func<RequestId, TopologyCommand>, CancellationToken, ValueTask<CommandResult>> Raft { get; init; }

    /// <summary>Called for an unexpected exception.</summary>
    public required Action<Exception> Faulted { get; init; }

    public RpcHandler Handler => RpcHandler.Unary(PointMethods.AwaitSchema, AnswerAsync);

    /// <inheritdoc cref="SchemaView.IsOrdered"/>
    public bool IsOrdered => View().IsOrdered;

    /// <inheritdoc cref="SchemaView.FencesOldDefaults"/>
    public bool FencesOldDefaults => View().FencesOldDefaults;

    SchemaPosition? ISchemaPort.Position => _service.Store.Position;

    bool ISchemaPort.HasHints => HintBytes() > 0;

    /// <summary>The topology may have changed.</summary>
    public void Wake() => Run(static () => { });

    /// <inheritdoc cref="SchemaRound.Change"/>
    public Task<ChangeResult> ChangeAsync(StoreChange change) =>
        RunAsync<ChangeResult>(done => _round.Change(change, done), whenStopped: SchemaCoordinator.Unknown);

    /// <inheritdoc cref="SchemaRound.Await"/>
    public Task<bool> AwaitAsync(ulong index, TimeSpan within) =>
        RunAsync(done => _round.Await(index, within, done), whenStopped: false);

    /// <summary>Where changes merge, advances the clock past all writes of the peers that answer.</summary>
    public Task ObserveClocksAsync() => View() is { IsActive: true } view
        ? Peers.CallAllAsync(view.Map, peer => AskAsync(peer, new(Index: 0)))
        : Task.CompletedTask;

    public void Dispose()
    {
        _stopping.Cancel();
        lock (_gate)
        {
            _timer.Dispose();
        }

        _stopping.Dispose();
    }

    void ISchemaPort.Store(IReadOnlyList<byte[]> entries, SchemaPosition position, Action done) =>
        PerformOnStore(() => Here.AdvanceAsync([.. entries.SelectMany(SchemaEntry.Read)], position), _ => done());

    void ISchemaPort.Plan(IReadOnlyList<StoreChange> changes, Action<SchemaPlan> done) =>
        PerformOnStore(() => _service.Pump.RunAsync(at => _service.Store.Schema.Plan(changes, at)), done);

    void ISchemaPort.FindOverdue(Action<ulong> done) => PerformOnStore(
        () => _service.Pump.RunAsync(at =>
            new StrongBox<ulong>(_service.Store.Agreed!.LastOverdue(at.PhysicalMs, SchemaRegisters.MaxDrops))),
        found => done(found.Value));

    void ISchemaPort.Ask(ShardNode peer, SchemaStatus wanted, Action<SchemaStatus?> done) =>
        Perform(() => AskAsync(peer, wanted), done, failed: () => done(null));

    void ISchemaPort.Compare(ShardNode peer, Action<bool> done) =>
        Perform(() => Peers.CompareAsync(peer, Here), done, failed: () => done(false));

    void ISchemaPort.Propose(Func<RequestId, TopologyCommand> build, Action<CommandResult> done) => Perform(
        () => Raft(build, _stopped).AsTask(), done,
        failed: () => done(new CommandResult.Refused(SchemaCoordinator.Unknown.Error)));

    private async Task<SchemaStatus?> AskAsync(ShardNode peer, SchemaStatus wanted) =>
        await Peers.AwaitAsync(peer, Write(peer.Id, wanted), _stopped) is { } answer ? Read(peer.Id, answer) : null;

    private async Task<RpcAnswer<SchemaState>> AnswerAsync(SchemaState request, CancellationToken ended)
    {
        var self = View().Map.Self;
        if (Read(self, request) is not { } wanted)
        {
            return new GrpcStatus(
                GrpcCode.FailedPrecondition, "the call is for another node, or its clock is over ten minutes ahead");
        }

        return Write(self, await RunAsync(done => _round.Answer(wanted, done), whenStopped: new SchemaStatus(Index: 0)));
    }

    private SchemaState Write(NodeId asked, SchemaStatus status) => new()
    {
        Node = NameOf(asked),
        Clock = TimeAfterAllWrites().Packed,
        Index = status.Index,
        Confirmed = status.Confirmed,
        HasHints = status.HasHints,
        Losses = status.Losses,
    };

    private HybridTime TimeAfterAllWrites()
    {
        Here.TryObserve(_service.Store.NewestWrite);
        return Clock();
    }

    private SchemaStatus? Read(NodeId asked, SchemaState state) =>
        state.Node == NameOf(asked) && Here.TryObserve(HybridTime.Unpack(state.Clock, NodeId.None))
            ? new(state.Index, state.Confirmed, state.HasHints) { Losses = state.Losses }
            : null;

    private string NameOf(NodeId node) => $"{View().Cluster}/{node}";

    private async Task<T> RunAsync<T>(Action<Action<T>> input, T whenStopped)
    {
        var result = new TaskCompletionSource<T>(TaskCreationOptions.RunContinuationsAsynchronously);
        using var stop = _stopped.Register(() => result.TrySetResult(whenStopped));
        Run(() => input(value => result.TrySetResult(value)));
        return await result.Task.ConfigureAwait(false);
    }

    private void Run(Action input)
    {
        lock (_gate)
        {
            if (_stopped.IsCancellationRequested)
            {
                return;
            }

            var now = _time.GetElapsedTime(0);
            var next = _round.Run(View(), now, input);
            var wait = next == TimeSpan.MaxValue ? Timeout.InfiniteTimeSpan : next - now + TimeSpan.FromMilliseconds(1);
            _timer.Change(wait, Timeout.InfiniteTimeSpan);
        }
    }

    /// <summary>The pump returns null only when it has closed, and this driver is disposed before that.</summary>
    private void PerformOnStore<T>(Func<Task<T?>> effect, Action<T> done)
        where T : class => Perform(effect, result => done(result!), failed: () => PerformOnStore(effect, done));

    /// <summary>After an unexpected exception and a pause, the round gets <paramref name="failed"/> as its input.</summary>
    private void Perform<T>(Func<Task<T>> effect, Action<T> done, Action failed) => _ = Task.Run(async () =>
    {
        var hasResult = false;
        try
        {
            var result = await effect();
            hasResult = true;
            Run(() => done(result));
        }
        catch (Exception fault) when (!_stopped.IsCancellationRequested)
        {
            Faulted(fault);
            await Task.Delay(SchemaPoll.Patience, _time);
            Run(hasResult ? static () => { } : failed);
        }
    });
}
