using Trefoil.Consensus.Membership;
using Trefoil.Primitives;
using Trefoil.Simulator.Nodes;

namespace Trefoil.Simulator;

/// <summary>Checks SWIM's view: no incarnation that the member never announced, no return to an older state, no member
/// that the topology removed, and no live node declared dead in a healthy network.</summary>
internal sealed class MembershipOracle(Simulation world)
{
    /// <summary>After this long without faults, declaring a live node dead is a violation.</summary>
    private static readonly TimeSpan Quiet = TimeSpan.FromSeconds(30);

    private readonly Dictionary<NodeId, Incarnation> _said = [];
    private readonly Dictionary<int, IReadOnlyList<Member>> _views = [];
    private readonly Dictionary<int, TimeSpan> _since = [];

    /// <summary>Forgets a node's previous view when its process starts or it moves to another cluster.</summary>
    public void Begins(SimulatedNode node)
    {
        _views.Remove(node.Index);
        _since[node.Index] = world.Now;
    }

    /// <summary>Called after a SWIM tick, before any of its output leaves the node.</summary>
    public void Ticked(SimulatedNode node)
    {
        var self = node.Swim.Self;
        if (!_said.TryGetValue(self.Id, out var said) || self.Incarnation > said)
        {
            _said[self.Id] = self.Incarnation;
        }

        var members = node.Swim.Members;
        var before = _views.GetValueOrDefault(node.Index) ?? [];
        if (ReferenceEquals(before, members))
        {
            return;
        }

        // Both lists are sorted by id, and only what has changed needs a check.
        var at = 0;
        foreach (var member in members)
        {
            while (at < before.Count && before[at].Id < member.Id)
            {
                at++;
            }

            Member? known = at < before.Count && before[at].Id == member.Id ? before[at] : null;
            if (member.Id != self.Id && member != known)
            {
                Check(node, member, known);
            }
        }

        CheckRemoved(node, members);
        _views[node.Index] = members;
        world.Counts.Add(SimulationCounts.Progress.BeliefsJudged, members.Count - 1);
    }

    public void Failed(SimulatedNode node, Member member)
    {
        if (world.IsHealing && world.Nodes.FirstOrDefault(each => each.Up && each.Identity.Node == member.Id) is { } lives
            && lives.Identity.Cluster == node.Identity.Cluster && IsSettled(node) && IsSettled(lives))
        {
            throw new OracleViolation($"n{node.Index} declares n{lives.Index} dead, which lives, in a network that has been whole for {Quiet.TotalSeconds:F0} s");
        }
    }

    private bool IsSettled(SimulatedNode node) =>
        world.Now - world.HealingSince > Quiet && world.Now - _since.GetValueOrDefault(node.Index) > Quiet;

    private void Check(SimulatedNode node, Member member, Member? before)
    {
        if (!_said.TryGetValue(member.Id, out var said) || member.Incarnation > said)
        {
            throw new OracleViolation($"n{node.Index} believes in incarnation {member.Incarnation} of {Narrator.Short(member.Id)}, which has never been more than {said}");
        }

        if (before is { } known && member.ComparePrecedence(known) < 0)
        {
            throw new OracleViolation(
                $"n{node.Index} goes back from {known.State} {known.Incarnation} to {member.State} {member.Incarnation} of {Narrator.Short(member.Id)}");
        }
    }

    private static void CheckRemoved(SimulatedNode node, IReadOnlyList<Member> members)
    {
        var topology = node.Control.Topology;
        foreach (var member in topology.Removed.Count > 0 && topology.ClusterId == node.Identity.Cluster ? members : [])
        {
            if (member.IsLive && member.Id != node.Swim.Self.Id && topology.Find(member.Id) is null
                && topology.Removed.Any(removed => removed.Id == member.Id))
            {
                throw new OracleViolation(
                    $"n{node.Index} believes in {Narrator.Short(member.Id)}, which its topology has removed");
            }
        }
    }
}
