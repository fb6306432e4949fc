using System.Globalization;
using System.Text;
using Trefoil.KeyValue.Cluster;
using Trefoil.KeyValue.Commands;
using Trefoil.Sharding;
using Trefoil.Wire.Resp;

namespace Trefoil.KeyValue.Handlers.Cluster;

/// <summary>The reply formats in which CLUSTER shows the topology (client-contract.md, section 2).</summary>
internal static class ClusterReplies
{
    /// <summary>This node's record, or its own description while it is not in a topology.</summary>
    public static NodeRecord Myself(CommandContext context)
    {
        if (context.Cluster.Topology.Find(context.Cluster.Self) is { } node)
        {
            return node;
        }

        var fields = context.Cluster.Describe().Fields;
        string Field(string name) => fields.FirstOrDefault(field => field.Key == name).Value ?? "";
        int Port(string name) => int.TryParse(Field(name), NumberStyles.None, CultureInfo.InvariantCulture, out var port) ? port : 0;
        var host = Field("host") is { Length: > 0 } announced ? announced : context.Member.Settings.Bind;
        return new NodeRecord
        {
            Id = context.Cluster.Self,
            ShardId = context.Cluster.Self,
            Endpoints = new NodeEndpoints(host, RespPort: Port("resp-port"), SwimPort: Port("swim-port")),
        };
    }

    public static void Info(CommandContext context) => context.Reply.Verbatim("txt", InfoLines(context));

    public static string InfoLines(CommandContext context)
    {
        var view = context.Member.View;
        var topology = view.Topology;
        var statistics = context.Cluster.Statistics;
        var text = new StringBuilder();
        void Line(string name, object value) => text.Append(CultureInfo.InvariantCulture, $"{name}:{value}\r\n");
        int Count(NodeLiveness state, bool withSlots) => topology.Nodes.Count(
            node => Health(context, node) == state && (!withSlots || topology.SlotCountOf(node.Id) > 0));
        Line("cluster_state", view.IsUp ? "ok" : "fail");
        Line("cluster_slots_assigned", topology.AssignedSlots);
        Line("cluster_slots_ok", view.SlotsOk);
        Line("cluster_slots_pfail", view.SlotsSuspect);
        Line("cluster_slots_fail", view.SlotsFailed);
        Line("cluster_nodes_pfail", Count(NodeLiveness.Suspect, withSlots: false));
        Line("cluster_nodes_fail", Count(NodeLiveness.Dead, withSlots: false));
        Line("cluster_voting_nodes_pfail", Count(NodeLiveness.Suspect, withSlots: true));
        Line("cluster_voting_nodes_fail", Count(NodeLiveness.Dead, withSlots: true));
        Line("cluster_known_nodes", Math.Max(1, topology.Nodes.Count));
        Line("cluster_size", view.Size);
        Line("cluster_current_epoch", topology.CurrentEpoch);
        Line("cluster_my_epoch", EpochOf(topology, Myself(context)));
        Messages(text, statistics.Sent, "sent");
        Messages(text, statistics.Received, "received");
        Line("total_cluster_links_buffer_limit_exceeded", 0);
        return text.ToString();
    }

    public static void Nodes(CommandContext context)
    {
        var topology = context.Cluster.Topology;
        var text = new StringBuilder();
        foreach (var node in topology.Nodes)
        {
            NodeLine(text, context, node);
            text.Append('\n');
        }

        if (topology.Find(context.Cluster.Self) is null)
        {
            NodeLine(text, context, Myself(context));
            text.Append('\n');
        }

        context.Reply.Verbatim("txt", text.ToString());
    }

