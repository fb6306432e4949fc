using Trefoil.ControlPlane;
using Trefoil.Primitives;
using Trefoil.Replication.Barriers;
using Trefoil.Sharding.Ranges;

namespace Trefoil.Simulator.Nodes;

/// <summary>Runs one data model's <see cref="BarrierRound"/> on virtual time, for the life of one process.</summary>
internal sealed class SimulatedBarriers(SimulatedNode node, RangeKind kind, Prng random)
{
    private static readonly TimeSpan ReadWait = TimeSpan.FromSeconds(1.5);
    private static readonly TimeSpan PollTimeout = ReadWait * 0.8;
    private static readonly TimeSpan MapCheck = TimeSpan.FromMilliseconds(20);

    /// <summary>A clock that runs slow has not reached an instant when the world's has.</summary>
    private static readonly TimeSpan TimerSlack = TimeSpan.FromMilliseconds(1);

    private TimeSpan _armedFor = TimeSpan.MaxValue;

    /// <summary>Some journals are so small that they overflow.</summary>
    public BarrierRound Round { get; } = new(random.Fork(), capacity: random.Chance(0.3) ? 3 : 1000);

    private Simulation World => node.World;

    private Ownership Map => kind == RangeKind.Assertions ? node.Claims.Map.Ownership : node.Points.Map.Ownership;

    /// <summary>The map may have changed, or the repair round has moved a cursor.</summary>
    public void Wake() => Run(static _ => true);

    public ulong? Stored(WriteTag? tag) => World.Sabotage.WriteVersion(Run(round => round.Stored(tag)));

    /// <summary>Checks a write's fence, and waits for a newer map if that is needed.</summary>
    public void Check(WriteFence fence, TimeSpan within, Action<FenceVerdict> decided)
    {
        var verdict = fence.Check(Map);
        if (verdict == FenceVerdict.AwaitsMap && within > TimeSpan.Zero)
        {
            After(MapCheck, () => Check(fence, within - MapCheck, decided));
            return;
        }

        World.Counts.Add(SimulationCounts.Progress.WritesFenced, verdict == FenceVerdict.Holds ? 0 : 1);
        decided(verdict);
    }

    /// <summary>Coordinates a client's read, and has the oracle judge the owners that it would read from.</summary>
    public void Read(ReadScope scope)
    {
        if (!Run(static round => round.Map.IsShared))
        {
            return;
        }

        var search = new ReaderSearch(scope, node.Clock.Now, ReadWait);
        var read = World.Reads.Begin(kind, Round.Map.Cluster);
        var judgeSchema = kind == RangeKind.TimeSeries ? World.Schema?.Oracle.BeginRead(node) : null;
        var armedFor = TimeSpan.MinValue;
        Step();

        void Step()
        {
            foreach (var request in search.IsDone ? [] : Run(round => search.Step(round, node.Clock.Now)))
            {
                Pass(request, read, result => Continue(() => search.Answered(request, result)));
            }

            if (search.IsDone)
            {
                World.Reads.End(node, read, search, scope.IsByNode);
                ConfirmSchema(search, judgeSchema);
            }
            else if (armedFor != search.NextStep)
            {
                At(armedFor = search.NextStep, () => Continue(() => armedFor = TimeSpan.MinValue));
            }
        }

        void Continue(Action input)
        {
            if (!search.IsDone)
            {
                input();
                Step();
            }
        }
    }

    /// <summary>Reports whether this node has every change of the schema that was acknowledged so far.</summary>
    public void PassSchema(Action<bool> passed) => Run(round =>
    {
        round.Begin(BarrierRequest.ForSchema(round.Map.Self, ReadWait), (BarrierResult result) => passed(result.HasSchema));
        return true;
    });

    private void ConfirmSchema(ReaderSearch search, Action? confirmed)
    {
        if (confirmed is null || !search.IsComplete || node.Points.Schema?.View.IsOrdered != true)
        {
            return;
        }

        if (search.HasSchema || !World.Sabotage.ConfirmsSchema)
        {
            confirmed();
            return;
        }

        PassSchema(hasSchema =>
        {
            if (hasSchema)
            {
                confirmed();
            }
        });
    }

    private void Pass(BarrierRequest request, JudgedRead read, Action<BarrierResult> answered)
    {
        if (request.Owner == Round.Map.Self)
        {
            PassHere(request, read, result => After(TimeSpan.Zero, () => answered(result)));
            return;
        }

        Call<BarrierResult>(
            request.Owner, request.Within, (owner, reply) => owner.PassHere(request, read, reply),
            (result, _) => answered(result ?? BarrierResult.Failed));
    }

