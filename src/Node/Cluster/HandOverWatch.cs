using System.Collections.Concurrent;
using Trefoil.KeyValue.Cluster;
using Trefoil.Rpc;
using Trefoil.Sharding;

namespace Trefoil.Node.Cluster;

/// <summary>On a node that is being removed, keeps track of the data that no other node has yet.</summary>
internal sealed class HandOverWatch(IClusterSource cluster) : IAsyncDisposable
{
    private const string Settling = "requests in progress";
    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(250);

    private readonly ConcurrentQueue<Func<string?>> _parts = [];
    private readonly CancellationTokenSource _stop = new();
    private readonly WakeSignal _changed = new();
    private Task _running = Task.CompletedTask;
    private volatile string _unsent = Settling;

    /// <summary>What the node still has to hand over: empty if nothing, null if it is not leaving.</summary>
    public string? Unsent => !cluster.Topology.IsLeaving(cluster.Self) ? null
        : cluster.Topology.RangesOwnedBy(cluster.Self) is > 0 and var ranges ? $"{ranges} ranges of claims or points"
        : _unsent;

    /// <summary>Registers something to hand over. Each call advances it and names what is left, or returns null.</summary>
    public void Add(Func<string?> part) => _parts.Enqueue(part);

    public void Start(TimeProvider time)
    {
        cluster.TopologyChanged += _changed.Set;
        _running = RunAsync(time);
    }

    public async ValueTask DisposeAsync()
    {
        cluster.TopologyChanged -= _changed.Set;
        await _stop.CancelAsync();
        await _running.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _stop.Dispose();
    }

    /// <summary>Nothing is left once two checks in a row say so: a request may have been under way at the first.</summary>
    private async Task RunAsync(TimeProvider time)
    {
        for (var wasEmpty = false; ;)
        {
            var changed = _changed.Reset();
            var (topology, self) = (cluster.Topology, cluster.Self);
            var left = topology.IsLeaving(self) && topology.RangesOwnedBy(self) == 0 ? Check() : Settling;
            _unsent = left.Length > 0 || wasEmpty ? left : Settling;
            wasEmpty = left.Length == 0;
            await (topology.IsLeaving(self) ? Task.Delay(Interval, time, _stop.Token) : changed.WaitAsync(_stop.Token));
        }
    }

    private string Check()
    {
        try
        {
            return string.Join(", ", _parts.Select(part => part()).OfType<string>());
        }
        catch (Exception error) when (error is not OperationCanceledException)
        {
            // `remove` prints this and keeps waiting, and the next check tries again.
            return $"data that cannot be read ({error.Message})";
        }
    }
}
