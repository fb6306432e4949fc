using Trefoil.Admin.Checks;
using Trefoil.Admin.Snapshots;
using Trefoil.Sharding;
using Trefoil.Sharding.Copies;
using Trefoil.Simulator.Nodes;
using Trefoil.Wire.Resp;

namespace Trefoil.Simulator.Clients;

/// <summary>Runs the rules of <c>trefoil cluster check</c> on the simulated nodes' replies, and judges its verdict.</summary>
/// <remarks>A real node reports more, such as its clock and its lag. That can only delay the verdict.</remarks>
internal sealed class SimulatedCheck(Simulation world)
{
    /// <summary>The other sections of INFO describe the real machine, and would make runs differ.</summary>
    private static readonly string[][] Questions =
    [
        ["TREFOIL.LOCAL"],
        .. NodeReport.Questions.Select(question => question.Except(["server", "memory"]).ToArray()),
    ];

    private static readonly TimeSpan Patience = TimeSpan.FromMilliseconds(500);

    /// <summary>The first finding; null if all is well.</summary>
    /// <exception cref="OracleViolation">All is well, but an acknowledged write is on fewer than two machines.</exception>
    public string? Run()
    {
        var reports = AskAll();
        if (reports.Count == 0)
        {
            return "no node answers the check";
        }

        var view = ClusterView.From(reports, new Dictionary<string, string>());
        view = view with
        {
            Topology = NodeOf(view.Best.Id).Control.Topology,
            Members = [.. view.Members.Select(member => member with { Copies = CopiesOf(NodeOf(member.Id)) })],
        };

        // The simulator draws the zones at random.
        if (Check.Of(view).FirstOrDefault(found => found.Kind != FindingKind.SameZone) is { } finding)
        {
            return finding.Text;
        }

        var single = SingleKeys() ?? world.Claims.Oracle.SingleCopy() ?? world.Points.Oracle.SingleCopy();
        return single is null ? null : throw new OracleViolation($"all is well, but fewer than two machines have {single}");
    }

    private static List<CopyProgress> CopiesOf(SimulatedNode node) =>
        [.. new[] { node.Claims.Comparisons.Progress, node.Points.Comparisons.Progress }.OfType<CopyProgress>()];

    private SimulatedNode NodeOf(string id) => world.Nodes.First(node => NodeRecord.RespIdOf(node.Identity.Node) == id);

    private string? SingleKeys() => (
        from primary in world.Nodes
        where primary.Keys.Answers && primary.Replica.Topology.SlotCountOf(primary.Identity.Node) > 0
        let acknowledged = primary.Keys.Storage.Log.ReleasedLsn
        let members = world.Nodes.Where(node => primary.Replica.Shard!.ReplicaSet.Contains(node.Identity.Node))
        where members.Count(node => node.Keys.Storage.Log.LastLsn >= acknowledged) < 2
        select $"record {acknowledged} of the keys").FirstOrDefault();

    private List<NodeReport> AskAll()
    {
        var reports = new List<NodeReport>();
        var connections = world.Nodes.Select(node => Ask(node, reports)).ToList();
        world.RunUntil(world.Now + Patience);
        connections.ForEach(connection => connection.Close());
        return reports;
    }

    private VirtualConnection Ask(SimulatedNode node, List<NodeReport> reports)
    {
        var replies = new List<RespReply>();
        var connection = VirtualConnection.Open(world, ClientTraffic.Clients, node.Members.Own);
        connection.Pipeline(Questions, reply =>
        {
            replies.AddRange(reply is null ? [] : [reply]);
            if (replies.Count == Questions.Length && NodeReport.Read(node.RespAddress, replies[1..]).Report is { } report)
            {
                reports.Add(report);
            }
        });
        return connection;
    }
}