    private void PassHere(BarrierRequest request, JudgedRead read, Action<BarrierResult> released) => Run(round =>
    {
        round.Begin(request, (BarrierResult result) =>
        {
            World.Reads.Passed(node, read, round.Map, result.Passed);
            released(result);
        });
        return true;
    });

    private T Run<T>(Func<BarrierRound, T> input)
    {
        Round.Follow(Map, node.Clock.Now);
        var result = input(Round);
        List<BarrierEffect> effects = [];
        Round.TakeEffects(effects);
        if (Round.NextTick < _armedFor)
        {
            var due = _armedFor = Round.NextTick;
            At(due, () => Tick(due));
        }

        effects.ForEach(Perform);
        return result;
    }

    private void Tick(TimeSpan due)
    {
        if (due == _armedFor)
        {
            _armedFor = TimeSpan.MaxValue;
            Wake();
        }
    }

    private void Perform(BarrierEffect effect)
    {
        switch (effect)
        {
            case BarrierEffect.Poll poll when World.Sabotage.AnswerInsteadOfPeer(Round, poll) is { } invented:
                After(TimeSpan.Zero, () => Polled(poll, invented, hasTimedOut: false));
                break;
            case BarrierEffect.Poll poll:
                Call<JournalPage>(
                    poll.Peer, PollTimeout, (peer, reply) => reply(peer.Answer(poll.Request)),
                    (page, hasTimedOut) => Receive(poll, page, hasTimedOut));
                break;
            case BarrierEffect.Release(var token, var result):
                ((Action<BarrierResult>)token)(result);
                break;
            case BarrierEffect.Synced(var ranges) when node.FencedKinds.Contains(kind):
                After(TimeSpan.Zero, () => node.Post(new ControlInput.RangesSynced(kind, ranges)));
                break;
        }
    }

    private JournalPage Answer(JournalPoll poll) => Run(round => round.Answer(poll)) with
    {
        SchemaIndex = kind == RangeKind.TimeSeries ? node.Points.Store.SchemaIndex : 0,
    };

    private void Receive(BarrierEffect.Poll poll, JournalPage? page, bool hasTimedOut)
    {
        if (page is null || kind == RangeKind.Assertions)
        {
            Polled(poll, page, hasTimedOut);
            return;
        }

        node.Points.ReachSchema(
            page.SchemaNeededBy(Map),
            isReached => Polled(poll, isReached ? page.ReachedAt(node.Points.Store.SchemaIndex) : null, hasTimedOut));
    }

    private void Polled(BarrierEffect.Poll poll, JournalPage? page, bool hasTimedOut) => Run(round =>
    {
        round.Polled(poll, page is null ? null : World.Sabotage.Polled(round, page), hasTimedOut);
        return true;
    });

    /// <summary>Exactly one answer arrives. It is null, with a flag for a timeout, if the call has failed.</summary>
    private void Call<T>(
        NodeId to, TimeSpan within, Action<SimulatedBarriers, Action<T?>> question, Action<T?, bool> answered)
        where T : class
    {
        var (life, isOpen, peer) = (node.Life, true, MachineOf(to));
        After(within, () => Once(null, hasTimedOut: true));
        if (peer is not null)
        {
            World.Network.Call(node.Index, peer.Index, bytes: 0, Arrive);
        }

        void Arrive()
        {
            if (!peer.Up)
            {
                Reply(null);
                return;
            }

            var barriers = kind == RangeKind.Assertions ? peer.Claims.Barriers : peer.Points.Barriers;
            barriers.After(TimeSpan.Zero, () => question(barriers, Reply));
        }

        void Reply(T? answer) =>
            World.Network.Call(peer.Index, node.Index, bytes: 0, () => Once(answer, hasTimedOut: false));

        void Once(T? answer, bool hasTimedOut)
        {
            if (life == node.Life && isOpen && !node.PostponedWhilePaused(() => Once(answer, hasTimedOut)))
            {
                isOpen = false;
                answered(answer, hasTimedOut);
            }
        }
    }

    private SimulatedNode? MachineOf(NodeId id) => kind == RangeKind.Assertions
        ? node.Claims.Map.Find(id) is { } member ? World.NodeAt(member.Rpc.Host) : null
        : node.Points.Map.Find(id) is { } owner ? World.Points.Map.At(owner) : null;

    private void At(TimeSpan instant, Action action) =>
        After(TimerSlack + (instant > node.Clock.Now ? instant - node.Clock.Now : TimeSpan.Zero), action);

    private void After(TimeSpan delay, Action action) => node.Claims.After(delay, action);
}
