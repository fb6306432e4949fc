using Trefoil.Primitives;
using Trefoil.Sharding;

namespace Trefoil.ControlPlane;

/// <summary>A key member's part in its shard: it reports its log position, and as primary renews its lease.</summary>
/// <remarks>
/// If this node is the leader, its messages go straight to <paramref name="elections"/>. <paramref name="hosted"/> is
/// none for the node's own member.
/// </remarks>
internal sealed class ShardMember(
    LocalMember local, RaftGroup group, ShardElections elections, NodeId hosted = default, int ordinal = 0)
{
    /// <summary>A grant does not name its member, so the token of a request has the ordinal from this bit.</summary>
    public const int OrdinalShift = 56;

    private const int MaxOpenRequests = 16;
    private static readonly TimeSpan ReportInterval = TimeSpan.FromMilliseconds(200);

    /// <summary>An early renewal waits so long for the last request's answer, or it would displace open requests.</summary>
    private static readonly TimeSpan RenewalGap = FailoverTimes.LeaderPromise * 0.9;

    // Unanswered lease requests by token, and when each was sent.
    private readonly SortedDictionary<ulong, TimeSpan> _requests = [];
    private ulong _leaseToken = (ulong)ordinal << OrdinalShift;
    private ulong _requestedEpoch;
    private TimeSpan _nextRequest;
    private bool _wantsRenewal;

    // What this process last reported of its log, and in which epoch. Only in such an epoch may it begin to serve.
    private LogPosition? _position;
    private ulong _reportedEpoch;
    private TimeSpan _nextReport;
    private ulong _savedEpoch;

    // This replica's last report of a missed primary, and who got it.
    private (ulong Epoch, TimeSpan At, NodeId Leader) _missed;

    public NodeId Hosted => hosted;

    private NodeId Id => hosted.IsNone ? local.Id : hosted;

    private ShardRecord? Shard => local.Cluster.IsNone ? null : local.Topology.ShardOf(Id);

    private ShardRecord? LedShard => Shard is { IsElecting: false } shard && shard.Primary == Id ? shard : null;

    private TimeSpan Lease => ClusterLease.LengthIn(local.Topology, local.Config);

    /// <summary>As a primary, asks at once in a new epoch, then periodically. One whose disk hangs lets a replica take over.</summary>
    public void RequestLease(bool isOffered)
    {
        if (isOffered || LedShard is not { } shard || (local.IsDiskStalled && shard.ReplicaSet.Count > 1)
            || IsCutOff(shard))
        {
            _requestedEpoch = 0;
            return;
        }

        var isAnswerDue = _requests.TryGetValue(_leaseToken, out var sent) && local.Now - sent < RenewalGap;
        if (shard.Epoch == _requestedEpoch && local.Now < _nextRequest && (!_wantsRenewal || isAnswerDue))
        {
            return;
        }

        (_requestedEpoch, _wantsRenewal) = (shard.Epoch, false);
        _nextRequest = local.Now + (local.Config.LeaseInterval * Math.Min(1, Lease / local.Config.Lease));
        if (_requests.Count == MaxOpenRequests)
        {
            _requests.Remove(_requests.First().Key);
        }

        _requests.Add(++_leaseToken, local.Now);
        var mayBegin = _reportedEpoch == shard.Epoch;
        var request = new ControlMessage.LeaseRequest(shard.Id, shard.Epoch, mayBegin, _leaseToken);
        if (group.IsLeader)
        {
            elections.TakeLeaseRequest(new PeerIdentity(Id, local.Cluster, default), request);
        }
        else
        {
            group.SendToLeader(request, hosted);
        }
    }

    public void TakeLease(ControlMessage.LeaseGrant grant)
    {
        group.NoteLeaderHeard();
        if (_requests.Remove(grant.Token, out var sent) && LedShard?.Epoch == grant.Epoch)
        {
            local.Emit(new ControlEffect.Lease(grant.Epoch, sent + Lease)
            {
                Promised = sent + FailoverTimes.LeaderPromise,
                Member = hosted,
            });
        }
    }

    public void RenewLease() => _wantsRenewal = true;

    public void TakeMissed(ControlInput.PrimaryMissed missed) =>
        _missed = missed.Cluster == local.Cluster ? (missed.Epoch, local.Now, NodeId.None) : default;

    /// <summary>Passes the report on, again if the leader changes: the primary may have been the leader too.</summary>
    public void ReportMissed()
    {
        if (_missed.Epoch == 0 || local.Now - _missed.At > FailoverTimes.Report || group.Leader() == _missed.Leader)
        {
            return;
        }

        _missed.Leader = group.Leader();
        var message = new ControlMessage.PrimaryMissed(_missed.Epoch);
        if (group.IsLeader)
        {
            elections.TakeMissed(Id, message);
        }
        else
        {
            group.SendToLeader(message, hosted);
        }
    }

    public void TakeFence(ControlInput.LogFenced fenced)
    {
        if (fenced.Cluster == local.Cluster && Shard is { IsElecting: true } shard && shard.Epoch == fenced.Epoch)
        {
            _position = fenced.Position;
            Report(shard, fenced.Position);
        }
    }

    /// <summary>The log will not begin this epoch. The next lease request says so.</summary>
    public void DeclineEpoch(ControlInput.EpochDeclined declined)
    {
        if (declined.Cluster == local.Cluster && declined.Epoch == _reportedEpoch)
        {
            _reportedEpoch = 0;
        }
    }

    public void RepeatReport()
    {
        if (Shard is not { IsElecting: true } shard)
        {
            _position = null;
        }
        else if (shard.Epoch == _reportedEpoch && local.Now >= _nextReport && _position is { } position)
        {
            Report(shard, position);
        }
    }

    /// <summary>
    /// Saves a new primary before it is published. So a later process cannot begin the epoch again, and never follows an
    /// older primary than this one did. A replica that reported in the election has saved the epoch already.
    /// </summary>
    public void RememberEpoch()
    {
        if (Shard is { IsElecting: false } shard && _savedEpoch != shard.Epoch
            && (shard.Epoch == _reportedEpoch) == (shard.Primary == Id))
        {
            _savedEpoch = shard.Epoch;
            local.SaveTopology(durable: true);
        }
    }

    /// <summary>Epochs are numbers of one cluster: the next may come to the same ones.</summary>
    public void ForgetCluster() =>
        (_position, _reportedEpoch, _savedEpoch, _requestedEpoch, _missed) = (null, 0, 0, 0, default);

    /// <summary>Saves the topology first, so that this node refuses older epochs even after a restart.</summary>
    private void Report(ShardRecord shard, LogPosition position)
    {
        if (_reportedEpoch != shard.Epoch)
        {
            _reportedEpoch = shard.Epoch;
            local.SaveTopology(durable: true);
        }

        _nextReport = local.Now + ReportInterval;
        var message = new ControlMessage.ShardPosition(shard.Id, shard.Epoch, position);
        if (group.IsLeader)
        {
            elections.TakePosition(Id, message);
        }
        else if (!IsCutOff(shard))
        {
            group.SendToLeader(message, hosted);
        }
    }

    /// <summary>
    /// The leader's messages do not arrive, and another member could serve. If this node's still arrive, its requests
    /// would prevent a failover, and its position could win an election, although it never receives a lease.
    /// </summary>
    private bool IsCutOff(ShardRecord shard) => group.IsLeaderSilent && shard.ReplicaSet.Count > 1;
}