    /// <summary><c>id ip:port@cport[,hostname] flags master ping-sent pong-received epoch link slots...</c></summary>
    public static void NodeLine(StringBuilder text, CommandContext context, NodeRecord node)
    {
        var mine = node.Id == context.Cluster.Self;
        var health = mine ? new NodeHealth(NodeLiveness.Alive) : context.Cluster.HealthOf(node.Id);
        var published = context.Member.Published;
        var at = node.Endpoints with { Host = published.IpOf(node), Hostname = published.HostnameOf(node) };
        var bus = context.Cluster.Topology.MachineOf(node).Endpoints.SwimPort;
        text.Append(CultureInfo.InvariantCulture, $"{node.RespId} {at.Host}:{published.PortOf(node)}@{bus}");
        text.Append(at.Hostname.Length > 0 ? $",{at.Hostname} " : " ");
        text.Append(mine ? "myself," : "").Append(node.IsPrimary ? "master" : "slave");
        text.Append(health.State switch { NodeLiveness.Suspect => ",fail?", NodeLiveness.Dead => ",fail", _ => "" });
        text.Append(' ').Append(node.IsPrimary ? "-" : NodeRecord.RespIdOf(node.PrimaryId));
        text.Append(CultureInfo.InvariantCulture, $" {health.PingSentMs} {health.PongReceivedMs} {EpochOf(context.Cluster.Topology, node)} ");
        text.Append(mine || health.LinkConnected ? "connected" : "disconnected");
        foreach (var range in context.Cluster.Topology.RangesOf(node.Id))
        {
            text.Append(' ').Append(range.ToString());
        }

        foreach (var mark in mine ? context.Cluster.Topology.Marks : SlotMarks.None)
        {
            if (mark.Holder == node.Id)
            {
                var arrow = mark.Kind == SlotMarkKind.Migrating ? "->-" : "-<-";
                text.Append(CultureInfo.InvariantCulture, $" [{mark.Slot}{arrow}{NodeRecord.RespIdOf(mark.Peer)}]");
            }
        }
    }

    /// <summary>One entry per contiguous range. While the map has holes, shows the last complete map, because a client
    /// must never see a hole or an empty host.</summary>
    public static void Slots(CommandContext context)
    {
        var topology = context.Member.FullMap;
        var ranges = topology.Nodes.SelectMany(node => topology.RangesOf(node.Id).Select(range => (range, node)))
            .OrderBy(entry => entry.range.Start).ToList();
        context.Reply.Array(ranges.Count);
        foreach (var (range, owner) in ranges)
        {
            var nodes = topology.Nodes.Where(node => node.PrimaryId == owner.Id && IsReadable(context, topology, node)).Prepend(owner).ToList();
            context.Reply.Array(2 + nodes.Count);
            context.Reply.Integer(range.Start);
            context.Reply.Integer(range.End);
            foreach (var node in nodes)
            {
                SlotNode(context.Reply, context.Member, node);
            }
        }
    }

    public static void Shards(CommandContext context)
    {
        var topology = context.Cluster.Topology;
        var primaries = topology.Nodes.Where(node => node.IsPrimary).ToList();
        if (primaries.Count == 0)
        {
            primaries.Add(Myself(context));
        }

        context.Reply.Array(primaries.Count);
        foreach (var primary in primaries)
        {
            context.Reply.Map(3);
            context.Reply.Bulk("slots"u8);
            var ranges = topology.RangesOf(primary.Id).ToList();
            context.Reply.Array(ranges.Count * 2);
            foreach (var range in ranges)
            {
                context.Reply.Integer(range.Start);
                context.Reply.Integer(range.End);
            }

            context.Reply.Bulk("nodes"u8);
            var nodes = topology.Nodes.Where(node => node.PrimaryId == primary.Id).Prepend(primary).ToList();
            context.Reply.Array(nodes.Count);
            foreach (var node in nodes)
            {
                ShardNode(context, node);
            }

            Pair(context.Reply, "id", NodeRecord.RespIdOf(primary.ShardId));
        }
    }

    public static void Links(CommandContext context)
    {
        var links = context.Cluster.Statistics.Links;
        context.Reply.Array(links.Count);
        foreach (var link in links)
        {
            context.Reply.Map(6);
            Pair(context.Reply, "direction", link.Outgoing ? "to" : "from");
            Pair(context.Reply, "node", NodeRecord.RespIdOf(link.Node));
            context.Reply.Bulk("create-time"u8);
            context.Reply.Integer(link.CreatedMs);
            Pair(context.Reply, "events", "rw");
            context.Reply.Bulk("send-buffer-allocated"u8);
            context.Reply.Integer(link.SendBufferBytes);
            context.Reply.Bulk("send-buffer-used"u8);
            context.Reply.Integer(link.SendBufferBytes);
        }
    }

    /// <summary>The preferred endpoint, port and id, then the address or host name that is not preferred.</summary>
    private static void SlotNode(RespWriter reply, ShardMember member, NodeRecord node)
    {
        var (type, hostname) = (member.Settings.EndpointType, member.Published.HostnameOf(node));
        reply.Array(4);
        if (member.Published.EndpointOf(node) is { Length: > 0 } endpoint)
        {
            reply.Bulk(endpoint);
        }
        else
        {
            reply.Null();
        }

        reply.Integer(member.Published.PortOf(node));
        reply.Bulk(node.RespId);
        var (addsIp, addsHostname) = (type != "ip", type != "hostname" && hostname.Length > 0);
        reply.Map((addsIp ? 1 : 0) + (addsHostname ? 1 : 0) + (node.Zone.Length > 0 ? 1 : 0));
        if (addsIp)
        {
            Pair(reply, "ip", member.Published.IpOf(node));
        }

        if (addsHostname)
        {
            Pair(reply, "hostname", hostname);
        }

        Zone(reply, node);
    }

