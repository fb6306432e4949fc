using System.Collections.Concurrent;
using Trefoil.Primitives;

namespace Trefoil.TimeSeries.Gather;

/// <summary>Nodes that recently failed to reply. They are skipped while other owners exist, so that not every query
/// waits for them. Any thread.</summary>
/// <remarks><paramref name="isCutOff"/> says whether the link to a node is known to be broken.</remarks>
internal sealed class UnreachableNodes(Func<NodeId, bool> isCutOff, TimeProvider time)
{
    private static readonly TimeSpan Moment = TimeSpan.FromSeconds(30);
    private readonly ConcurrentDictionary<NodeId, long> _since = [];

    public bool IsCutOff(NodeId node) => isCutOff(node);

    public bool Has(NodeId node) =>
        isCutOff(node) || (_since.TryGetValue(node, out var since) && time.GetElapsedTime(since) < Moment);

    public void Add(NodeId node) => _since[node] = time.GetTimestamp();
}
