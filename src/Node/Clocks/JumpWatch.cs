using System.Collections.Concurrent;
using Trefoil.Assertions.Cluster;
using Trefoil.ControlPlane;
using Trefoil.Node.Context;
using Trefoil.Node.Lifetime;
using Trefoil.Node.Upkeep;
using Trefoil.Primitives;
using Trefoil.Rpc;
using Trefoil.Sharding;

namespace Trefoil.Node.Clocks;

/// <summary>Keeps a <see cref="SteadyClock"/> at a time that other machines confirm (correctness.md, 11).</summary>
internal sealed class JumpWatch(NodeContext node, SteadyClock clock, PeerConditions conditions) : IAsyncDisposable
{
    private const int MostPeers = 8;

    /// <summary>While all clocks agree, one peer is asked in every so many rounds.</summary>
    private const int QuietRounds = 5;

    /// <summary>Timers would stand still for as long as the time goes back, so beyond this the node restarts.</summary>
    private const long MaxStepBackMs = 60_000;

    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);

    /// <summary>The first calls of a process are slow.</summary>
    private static readonly TimeSpan StartTimeout = TimeSpan.FromSeconds(5);

    private readonly CancellationTokenSource _stop = new();
    private readonly ClockStatus _status = node.Status.Clock;
    private readonly CloneWatch _clones = new(node);
    private readonly ConcurrentDictionary<NodeId, bool> _callers = [];
    private readonly WakeSignal _wake = new();
    private Task _running = Task.CompletedTask;
    private int _turn;

    private bool NeedsPeers => node.Cluster.Topology.Machines.Count > 1;

    /// <summary>Await this before any data model starts.</summary>
    public static async Task StartAsync(NodeContext node, PeerConditions conditions, CancellationToken cancellation)
    {
        if (node.Time is SteadyClock clock && node.Kind.MayHavePeers)
        {
            var watch = new JumpWatch(node, clock, conditions);
            node.Stops.Push(watch.DisposeAsync);
            await watch.StartAsync(cancellation);
        }
    }

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        await _running.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _stop.Dispose();
    }

    private async Task StartAsync(CancellationToken cancellation)
    {
        clock.Trust(clock.OffsetMs);
        _status.Trust = NeedsPeers ? ClockTrust.Doubted : ClockTrust.Assumed;
        conditions.Asked += NoticeCaller;
        var woken = _wake.Reset();
        await CompareAsync(Peers().Count > 1 ? StartTimeout : Interval, cancellation);
        _running = RunAsync(woken);
    }

    /// <summary>A peer's first call shows that it has started, and can now confirm the time.</summary>
    private void NoticeCaller(NodeId peer)
    {
        if (_status.Doubt is not null && _callers.TryAdd(peer, true))
        {
            _wake.Set();
        }
    }

    private async Task RunAsync(Task woken)
    {
        for (var (round, allAgree) = (1, true); ; round++)
        {
            await await Task.WhenAny(woken, Polling.NextAsync(clock, Interval, _stop.Token));
            woken = _wake.Reset();
            var offset = clock.OffsetMs;
            var jump = clock.JumpOf(offset);
            clock.Trust(offset - jump);
            var isQuiet = allAgree && jump == 0 && _status is { Trust: ClockTrust.Confirmed, Disagreement: null };
            if (isQuiet)
            {
                allAgree = round % QuietRounds != 0
                    || (await AskAsync(Next(1), Interval, _stop.Token)).TrueForAll(JumpRules.Agrees);
            }
            else if (await CompareAsync(Interval, _stop.Token) < -MaxStepBackMs)
            {
                node.Status.RequestRestart(node.Log, "it has run with a clock that the other nodes show to be fast");
            }

            allAgree |= !isQuiet;
        }
    }

    /// <summary>Returns by how much the peers have corrected a time that was not confirmed.</summary>
    private async Task<long> CompareAsync(TimeSpan within, CancellationToken cancellation)
    {
        var offset = clock.OffsetMs;
        var peers = Next(MostPeers);
        var answers = await AskAsync(peers, within, cancellation);
        if (Math.Abs(clock.OffsetMs - offset) > SteadyClock.JumpMs)
        {
            return 0; // The wall clock has jumped during the measurement.
        }

        var (before, currentMs) = (_status.Trust, -clock.JumpOf(offset));
        var confirmedMs = JumpRules.CorrectionMs(answers, before, currentMs);
        var isAlone = peers.Count == 0 && !NeedsPeers;
        var correctionMs = confirmedMs ?? (isAlone ? 0 : currentMs);
        clock.Trust(offset + correctionMs);
        _status.Trust = confirmedMs is not null ? ClockTrust.Confirmed
            : isAlone || (before == ClockTrust.Doubted && !NeedsPeers) ? ClockTrust.Assumed
            : before;
        if (correctionMs != currentMs)
        {
            node.Kind.Tell(new ControlInput.WallTime(clock.GetUtcNow().ToUnixTimeMilliseconds()));
        }

        Report(clock.JumpOf(offset), answers);
        return confirmedMs is null || before == ClockTrust.Confirmed ? 0 : correctionMs - currentMs;
    }

    private void Report(long jumpMs, List<PeerTime> answers)
    {
        var isDisputed = answers.Count > 0 && !answers.Exists(JumpRules.Agrees);
        var problem = jumpMs != 0
            ? $"the wall clock is {Math.Abs(jumpMs) / 1000} s {(jumpMs > 0 ? "fast" : "slow")}, and is ignored "
                + "until other nodes agree with it: set it"
            : isDisputed ? $"the wall clock differs from a peer's by {Math.Abs(answers[0].Wall.AheadMs) / 1000} s"
            : null;
        if (problem is null != _status.Disagreement is null)
        {
            NodeLog.ClockJumped(node.Log, problem ?? "the wall clock is followed again");
        }

        _status.Disagreement = problem;
    }

    /// <summary>Encrypted gossip refuses a wrong clock, so peers that seem to be down may well answer.</summary>
    private List<NodeRecord> Peers() => [.. node.Cluster.Topology.Machines.Where(peer => peer.Id != node.Cluster.Self)];

    private List<NodeRecord> Next(int count)
    {
        var peers = Peers();
        _turn = (_turn + count) % Math.Max(1, peers.Count);
        return [.. peers.Skip(_turn).Concat(peers.Take(_turn)).Take(count)];
    }

    /// <summary>One peer that agrees confirms a first time, so that a start does not wait for slow ones.</summary>
    private async Task<List<PeerTime>> AskAsync(List<NodeRecord> peers, TimeSpan within, CancellationToken cancellation)
    {
        var answers = new List<PeerTime>();
        var asking = peers.Select(peer => ReadAsync(peer, within));
        await foreach (var asked in Task.WhenEach(asking).WithCancellation(cancellation))
        {
            answers.AddRange(await asked is { } answer ? [answer] : []);
            if (_status.Trust != ClockTrust.Confirmed && answers.Exists(JumpRules.Agrees))
            {
                break;
            }
        }

        return answers;
    }

    private async Task<PeerTime?> ReadAsync(NodeRecord peer, TimeSpan within)
    {
        var sentMs = clock.Wall.GetUtcNow().ToUnixTimeMilliseconds();
        if (await conditions.AskAsync(peer, within, _stop.Token) is not { } answer)
        {
            return null;
        }

        _clones.Notice(answer);
        _status.HasBetterPeer = answer is { IsServing: true, HasConfirmedMs: true, HasFutureTimes: false };
        var wall = ClockReading.Of(sentMs, answer.WallMs, clock.Wall.GetUtcNow().ToUnixTimeMilliseconds());
        return new(wall, answer.HasConfirmedMs ? wall.AheadMs + answer.ConfirmedMs - answer.WallMs : null);
    }
}