    private static void Zone(RespWriter reply, NodeRecord node)
    {
        if (node.Zone.Length > 0)
        {
            Pair(reply, "availability-zone", node.Zone);
        }
    }

    private static void ShardNode(CommandContext context, NodeRecord node)
    {
        var reply = context.Reply;
        var published = context.Member.Published;
        var hostname = published.HostnameOf(node);
        var tags = context.Cluster.TagsOf(node.Id);
        reply.Map((hostname.Length > 0 ? 8 : 7) + (context.Member.Tls is null ? 0 : 1)
            + (node.Zone.Length > 0 ? 1 : 0) + (tags.Count > 0 ? 1 : 0));
        Pair(reply, "id", node.RespId);
        reply.Bulk("port"u8);
        reply.Integer(published.PortOf(node));
        if (context.Member.Tls is not null)
        {
            reply.Bulk("tls-port"u8);
            reply.Integer(published.PortOf(node));
        }

        Pair(reply, "ip", published.IpOf(node));
        Pair(reply, "endpoint", published.EndpointOf(node));
        if (hostname.Length > 0)
        {
            Pair(reply, "hostname", hostname);
        }

        Pair(reply, "role", node.IsPrimary ? "master" : "replica");
        reply.Bulk("replication-offset"u8);
        reply.Integer(OffsetOf(context.Member, node));
        Pair(reply, "health", Health(context, node) == NodeLiveness.Dead ? "fail" : IsLoading(context.Cluster.Topology, node) ? "loading" : "online");
        Zone(reply, node);
        if (tags.Count > 0)
        {
            reply.Bulk("tags"u8);
            reply.Map(tags.Count);
            foreach (var (key, value) in tags)
            {
                Pair(reply, key, value);
            }
        }
    }

    /// <summary>The end offset of this node's WAL.</summary>
    public static long OffsetHere(ShardMember member) =>
        (long)Math.Max(member.Store.LastLsn, member.Replication.Status?.LastLsn ?? 0);

    /// <summary>A node's last reported WAL offset. Known only for nodes of this node's shard.</summary>
    private static long OffsetOf(ShardMember member, NodeRecord node) =>
        node.Id == member.Cluster.Self ? OffsetHere(member)
        : node.Id == member.View.Primary ? (long)(member.Replication.Status?.PrimaryLsn ?? 0)
        : (long)(member.Replication.Find(node.Id)?.ReceivedLsn ?? 0);

    /// <summary>A replica shows the epoch of its primary, as in Redis.</summary>
    private static ulong EpochOf(Topology topology, NodeRecord node) =>
        node.IsPrimary ? node.ConfigEpoch : topology.Find(node.PrimaryId)?.ConfigEpoch ?? node.ConfigEpoch;

    /// <summary>True for a new or returning replica that has not caught up yet. Every node knows this state.</summary>
    private static bool IsLoading(Topology topology, NodeRecord node) =>
        topology.ShardOf(node.Id) is { } shard && !shard.ReplicaSet.Contains(node.Id);

    private static bool IsReadable(CommandContext context, Topology topology, NodeRecord replica) =>
        Health(context, replica) != NodeLiveness.Dead && !IsLoading(topology, replica);

    private static NodeLiveness Health(CommandContext context, NodeRecord node) =>
        node.Id == context.Cluster.Self ? NodeLiveness.Alive : context.Cluster.HealthOf(node.Id).State;

    private static void Messages(StringBuilder text, IReadOnlyList<KeyValuePair<string, long>> counts, string direction)
    {
        foreach (var (kind, count) in counts)
        {
            text.Append(CultureInfo.InvariantCulture, $"cluster_stats_messages_{kind}_{direction}:{count}\r\n");
        }

        text.Append(CultureInfo.InvariantCulture, $"cluster_stats_messages_{direction}:{counts.Sum(count => count.Value)}\r\n");
    }

    private static void Pair(RespWriter reply, string name, string value)
    {
        reply.Bulk(name);
        reply.Bulk(value);
    }
}
