using Trefoil.Http;
using Trefoil.Node.Context;
using Trefoil.Node.Lifetime;
using Trefoil.Rpc;

namespace Trefoil.Node.Observability;

/// <summary>Fills a node's <see cref="Vitals"/> from the deltas of its histograms.</summary>
internal sealed class VitalSampler : IAsyncDisposable
{
    private readonly NodeContext _node;
    private readonly CancellationTokenSource _stop = new();
    private readonly Dictionary<Timings, TimingBucket[]> _seen = [];
    private readonly Task _running;
    private long _sampledAt;
    private TimeSpan _cpu = Environment.CpuUsage.TotalTime;

    public VitalSampler(NodeContext node)
    {
        (_node, _sampledAt) = (node, node.Time.GetTimestamp());
        _running = RunAsync();
    }

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        await _running.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _stop.Dispose();
    }

    private async Task RunAsync()
    {
        while (true)
        {
            await Polling.NextAsync(_node.Time, Vitals.Interval, _stop.Token);
            try
            {
                _node.Vitals.Add(Sample());
            }
            catch (Exception fault) when (fault is not OutOfMemoryException)
            {
                NodeLog.MonitoringFaulted(_node.Log, fault);
            }
        }
    }

    private VitalSample Sample()
    {
        var (probes, now, cpu) = (_node.Probes, _node.Time.GetTimestamp(), Environment.CpuUsage.TotalTime);
        var seconds = _node.Time.GetElapsedTime(_sampledAt, now).TotalSeconds;
        var cores = (cpu - _cpu).TotalSeconds / seconds;
        (_sampledAt, _cpu) = (now, cpu);
        var keys = probes.AllKeys;
        var lag = keys.Select(server => server.Replication)
            .SelectMany(view => (view.Status?.Followers ?? []).Select(follower => view.LagOf(follower.Id)))
            .Concat(_node.Cluster.Topology.Machines
                .SelectMany(peer => probes.Leaderless.Select(model => model.LagOf(peer.Id))))
            .DefaultIfEmpty().Max().TotalSeconds;
        return new(
            _node.Time.GetUtcNow().ToUnixTimeMilliseconds(),
            LoadOf(
                seconds, [.. keys.Select(server => server.Statistics.Durations)],
                [.. keys.Select(server => server.Statistics.Waits)]),
            LoadOf(seconds, [probes.Assertions.Queries, probes.Assertions.Writes]),
            LoadOf(seconds, [probes.TimeSeries.Queries, probes.TimeSeries.Writes]),
            lag, Environment.WorkingSet, cores, _node.Status.Room.Read()?.Free ?? 0);
    }

    private ModelLoad LoadOf(double seconds, Timings[] requests, params Timings[] waits) =>
        ModelLoad.Of(seconds, NewIn(requests), NewIn(waits));

    private long[] NewIn(Timings[] histograms)
    {
        var counts = new long[Timings.BoundNanos.Length + 1];
        foreach (var histogram in histograms)
        {
            var (before, now) = (_seen.GetValueOrDefault(histogram), _seen[histogram] = histogram.Read());
            for (var i = 0; i < counts.Length; i++)
            {
                counts[i] += now[i].Count - (before?[i].Count ?? 0);
            }
        }

        return counts;
    }
}
