using Trefoil.Assertions.Cluster;
using Trefoil.Assertions.Rpc;
using Trefoil.Node.Cluster;
using Trefoil.Node.Context;
using Trefoil.Node.Lifetime;
using Trefoil.Rpc;
using Trefoil.Sharding;

namespace Trefoil.Node.Clocks;

/// <summary>Lets a <see cref="SteadyClock"/> follow a jump of the wall clock once the other nodes confirm it.</summary>
internal sealed class JumpWatch : IAsyncDisposable
{
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);

    /// <summary>Startup queries the peers only once, and its first calls are slow.</summary>
    private static readonly TimeSpan StartTimeout = TimeSpan.FromSeconds(10);

    private readonly CancellationTokenSource _stop = new();
    private readonly NodeContext _node;
    private readonly SteadyClock _clock;
    private readonly RpcClient _calls;
    private Task _running = Task.CompletedTask;

    private JumpWatch(NodeContext node, SteadyClock clock) =>
        (_node, _clock, _calls) = (node, clock, PeerCalls.NewClient(node));

    /// <summary>Only nodes that store assertions report their time.</summary>
    private List<NodeRecord> Peers =>
        [.. _node.Cluster.Topology.Machines.Where(peer => peer.Id != _node.Cluster.Self && peer.KeepsAssertions)];

    /// <summary>Await this before reading a hybrid clock: the wall clock may have jumped since the last run.</summary>
    public static async Task StartAsync(NodeContext node, CancellationToken cancellation)
    {
        if (node is { Time: SteadyClock clock, Control: not null })
        {
            var watch = new JumpWatch(node, clock);
            node.Stops.Push(watch.DisposeAsync);
            clock.Trust(clock.OffsetMs + await watch.CorrectionMsAsync(cancellation));
            watch._running = watch.RunAsync();
        }
    }

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        await _running.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _calls.Dispose();
        _stop.Dispose();
    }

    /// <summary>Waits for slow peers only as long as their answers could lead to a correction.</summary>
    private async Task<long> CorrectionMsAsync(CancellationToken cancellation)
    {
        var (peers, answers) = (Peers, new List<ClockReading>());
        var asking = peers.Count < ClockComparison.FewestPeers ? []
            : peers.ConvertAll(peer => ReadAsync(peer, StartTimeout, _stop.Token));
        var awaited = asking.Count;
        await foreach (var asked in Task.WhenEach(asking).WithCancellation(cancellation))
        {
            if (await asked is { } answer)
            {
                answers.Add(answer);
            }

            if (!JumpRules.MayCorrect(answers, --awaited))
            {
                break;
            }
        }

        return JumpRules.CorrectionMs(answers);
    }

    private async Task RunAsync()
    {
        for (var wasHeld = false; ;)
        {
            await Polling.NextAsync(_clock, Interval, _stop.Token);
            var offset = _clock.OffsetMs;
            var jump = _clock.JumpOf(offset);
            var peers = jump == 0 ? [] : Peers.FindAll(peer => _node.Cluster.IsUp(peer.Id));
            var isHeld = !JumpRules.IsConfirmed(peers.Count, await AskAsync(peers, _stop.Token));
            if (!isHeld)
            {
                _clock.Trust(offset);
            }

            if (isHeld != wasHeld)
            {
                NodeLog.ClockJumped(_node.Log, !isHeld ? "the wall clock is followed again"
                    : $"the wall clock is {Math.Abs(jump) / 1000} s {(jump > 0 ? "fast" : "slow")}, and is ignored "
                        + "until other nodes agree with it: set it");
            }

            wasHeld = isHeld;
        }
    }

    private async Task<List<ClockReading>> AskAsync(List<NodeRecord> peers, CancellationToken cancellation) =>
        [.. (await Task.WhenAll(peers.Select(peer => ReadAsync(peer, Interval, cancellation)))).OfType<ClockReading>()];

    private Task<ClockReading?> ReadAsync(NodeRecord peer, TimeSpan within, CancellationToken cancellation) =>
        new SyncClient(_calls).ReadClockAsync(
            new(peer.Endpoints.Host, peer.Endpoints.RpcPort), _clock.Wall, within, cancellation);
}
