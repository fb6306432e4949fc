using Trefoil.ControlPlane;
using Trefoil.Simulator.Nodes;

namespace Trefoil.Simulator.Planting;

/// <summary>Bugs in how the control plane uses its log: joins, deltas, leases and elections.</summary>
internal static class ControlBugs
{
    /// <summary>A node sends a join offer without persisting it first.</summary>
    internal sealed class OfferNotSaved : Sabotage
    {
        public override void Wanted(SimulatedNode node, List<ControlEffect> effects) =>
            Replace(effects, effect => effect is ControlEffect.SaveIdentity { Identity.Offer: not null } ? null : effect);
    }

    /// <summary>An empty node does not listen to the members that call its address.</summary>
    internal sealed class CallsIgnored : Sabotage
    {
        public override ControlInput? Told(SimulatedNode node, ControlInput input) =>
            input is ControlInput.Peer { Message: ControlMessage.Pull or ControlMessage.Raft or ControlMessage.Deltas } peer
            && peer.From.Cluster != node.Identity.Cluster && node.Identity.Offer is null
                ? null
                : input;
    }

    /// <summary>A join reuses the previous join's member id.</summary>
    internal sealed class MemberIdAgain : Sabotage
    {
        public override ControlMessage? Sent(SimulatedNode node, ControlMessage message) =>
            message is ControlMessage.Accepted accepted ? accepted with { MemberId = accepted.MemberId - 1 } : message;
    }

    /// <summary>Every tenth command that comes as a delta only advances the version.</summary>
    internal sealed class DeltaLost : Sabotage
    {
        private int _deltas;

        public override ControlInput? Told(SimulatedNode node, ControlInput input) =>
            input is ControlInput.Peer { Message: ControlMessage.Deltas { Entries.Count: > 0 } deltas } peer
                ? peer with { Message = deltas with { Entries = [.. deltas.Entries.Select(each => ++_deltas % 10 == 0 ? each with { Command = [] } : each)] } }
                : input;
    }

    /// <summary>A holder counts its lease from the reply instead of the request.</summary>
    internal sealed class LeaseFromTheAnswer(Simulation world) : Sabotage
    {
        public override void Wanted(SimulatedNode node, List<ControlEffect> effects) => Replace(effects, effect =>
            effect is ControlEffect.Lease lease ? lease with { Until = node.Clock.Now + world.Plan.Control.Lease } : effect);
    }

    /// <summary>A holder uses its lease for longer than granted.</summary>
    internal sealed class LeaseTooLong : Sabotage
    {
        public override void Wanted(SimulatedNode node, List<ControlEffect> effects) => Replace(effects, effect =>
            effect is ControlEffect.Lease lease ? lease with { Until = lease.Until + TimeSpan.FromSeconds(3) } : effect);
    }

    /// <summary>A holder takes the whole lease for the leader's promise.</summary>
    internal sealed class LeaseAsPromise : Sabotage
    {
        public override void Wanted(SimulatedNode node, List<ControlEffect> effects) => Replace(effects, effect =>
            effect is ControlEffect.Lease lease ? lease with { Promised = lease.Until } : effect);
    }

    /// <summary>A leader grants a lease without confirming its leadership with a majority.</summary>
    internal sealed class LeaseUnconfirmed : Sabotage
    {
        private readonly Dictionary<int, List<ControlEffect>> _grants = [];

        public override ControlInput? Told(SimulatedNode node, ControlInput input)
        {
            if (input is ControlInput.Peer { Message: ControlMessage.LeaseRequest request } peer && node.Control.Raft is { Role: Consensus.Role.Leader }
                && node.Control.Topology.FindShard(request.Shard) is { IsElecting: false } shard && shard.Primary == peer.From.Node && shard.Epoch == request.Epoch)
            {
                _grants.TryAdd(node.Index, []);
                _grants[node.Index].Add(new ControlEffect.Send(
                    peer.From.Address, node.Control.Identity.Cluster, new ControlMessage.LeaseGrant(request.Token, shard.Id, shard.Epoch)));
            }

            return input;
        }

        public override void Wanted(SimulatedNode node, List<ControlEffect> effects)
        {
            if (_grants.Remove(node.Index, out var grants))
            {
                effects.AddRange(grants);
            }
        }
    }

    /// <summary>A member that may have lost acknowledged records counts as a witness in elections.</summary>
    internal sealed class EveryoneIsAWitness : Sabotage
    {
        public override ControlInput? Told(SimulatedNode node, ControlInput input) => input is ControlInput.LogFenced fenced
            ? fenced with { Position = fenced.Position with { IsIncomplete = false } }
            : input;
    }

    /// <summary>A primary whose disk hangs keeps its lease.</summary>
    internal sealed class HangIgnored : Sabotage
    {
        public override ControlInput? Told(SimulatedNode node, ControlInput input) =>
            input is ControlInput.DiskStalled ? null : input;
    }

    /// <summary>An election picks the shortest log instead of the longest.</summary>
    internal sealed class ShortestLogWins : Sabotage
    {
        public override ControlInput? Told(SimulatedNode node, ControlInput input) => input is ControlInput.LogFenced fenced
            ? fenced with { Position = fenced.Position with { Lsn = (1UL << 40) - fenced.Position.Lsn } }
            : input;
    }
}
