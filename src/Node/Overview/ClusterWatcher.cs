using Microsoft.Extensions.Logging;
using Trefoil.Node.Context;
using Trefoil.Node.Lifetime;
using Trefoil.Primitives;
using Trefoil.Rpc;
using Trefoil.Sharding;

namespace Trefoil.Node.Overview;

/// <summary>Feeds the node's <see cref="Timeline"/> and logs its events. Queries no other node.</summary>
internal sealed class ClusterWatcher : IAsyncDisposable
{
    /// <summary>Polling interval for changes that raise no event: the Raft leader and store damage.</summary>
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);

    private readonly Lock _gate = new();
    private readonly NodeContext _node;
    private readonly Timeline _timeline;
    private readonly ITimer _timer;
    private bool _hasNamedPrimaries;

    public ClusterWatcher(NodeContext node)
    {
        _node = node;
        _timeline = new(Now()) { Added = Log };
        _timer = node.Time.CreateTimer(_ => Tick(), null, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
        node.Cluster.TopologyChanged += Wake;
        Wake();
    }

    public (Moment Now, IReadOnlyList<ClusterEvent> Events) Look()
    {
        lock (_gate)
        {
            var now = Now();
            _timeline.Observe(now);
            LogFirstPrimaries(now.Topology);
            return (now, _timeline.Events);
        }
    }

    public ValueTask DisposeAsync()
    {
        _node.Cluster.TopologyChanged -= Wake;
        return _timer.DisposeAsync();
    }

    /// <summary>An exception on the timer's thread would end the process, and on every node at once.</summary>
    private void Tick()
    {
        _timer.Change(Polling.Until(_node.Time, Interval), Interval);
        try
        {
            Look();
        }
        catch (Exception fault) when (fault is not OutOfMemoryException)
        {
            NodeLog.MonitoringFaulted(_node.Log, fault);
        }
    }

    /// <summary>Runs on the control and SWIM threads, so the work is left to the thread pool.</summary>
    private void Wake() => _timer.Change(TimeSpan.Zero, Interval);

    private void Log(ClusterEvent news) => NodeLog.ClusterChanged(
        _node.Log, news.Severity == Timeline.Error ? LogLevel.Warning : LogLevel.Information, news.Text);

    /// <summary>The timeline has only changes, so a reader of the log needs the state that they start from.</summary>
    private void LogFirstPrimaries(Topology topology)
    {
        if (_hasNamedPrimaries)
        {
            return;
        }

        var primaries = topology.Nodes.Where(node => topology.SlotCountOf(node.Id) > 0)
            .Select(node => new HostPort(node.Endpoints.Host, node.Endpoints.RespPort)).ToList();
        if (primaries.Count > 0)
        {
            _hasNamedPrimaries = true;
            var text = $"Keys are served by {string.Join(", ", primaries)}.";
            NodeLog.ClusterChanged(_node.Log, LogLevel.Information, text);
        }
    }

    private Moment Now()
    {
        var (cluster, topology) = (_node.Cluster, _node.Cluster.Topology);
        Dictionary<NodeId, string> absent = [];
        foreach (var id in topology.Machines.Select(member => member.Id))
        {
            if (_node.Kind.AbsenceOf(id) is { } state)
            {
                absent[id] = state;
            }
        }

        return new(_node.Time.GetUtcNow().ToUnixTimeMilliseconds(), cluster.Self, topology, absent)
        {
            Address = new(_node.Config.Announced, _node.Config.RespPort),
            Leader = _node.Kind.Leader,
            HasMajority = cluster.HasMajority,
            Damage = _node.Status.Damage.Reasons,
        };
    }
}
