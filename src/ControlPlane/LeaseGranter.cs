using Trefoil.Consensus;
using Trefoil.Primitives;
using Trefoil.Sharding;

namespace Trefoil.ControlPlane;

/// <summary>The leader's side of leases: a primary serves only while the leader vouches for it.</summary>
/// <remarks>
/// The holder counts from its request. The leader counts from its answer and a tenth longer, and answers only after a
/// heartbeat round that began after the request, so a deposed leader grants nothing (dissertation, 6.4). A lease
/// therefore ends at its holder before it ends in the leader's record. A grant is also a promise, as a replica's is.
/// </remarks>
internal sealed class LeaseGranter(LocalMember local, RaftGroup group)
{
    // Until when each shard may have a primary that believes in its lease.
    private readonly SortedDictionary<NodeId, (ulong Epoch, TimeSpan Until)> _granted = [];
    private readonly SortedDictionary<ulong, List<Waiting>> _rounds = [];
    private readonly List<ReadState> _confirmed = [];
    private List<Waiting> _waiting = [];
    private ulong _roundToken;
    private TimeSpan _leaderSince;

    private TimeSpan Lease => ClusterLease.LengthIn(local.Topology, local.Config);

    private TimeSpan LeaderLease => Lease * 1.1;

    /// <summary>The shard of a request, if the sender is its primary in that epoch and no election is open.</summary>
    public ShardRecord? ShardOf(PeerIdentity from, ControlMessage.LeaseRequest request) =>
        local.Topology.FindShard(request.Shard) is { IsElecting: false } shard
        && shard.Primary == from.Node && shard.Epoch == request.Epoch ? shard : null;

    public void Enqueue(PeerIdentity from, ControlMessage.LeaseRequest request) => _waiting.Add(new(from, request));

    /// <summary>
    /// One heartbeat round serves all waiting requests. If all have more than half of a lease left and ask at the usual
    /// interval, it is the next regular round, so leases cost no messages between voters. Otherwise one starts at once.
    /// </summary>
    public void StartRound()
    {
        if (_waiting.Count > 0)
        {
            var isPatient = _waiting.TrueForAll(each => _granted.TryGetValue(each.Request.Shard, out var lease)
                && lease.Epoch == each.Request.Epoch && lease.Until - local.Now > Lease / 2
                && local.Now - (lease.Until - LeaderLease) >= FailoverTimes.Promise);
            if (group.Node!.ReadIndex(++_roundToken, isPatient) == ReadIndexResult.Accepted)
            {
                _rounds.Add(_roundToken, _waiting);
            }

            _waiting = [];
        }
    }

    public void Confirm(IEnumerable<ReadState> rounds) => _confirmed.AddRange(rounds);

    /// <summary>Records the leases of confirmed rounds and returns them for delivery.</summary>
    public IReadOnlyList<(PeerIdentity To, ControlMessage.LeaseGrant Grant)> TakeGrants()
    {
        if (_confirmed.Count == 0)
        {
            return [];
        }

        // A round waits until its index is applied: an entry before it may give the shard another primary.
        var grants = new List<(PeerIdentity, ControlMessage.LeaseGrant)>();
        foreach (var round in _confirmed.FindAll(round => round.Index <= local.Topology.Version))
        {
            _confirmed.Remove(round);
            if (_rounds.Remove(round.Token, out var waiting) && round.Index > 0 && group.IsLeader)
            {
                foreach (var (from, request) in waiting.Where(each => ShardOf(each.From, each.Request) is not null))
                {
                    _granted[request.Shard] = (request.Epoch, local.Now + LeaderLease);
                    grants.Add((from, new ControlMessage.LeaseGrant(request.Token, request.Shard, request.Epoch)));
                }
            }
        }

        return grants;
    }

    /// <summary>A winner has one lease's time to ask for its first. Epoch 0 makes that request urgent.</summary>
    public void NotePromotion(NodeId shard) => _granted[shard] = (0, local.Now + LeaderLease);

    /// <summary>True once no lease on this shard can hold, whether from this leader or an earlier one.</summary>
    public bool IsOver(NodeId shard) => local.Now >= _leaderSince + LeaderLease
        && (!_granted.TryGetValue(shard, out var lease) || local.Now >= lease.Until);

    /// <summary>When the promise in the last grant ends, whether from this leader or an earlier one.</summary>
    public TimeSpan PromisedUntil(NodeId shard) => GrantedAt(shard) + FailoverTimes.LeaderPromiseKept;

    /// <summary>True once the primary was silent for a <c>lease_ms</c> above the default, and for its replicas'
    /// longest <c>cluster-node-timeout</c>. These only postpone an election, so safety is unaffected.</summary>
    public bool HasTimedOut(ShardRecord shard)
    {
        var ms = shard.ReplicaSet.Max(node => NodeSettings.NumberOf(local.Topology, NodeSettings.NodeTimeout, node));
        return local.Now - GrantedAt(shard.Id) >= TimeSpan.FromMilliseconds(ms ?? 0)
            && (ClusterLease.MsIn(local.Topology) is not > ClusterLease.DefaultMs || IsOver(shard.Id));
    }

    /// <summary>A slot is taken from its owner without consent only after that owner's lease is over.</summary>
    public bool HoldsBack(TopologyCommand command)
    {
        var owner = command switch
        {
            TopologyCommand.MoveSlot move => move.From,
            TopologyCommand.SetSlotOwner { Slot: >= 0 and < HashSlot.Count } set
                => local.Topology.OwnerOf(set.Slot)?.Id ?? NodeId.None,
            _ => NodeId.None,
        };
        return !owner.IsNone && owner != command.Request.Proposer
            && local.Topology.ShardOf(owner) is { } shard && shard.Primary == owner && !IsOver(shard.Id);
    }

    public void OnLeadershipChanged()
    {
        _granted.Clear();
        _rounds.Clear();
        _confirmed.Clear();
        (_waiting, _leaderSince) = ([], local.Now);
    }

    private TimeSpan GrantedAt(NodeId shard) =>
        _granted.TryGetValue(shard, out var lease) ? lease.Until - LeaderLease : _leaderSince;

    private readonly record struct Waiting(PeerIdentity From, ControlMessage.LeaseRequest Request);
}
