using Trefoil.Node.Configuration;
using Trefoil.Node.Context;
using Trefoil.Node.Upkeep.Messages;
using Trefoil.Primitives;

namespace Trefoil.Node.Upkeep;

/// <summary>Notices that another process has taken this node's place, as one with a copy of its directory does.</summary>
/// <remarks>The node then restarts. That fails while the other runs, and otherwise takes the place back.</remarks>
internal sealed class CloneWatch(NodeContext node)
{
    private readonly Lock _gate = new();
    private (ClusterId Cluster, ulong Version)? _recorded; // where a peer has shown this process's address

    public void Notice(Condition peer)
    {
        using var held = _gate.EnterScope();
        var topology = node.Cluster.Topology;
        var own = Announcement.Of(node.Config);
        if (peer.CallerAddress == $"{new HostPort(own.Host, own.RpcPort)}")
        {
            _recorded = (topology.ClusterId, Math.Max(peer.TopologyVersion, topology.Version));
        }
        else if (peer.CallerAddress.Length > 0 && _recorded?.Cluster == topology.ClusterId
            && peer.TopologyVersion > _recorded?.Version)
        {
            node.Status.RequestRestart(
                node.Log, $"a process with its identity has taken its place, at {peer.CallerAddress}");
        }
    }
}
