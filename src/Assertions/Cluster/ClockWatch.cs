using Trefoil.Primitives;
using Trefoil.Rpc;

namespace Trefoil.Assertions.Cluster;

/// <summary>Compares this node's clock with those of its peers, and has the node refuse writes while it is the one that is wrong.</summary>
internal sealed class ClockWatch : IAsyncDisposable
{
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(2);

    /// <summary>A clock that agrees and has not been stepped can only drift, so it is checked less often.</summary>
    private static readonly TimeSpan SteadyInterval = TimeSpan.FromSeconds(10);

    private static readonly TimeSpan SmallestStep = TimeSpan.FromMilliseconds(20);

    /// <summary>The most peers that are asked for a verdict.</summary>
    private const int MaxPeers = 9;

    private readonly CancellationTokenSource _stop = new();
    private readonly AssertionCluster _cluster;
    private readonly Func<HostPort, CancellationToken, Task<ClockReading?>> _read;
    private readonly TimeProvider _time;
    private readonly Action<string?> _judged;
    private readonly Task _running;
    private string? _problem;
    private int _turn;

    /// <summary>Starts it.</summary>
    /// <param name="cluster">Whose peers are asked; it is told the verdict.</param>
    /// <param name="read">Looks at the clock behind an <c>rpc_port</c>; null if nobody answers.</param>
    /// <param name="time">The clock that is judged, which also times the pauses.</param>
    /// <param name="judged">Told of each change: what is wrong, or null.</param>
    public ClockWatch(AssertionCluster cluster, Func<HostPort, CancellationToken, Task<ClockReading?>> read, TimeProvider time, Action<string?> judged)
    {
        (_cluster, _read, _time, _judged) = (cluster, read, time, judged);
        _turn = (int)(cluster.Map.Self.Low % ushort.MaxValue);
        _running = Task.Run(RunAsync);
    }

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        await _running;
        _stop.Dispose();
    }

    private async Task RunAsync()
    {
        try
        {
            while (true)
            {
                var (began, wall) = (_time.GetTimestamp(), _time.GetUtcNow());
                var agrees = await JudgeAsync();
                do
                {
                    await Polling.NextAsync(_time, Interval, _stop.Token);
                }
                while (agrees && _time.GetElapsedTime(began) is var passed && passed < SteadyInterval - (Interval / 2)
                    && (_time.GetUtcNow() - wall - passed).Duration() < SmallestStep);
            }
        }
        catch (OperationCanceledException)
        {
            // The node is stopping.
        }
    }

    /// <summary>Asks the next two peers. Unless both agree with a clock that was in order, it asks more.</summary>
    /// <returns>Whether the first two were enough.</returns>
    private async Task<bool> JudgeAsync()
    {
        var all = _cluster.Map.Peers.Where(peer => peer is { IsAlive: true, KeepsAssertions: true }).ToList();
        _turn = (_turn + ClockComparison.FewestPeers) % Math.Max(1, all.Count);
        var peers = all.Skip(_turn).Concat(all.Take(_turn)).Take(MaxPeers).ToList();
        var readings = await ReadAsync(peers.Take(ClockComparison.FewestPeers));
        var agrees = _cluster.ClockProblem is null
            && readings.Count(ClockComparison.Agrees) >= ClockComparison.FewestPeers;
        if (!agrees)
        {
            readings.AddRange(await ReadAsync(peers.Skip(ClockComparison.FewestPeers)));
        }

        var problem = ClockComparison.ProblemOf(readings);
        if (problem is null != _problem is null)
        {
            _judged(problem);
        }

        _cluster.ClockProblem = _problem = problem;
        return agrees;
    }

    private async Task<List<ClockReading>> ReadAsync(IEnumerable<ClusterPeer> peers) =>
        [.. (await Task.WhenAll(peers.Select(peer => _read(peer.Rpc, _stop.Token)))).OfType<ClockReading>()];
}
