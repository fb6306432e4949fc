using Trefoil.Admin.Checks;
using Trefoil.Admin.Snapshots;
using Trefoil.Client;
using Trefoil.Node.Context;
using Trefoil.Node.Overview;
using Trefoil.Primitives;
using Trefoil.Sharding;
using Trefoil.Sharding.Ranges;
using Trefoil.Sharding.Routing;
using Xunit;
using static Trefoil.Unit.Sharding.Cluster;

namespace Trefoil.Unit.Node.Overview;

/// <summary>A cluster made by commands, as node 1 sees it. Node n is at 127.0.0.1:700n.</summary>
internal sealed class Scene
{
    private readonly Sharding.Cluster _cluster;

    /// <summary>The first three nodes vote, and each has all keys, two ranges of claims and one of points.</summary>
    public Scene(int nodes, bool managed = true)
    {
        _cluster = Of(nodes);
        _cluster.Assign(1, SlotRange.All);
        foreach (var (node, kind) in Topology.Nodes.SelectMany(node => Enum.GetValues<RangeKind>().Select(kind => (node, kind))))
        {
            Do(id => new TopologyCommand.KeepRanges(id, kind, node.Id, true));
        }

        Voters = [.. Enumerable.Range(1, Math.Min(3, nodes)).Select(Member)];
        Array.ForEach(Voters[1..], node => Do(id => new TopologyCommand.Replicate(id, node, Member(1))));
        InSync(Voters);
        Do(id => new TopologyCommand.DefineRanges(id, [Voters, Voters]));
        Do(id => new TopologyCommand.DefineTimeSeries(id, new ShardingStrategy.BySeries(), [Voters]));
        if (managed)
        {
            Do(id => new TopologyCommand.SetSetting(id, PlacementSettings.Key, PlacementSettings.Auto));
        }
    }

    public Topology Topology => _cluster.Topology;

    public NodeId[] Voters { get; }

    public ShardRecord Shard => Topology.FindShard(Member(1))!;

    /// <summary>The nodes that do not answer, and what SWIM says of each.</summary>
    public Dictionary<NodeId, string> Absent { get; } = [];

    public void Do(Func<RequestId, TopologyCommand> build) => Assert.IsType<CommandResult.Done>(_cluster.Do(build));

    public void InSync(params NodeId[] set) =>
        Do(id => new TopologyCommand.ChangeReplicaSet(id, Shard.Id, Shard.ConfigVersion, set, Topology.WantedMode));

    public Moment At(long time) => new(time, Member(1), Topology, new Dictionary<NodeId, string>(Absent));

    public ClusterView View(params (string Field, string Value)[] more)
    {
        var info = more.ToDictionary();
        info["raft_voters"] = string.Join(',', Voters.Select(NodeRecord.RespIdOf));
        var reports = Topology.Nodes.Where(node => !Absent.ContainsKey(node.Id)).Select(self => new NodeReport(
            MemberCalls.AddressOf(self), 0, [.. Topology.Nodes.Select(node => Line(node, self))],
            new Dictionary<string, string> { ["cluster_state"] = "ok" },
            self.IsPrimary ? info.Where(pair => pair.Key is "raft_voters" or ShardStates.Key).ToDictionary() : info, []));
        return ClusterView.From([.. reports], new Dictionary<string, string>()) with { Topology = Topology };
    }

    public string Judge(ClusterView? view = null, params string[] asynchronous)
    {
        view ??= View();
        var safety = Verdict.Of(view, ModelCopies.Of(Topology, view.IsUp, Verdict.HasMajority(view)), Check.Of(view), asynchronous);
        Assert.Equal(Check.Of(view).Select(found => (found.Code, found.Text)), safety.Findings.Select(found => (found.Code, found.Text)));
        return $"{safety.Level}: {safety.Summary}";
    }

    private NodeLine Line(NodeRecord node, NodeRecord self) => new(
        node.RespId, MemberCalls.AddressOf(node),
        [node == self ? "myself" : "", node.IsPrimary ? "master" : "slave", Absent.GetValueOrDefault(node.Id) == "dead" ? "fail" : ""],
        node.IsPrimary ? "" : NodeRecord.RespIdOf(node.PrimaryId), [.. Topology.RangesOf(node.Id)], []);
}
