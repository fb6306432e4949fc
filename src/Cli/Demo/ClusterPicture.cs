using Trefoil.Cli.Local;
using Trefoil.Sharding.Planning;

namespace Trefoil.Cli.Demo;

/// <summary>A snapshot of the cluster, according to its most up-to-date node.</summary>
/// <remarks><c>Answering</c> and <c>Ids</c> have one entry per process, in order; an id is known once the process has
/// replied. <c>Members</c> is the whole topology, by id. <c>Leader</c> (empty if none), <c>Term</c> and <c>Voters</c>
/// (sorted ids) describe Raft. <c>StateOk</c> means that cluster_state is ok.</remarks>
internal sealed record ClusterPicture(
    IReadOnlyList<bool> Answering, IReadOnlyList<string> Ids, IReadOnlyDictionary<string, MemberPicture> Members,
    string Leader, string Term, IReadOnlyList<string> Voters, bool StateOk)
{
    /// <summary>Builds a snapshot. If no node replies, the state in <paramref name="before"/> is kept.</summary>
    public static ClusterPicture From(
        IReadOnlyList<NodeDirectory> nodes, IReadOnlyList<NodeView?> views, ClusterPicture? before)
    {
        var ids = views.Select((v, i) => v?.Id ?? before?.Ids[i] ?? "").ToList();
        var answering = views.Select(v => v is not null).ToList();
        var best = views.Where(v => v is not null).MaxBy(v => ulong.TryParse(v!.TopologyVersion, out var version) ? version : 0);
        if (best is null)
        {
            return before is null
                ? new ClusterPicture(answering, ids, new Dictionary<string, MemberPicture>(), "", "", [], false)
                : before with { Answering = answering, StateOk = false };
        }

        // The key members of a node count as that node.
        var lines = best.Nodes.ToLookup(
            line => DemoCluster.NodeAt(nodes, line.Address) is { } node ? LocalCluster.RespOf(node) : line.Address);
        var members = best.Nodes.Where(line => lines.Contains(line.Address)).ToDictionary(
            line => line.Id, line => new MemberPicture(
                $"{line.Address}", line.IsDead ? "dead" : line.IsSuspect ? "suspected" : "alive",
                lines[line.Address].Sum(member => SlotRanges.Count(member.Ranges))));
        return new ClusterPicture(
            answering, ids, members, best.Raft.GetValueOrDefault("raft_leader", ""), best.Raft.GetValueOrDefault("raft_term", ""),
            [.. best.Voters.Order(StringComparer.Ordinal)], best.StateOk);
    }

    /// <summary>"node 2" for one of the demo's processes, or the address for any other node.</summary>
    public string NameOf(string id)
    {
        var index = Ids.ToList().IndexOf(id);
        return index >= 0 ? $"node {index + 1}" : Members.TryGetValue(id, out var member) ? member.Address : id;
    }
}

/// <summary>One member as CLUSTER NODES shows it; health is alive, suspected or dead.</summary>
internal sealed record MemberPicture(string Address, string Health, int Slots);
