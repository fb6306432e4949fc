using System.Collections.Concurrent;
using Trefoil.Primitives;

namespace Trefoil.TimeSeries.Gather;

/// <summary>Nodes that recently failed to reply. They are skipped while other owners exist, so that not every query
/// waits for them. Any thread.</summary>
internal sealed class UnreachableNodes(TimeProvider time)
{
    private static readonly TimeSpan Moment = TimeSpan.FromSeconds(30);
    private readonly ConcurrentDictionary<NodeId, long> _since = [];

    /// <summary>Whether the link to a node is known to be broken.</summary>
    public Func<NodeId, bool> IsCutOff { get; set; } = static _ => false;

    public bool Has(NodeId node) =>
        IsCutOff(node) || (_since.TryGetValue(node, out var since) && time.GetElapsedTime(since) < Moment);

    public void Add(NodeId node) => _since[node] = time.GetTimestamp();
}
