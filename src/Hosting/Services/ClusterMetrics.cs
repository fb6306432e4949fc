using System.Diagnostics;
using System.Diagnostics.Metrics;

namespace Trefoil.Hosting.Services;

/// <summary>The instruments of the meter <c>Trefoil.Hosting</c>.</summary>
internal sealed class ClusterMetrics : IDisposable
{
    private readonly Meter _meter;
    private readonly Histogram<double> _proposals;

    public ClusterMetrics(IMeterFactory? meters = null)
    {
        _meter = meters?.Create(ClusterLog.Category) ?? new(ClusterLog.Category);
        _proposals = _meter.CreateHistogram<double>(
            "trefoil.raft.proposal.duration", "s", "Time from a proposal to its end.", tags: null,
            new() { HistogramBucketBoundaries = [0.0005, 0.001, 0.0025, 0.005, 0.01, 0.025, 0.1, 0.25, 1, 2.5, 10] });
    }

    public void Observe(MemberList members, RaftService? raft)
    {
        Gauge("trefoil.cluster.members", "Live members, this one included.", () => members.Members.Count);
        if (raft is not null)
        {
            Gauge("trefoil.raft.leader", "1 on the leader.", () => raft.Status.IsLeader ? 1 : 0);
            Gauge("trefoil.raft.term", "Grows with each election.", () => (long)raft.Status.Term);
            Gauge("trefoil.raft.applied", "Index of the last applied log entry.", () => (long)raft.Status.Applied);
            Gauge("trefoil.raft.voters", "Members that vote.", () => raft.Status.Voters);
        }

        void Gauge(string name, string about, Func<long> read) => _meter.CreateObservableGauge(name, read, null, about);
    }

    public void Time(Task proposal)
    {
        if (_proposals.Enabled)
        {
            var began = Stopwatch.GetTimestamp();
            _ = proposal.ContinueWith(
                ended => _proposals.Record(
                    Stopwatch.GetElapsedTime(began).TotalSeconds,
                    ended.Exception?.InnerException is { } error ? [new("error.type", error.GetType().FullName)] : []),
                TaskScheduler.Default);
        }
    }

    /// <summary>A factory's meter ignores this.</summary>
    public void Dispose() => _meter.Dispose();
}
