using Trefoil.ControlPlane;
using Trefoil.Primitives;
using Trefoil.Sharding;
using Trefoil.Simulator.Nodes;

namespace Trefoil.Simulator;

/// <summary>Checks that two nodes never believe they serve the same shard at once (correctness.md, 3).</summary>
/// <remarks>A node believes that while it has a lease and, if it relies on promises, while those hold.</remarks>
internal sealed class LeaseOracle(Simulation world)
{
    private readonly Dictionary<(ClusterId Cluster, NodeId Shard), List<Belief>> _beliefs = [];
    private readonly Dictionary<(int Node, uint Life, ulong Token), TimeSpan> _asked = [];
    private readonly Dictionary<(int Node, int Ordinal), TimeSpan> _granted = [];

    /// <summary>Records a lease request. The lease starts now by the holder's clock, not at the reply.</summary>
    public void Asked(SimulatedNode node, ulong token) => _asked[(node.Index, node.Life, token)] = node.Clock.Now;

    public void Answered(SimulatedNode node, ulong token)
    {
        if (_asked.Remove((node.Index, node.Life, token), out var asked))
        {
            var holder = (node.Index, (int)(token >> ShardMember.OrdinalShift));
            _granted[holder] = asked > _granted.GetValueOrDefault(holder) ? asked : _granted.GetValueOrDefault(holder);
        }
    }

    /// <summary>Checks the lease expiry that the holder assumes, by its own clock.</summary>
    /// <exception cref="OracleViolation">It counts the lease from later than its request.</exception>
    public void CheckBegin(SimulatedMember member, TimeSpan until)
    {
        var node = member.Node;
        if (!_granted.Remove((node.Index, member.Ordinal), out var asked)
            || node.Control.Raft is { Role: Consensus.Role.Leader })
        {
            return; // Whoever leads asks itself, without a message.
        }

        world.Counts.Add(SimulationCounts.Progress.LeasesJudged);
        if (until > asked + world.Plan.Control.Lease)
        {
            throw new OracleViolation(
                $"n{node.Index} believes in a lease until {until.TotalSeconds:F4} s by its clock, but asked for it at {asked.TotalSeconds:F4} s: {world.Plan.Control.Lease.TotalSeconds:F1} s after that it ends");
        }
    }

    /// <summary>Records that the node may serve its shard until <paramref name="until"/>.</summary>
    public void Given(SimulatedMember member, ulong epoch, TimeSpan until, TimeSpan now)
    {
        if (until <= now)
        {
            return; // It came too late to be believed.
        }

        // // The epoch differs if, since its request, the node applied a newer topology in which it is a replica.
        if (member.Node.Control.Topology is not { } topology || topology.ShardOf(member.Id) is not { } shard
            || shard.Epoch != epoch)
        {
            return;
        }

        var key = (topology.ClusterId, shard.Id);
        if (!_beliefs.TryGetValue(key, out var beliefs))
        {
            _beliefs[key] = beliefs = [];
        }

        beliefs.RemoveAll(belief => belief.Until <= now || (belief.Member == member && belief.Life == member.Life));
        beliefs.Add(new Belief(member, member.Life, epoch, until));
    }

    /// <summary>Called when the node has got a lease or a promise.</summary>
    /// <exception cref="OracleViolation">Another node may serve its shard too.</exception>
    public void CheckPromised(SimulatedMember member)
    {
        foreach (var ((_, shard), beliefs) in _beliefs)
        {
            if (beliefs.Count < 2 || beliefs.Find(belief => belief.Member == member) is not { } own || !Holds(own))
            {
                continue;
            }

            if (beliefs.Find(belief => belief != own && Holds(belief)) is { } other)
            {
                throw new OracleViolation(
                    $"n{member.Index} may answer for shard {Narrator.Short(shard)} in epoch {own.Epoch} until "
                    + $"{own.Until.TotalSeconds:F4} s, and so may n{other.Member.Index} in epoch {other.Epoch} until "
                    + $"{other.Until.TotalSeconds:F4} s");
            }

            var isEarly = beliefs.Exists(belief => belief.Epoch < own.Epoch && belief.Until > world.Now);
            world.Counts.Add(SimulationCounts.Progress.ServedBesideALease, isEarly ? 1 : 0);
        }

        bool Holds(Belief belief) =>
            belief.Until > world.Now && (!world.Options.Shards || belief.Member.Keys.IsFresh);
    }

    /// <summary>Drops the node's lease if its topology has another epoch or the node is no longer primary.</summary>
    public void Shown(SimulatedNode node, Topology topology)
    {
        foreach (var beliefs in _beliefs.Values)
        {
            beliefs.RemoveAll(belief => belief.Member.Node == node
                && (topology.ShardOf(belief.Member.Id) is not { IsElecting: false } shard
                    || shard.Epoch != belief.Epoch || shard.Primary != belief.Member.Id));
        }
    }

    /// <summary>Drops the leases of a process that has ended.</summary>
    public void Ended(SimulatedNode node)
    {
        foreach (var member in node.Members.All)
        {
            _granted.Remove((node.Index, member.Ordinal));
        }

        foreach (var beliefs in _beliefs.Values)
        {
            beliefs.RemoveAll(belief => belief.Member.Node == node);
        }
    }

    private sealed record Belief(SimulatedMember Member, uint Life, ulong Epoch, TimeSpan Until);
}
