using Trefoil.KeyValue.Cluster;
using Trefoil.KeyValue.Commands;
using Trefoil.Primitives;
using Trefoil.Security;
using Trefoil.Wire.Resp;

namespace Trefoil.KeyValue.PubSub;

/// <summary>Links to all other nodes, so that a message reaches subscribers cluster-wide. Thread-safe.</summary>
/// <remarks>As on Redis' cluster bus, every node gets every message. Filtering would need agreement on which nodes have
/// subscribers, or a message published right after a SUBSCRIBE on another node could be missed.</remarks>
internal sealed class PublishLinks(ShardMember member, ServerStatistics statistics, AccessControl access) : IDisposable
{
    private readonly Lock _lock = new();
    private readonly Dictionary<NodeId, PublishLink> _links = [];

    public int Count => _links.Count;

    /// <summary>Queues a message for every other node that is not known to be dead. Never blocks.</summary>
    public void Broadcast(ReadOnlySpan<byte> channel, ReadOnlySpan<byte> payload)
    {
        var topology = member.View.Topology;
        if (topology.Nodes.Count < 2)
        {
            return;
        }

        using var writer = new RespWriter();
        writer.Array(3);
        writer.Bulk("TREFOIL.DELIVER"u8);
        writer.Bulk(channel);
        writer.Bulk(payload);
        var command = writer.Written.ToArray();
        lock (_lock)
        {
            foreach (var node in topology.Nodes)
            {
                if (node.Id != member.Cluster.Self && member.Cluster.HealthOf(node.Id).State != NodeLiveness.Dead
                    && !LinkTo(node.Id, new HostPort(node.Endpoints.Host, node.Endpoints.RespPort)).Post(command))
                {
                    statistics.Dropped(1);
                }
            }
        }
    }

    /// <summary>Closes the links to nodes that have left or are dead. Called periodically.</summary>
    public void Tick()
    {
        if (Count == 0)
        {
            return;
        }

        lock (_lock)
        {
            foreach (var (id, link) in _links.ToArray())
            {
                if (member.View.Topology.Find(id) is null || member.Cluster.HealthOf(id).State == NodeLiveness.Dead)
                {
                    link.Dispose();
                    _links.Remove(id);
                }
            }
        }
    }

    public void Dispose()
    {
        lock (_lock)
        {
            foreach (var link in _links.Values)
            {
                link.Dispose();
            }

            _links.Clear();
        }
    }

    private PublishLink LinkTo(NodeId id, HostPort address)
    {
        if (_links.TryGetValue(id, out var link) && link.Address == address)
        {
            return link;
        }

        link?.Dispose();
        return _links[id] = new PublishLink(member, statistics, access, address);
    }
}
