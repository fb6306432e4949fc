using Trefoil.Primitives;
using Trefoil.Replication;
using Trefoil.Sharding;
using Trefoil.Simulator.Nodes;

namespace Trefoil.Simulator;

/// <summary>Checks a shard's equivalent of Raft's invariants (correctness.md, 1 and 4): each epoch begins once, on a
/// log with all acknowledged records; records match; fenced nodes accept nothing.</summary>
internal sealed class ShardOracle(Simulation world)
{
    private readonly Dictionary<(ClusterId Cluster, NodeId Shard), (ulong Epoch, ulong Lsn, int Node)> _acknowledged = [];
    private readonly Dictionary<(ClusterId Cluster, NodeId Shard, ulong Epoch), ulong> _acknowledgedOfEpoch = [];
    private readonly Dictionary<(ClusterId Cluster, ulong Epoch), ulong> _releasedAsynchronously = [];
    private readonly Dictionary<(ClusterId Cluster, ulong Epoch), NodeId> _begun = [];
    private readonly Dictionary<(ClusterId Cluster, NodeId Shard, ulong Epoch, ulong Lsn), ulong> _records = [];
    private readonly Dictionary<ClusterId, ulong> _newest = [];
    private readonly Dictionary<int, ulong> _said = [];
    private readonly Dictionary<int, ulong> _saidAndLost = []; // its primary may still count that
    private readonly Dictionary<(ClusterId Cluster, NodeId Shard), ulong> _mayHaveLost = [];
    private readonly HashSet<(ClusterId Cluster, NodeId Shard)> _haveLost = []; // an election was allowed to
    private readonly Dictionary<int, (uint Life, ClusterId Cluster, ulong Epoch)> _fenced = [];

    public IReplicatedLog Watch(SimulatedMember node, IReplicatedLog log) => new WatchedLog(this, node, log);

    /// <summary>Forgets shards that have ended: a later one may get the same id, and starts with another log.</summary>
    public void Shown(Topology topology)
    {
        if (topology.Version <= _newest.GetValueOrDefault(topology.ClusterId))
        {
            return;
        }

        _newest[topology.ClusterId] = topology.Version;
        foreach (var key in _acknowledged.Keys)
        {
            if (key.Cluster == topology.ClusterId && topology.FindShard(key.Shard) is null)
            {
                _acknowledged.Remove(key);
            }
        }
    }

    /// <summary>Called when a primary's core releases the replies up to this LSN. One that does not serve yet may
    /// release what an earlier primary has acknowledged.</summary>
    public void Acknowledged(SimulatedMember node, ulong epoch, ulong lsn)
    {
        if (node.Replica.Shard is { } shard && lsn != ulong.MaxValue && shard.Epoch == epoch)
        {
            // An epoch may first acknowledge records of an earlier one, so use the epoch that wrote the record.
            epoch = EpochAt(node.Keys.Replica.History, lsn);
            var key = (node.Replica.Cluster, shard.Id);
            if (shard.Mode == ReplicationMode.Asynchronous)
            {
                // The primary has proposed another mode, and does not release these records again under it.
                _releasedAsynchronously[(key.Cluster, epoch)] = lsn;
                return;
            }

            var released = Math.Max(
                _acknowledgedOfEpoch.GetValueOrDefault((key.Cluster, key.Id, epoch)),
                _releasedAsynchronously.GetValueOrDefault((key.Cluster, epoch)));
            var isOldNews = !node.Replica.Core.Status().Serving && lsn <= released;
            if (isOldNews)
            {
                world.Counts.Add(SimulationCounts.Progress.ReadWithoutCopies, lsn > 0 ? 1 : 0);
                return;
            }

            RequireCopies(node, shard, epoch, lsn);
            NoteAcknowledged(key.Cluster, key.Id, node.Keys.Replica.History, lsn);
            if (!_acknowledged.TryGetValue(key, out var known) || (epoch, lsn).CompareTo((known.Epoch, known.Lsn)) > 0)
            {
                _acknowledged[key] = (epoch, lsn, node.Index);
            }
        }
    }

    /// <summary>A record is acknowledged together with all before it, also those of earlier epochs.</summary>
    private void NoteAcknowledged(ClusterId cluster, NodeId shard, EpochHistory history, ulong lsn)
    {
        foreach (var start in history.Entries.Reverse().Where(start => start.FirstLsn <= lsn))
        {
            var key = (cluster, shard, start.Epoch);
            if (_acknowledgedOfEpoch.GetValueOrDefault(key) >= lsn)
            {
                return;
            }

            _acknowledgedOfEpoch[key] = lsn;
            lsn = start.FirstLsn - 1;
        }
    }

    /// <summary>A migration target proposes to own slots whose keys are in its log up to this LSN. For their clients
    /// this counts as an acknowledgement (correctness.md, 7).</summary>
    public void Completes(SimulatedMember node, ShardRecord shard, ulong lsn) =>
        RequireCopies(node, shard, EpochAt(node.Keys.Replica.History, lsn), lsn);

    /// <summary>An acknowledged record must be on as many members of the committed replica set as the mode requires,
    /// regardless of which are alive (correctness.md, 1).</summary>
    private void RequireCopies(SimulatedMember node, ShardRecord shard, ulong epoch, ulong lsn)
    {
        if (world.Churns || lsn == 0)
        {
            return; // Sets are changed by hand there, without those in them.
        }

        var holders = shard.ReplicaSet.Count(member => Holds(member, epoch, lsn));
        var required = RequiredAcks.Of(shard.Mode, shard.ReplicaSet.Count);
        if (world.Lifecycle is not null && node.Replica.Topology is { Machines.Count: >= 3 } topology
            && topology.SlotCountOf(shard.Primary) > 0)
        {
            required = Math.Max(required, 2); // The promise of a managed cluster.
        }

        if (shard.IsShrunk)
        {
            required = Math.Max(required, node.Replica.Topology.MinCopies(shard));
        }

        world.Counts.Add(SimulationCounts.Progress.AcknowledgementsJudged);
        if (holders < required)
        {
            throw new OracleViolation($"record {lsn} of epoch {epoch} of shard {Narrator.Short(shard.Id)} is acknowledged, and {holders} of {shard.ReplicaSet.Count} members hold it where {required} must");
        }
    }

    private bool Holds(NodeId member, ulong epoch, ulong lsn)
    {
        foreach (var node in world.Members)
        {
            if (node.Id == member)
            {
                return Math.Max(_said.GetValueOrDefault(node.Index), _saidAndLost.GetValueOrDefault(node.Index)) >= lsn
                    || (node.Up && node.Keys.Replica.LastLsn >= lsn && EpochAt(node.Keys.Replica.History, lsn) == epoch);
            }
        }

        return false;
    }

    /// <summary>Records a node's promise to the control plane to accept nothing from earlier epochs.</summary>
    public void Fenced(SimulatedMember node, ClusterId cluster, ulong epoch) => _fenced[node.Index] = (node.Life, cluster, epoch);

    /// <summary>Records the LSN that a replica acknowledged to its primary, which must survive a crash.</summary>
    public void Said(SimulatedMember node, ulong lsn) => _said[node.Index] = lsn;

    /// <summary>The primary has a replica's hello. Until then, an acknowledgement from before a crash may
    /// arrive.</summary>
    public void Greeted(SimulatedMember node) => _saidAndLost.Remove(node.Index);

    /// <summary>Records a leader's report of possible data loss. Only such an election may lose records.</summary>
    public void ReportedLoss(ClusterId cluster, NodeId shard, ulong epoch)
    {
        _mayHaveLost[(cluster, shard)] = epoch;
        _haveLost.Add((cluster, shard));
    }

    /// <summary>Forgets a node's acknowledged LSN, because its data is replaced or its disk was damaged.</summary>
    public void Unsaid(SimulatedMember node) => _said.Remove(node.Index);

    /// <summary>Checks a recovered log. It may lack acknowledged records only if it is marked incomplete.</summary>
    public void Started(SimulatedMember node, ulong lastLsn, AckMark mark)
    {
        if (_said.Remove(node.Index, out var said))
        {
            world.Counts.Add(SimulationCounts.Progress.RecoveriesJudged);
            if (lastLsn < said && mark == AckMark.Incomplete && !world.Plan.AckDurable)
            {
                world.Counts.Add(SimulationCounts.Progress.StartedIncomplete);
                _saidAndLost[node.Index] = said;
            }
            else if (lastLsn < said)
            {
                throw new OracleViolation($"n{node.Index} said that it holds the log up to {said}, and starts with it up to {lastLsn}");
            }
        }
    }

    private void Begins(SimulatedMember node, IReplicatedLog log, ClusterId cluster, ulong epoch)
    {
        if (!_begun.TryAdd((cluster, epoch), node.Id))
        {
            throw new OracleViolation($"epoch {epoch} of {Narrator.Short(cluster)} is begun by n{node.Index} a second time");
        }

        world.Counts.Add(SimulationCounts.Progress.EpochsJudged);
        if (node.Replica.Shard is { IsForced: true } or { Mode: ReplicationMode.Asynchronous })
        {
            _haveLost.Add((cluster, node.Replica.Shard.Id));
        }

        // // With churn, a removed node that rejoins starts with an empty log under its former shard id.
        if (world.Churns || node.Replica.Shard is not { } shard || !_acknowledged.TryGetValue((cluster, shard.Id), out var acknowledged) || shard.IsForced)
        {
            return;
        }

        if (world.Churns && log.History.Entries is [.., var last] && last.Cluster != cluster)
        {
            return; // It was in another cluster meanwhile, and may have come back with other keys.
        }

        var isReported = _mayHaveLost.TryGetValue((cluster, shard.Id), out var since) && since <= epoch
            && _mayHaveLost.Remove((cluster, shard.Id));
        if (log.LastLsn < acknowledged.Lsn || EpochAt(log.History, acknowledged.Lsn) != acknowledged.Epoch)
        {
            if (isReported)
            {
                world.Counts.Add(SimulationCounts.Progress.LossesExcused);
                _acknowledged.Remove((cluster, shard.Id));
                world.Traffic.Lost(node.Replica.Topology, shard);
                return;
            }

            throw new OracleViolation(
                $"n{node.Index} begins epoch {epoch} of shard {Narrator.Short(shard.Id)} with a log that ends at {log.LastLsn} in epoch {log.History.LastEpoch(cluster)}; "
                + $"record {acknowledged.Lsn} of epoch {acknowledged.Epoch} was acknowledged by n{acknowledged.Node}");
        }
    }

    private void Appended(SimulatedMember node, IReplicatedLog log, ulong lsn, ReadOnlySpan<byte> record)
    {
        if (node.Replica.Shard is not { } shard)
        {
            return;
        }

        var (cluster, epoch) = (node.Replica.Cluster, EpochAt(log.History, lsn));
        if (_fenced.TryGetValue(node.Index, out var fence) && fence.Life == node.Life && fence.Cluster == cluster && shard.Epoch <= fence.Epoch && epoch < fence.Epoch
            && shard.IsElecting)
        {
            throw new OracleViolation($"n{node.Index} is fenced by epoch {fence.Epoch} and takes record {lsn} of epoch {epoch}");
        }

        var digest = Trace.HashOf(record);
        if (!_records.TryAdd((cluster, shard.Id, epoch, lsn), digest) && _records[(cluster, shard.Id, epoch, lsn)] != digest)
        {
            throw new OracleViolation($"n{node.Index} takes another record {lsn} of epoch {epoch} of shard {Narrator.Short(shard.Id)} than somebody else did");
        }

        world.Counts.Add(SimulationCounts.Progress.RecordsJudged);
        world.Atomicity?.CheckRecord(node.Node);
    }

    /// <summary>A rewind may drop an acknowledged record only if an election has already lost it.</summary>
    private void Rewinds(SimulatedMember node, IReplicatedLog log, ulong lsn)
    {
        if (_said.TryGetValue(node.Index, out var said))
        {
            _said[node.Index] = Math.Min(said, lsn);
        }

        world.Counts.Add(SimulationCounts.Progress.TailsRewound);
        var (cluster, shard) = (node.Replica.Cluster, node.Replica.Shard!.Id);
        var isAcknowledged = _acknowledgedOfEpoch.GetValueOrDefault((cluster, shard, EpochAt(log.History, lsn + 1))) > lsn;
        if (isAcknowledged && !world.Churns && !_haveLost.Contains((cluster, shard)))
        {
            throw new OracleViolation($"n{node.Index} rewinds its log to {lsn}, which drops an acknowledged record");
        }
    }

    /// <summary>Ordinary failovers and power failures raise no alarm.</summary>
    private void CheckAlarm(SimulatedMember node, DivergedTail? tail)
    {
        var mayHaveLost = world.Churns || _haveLost.Contains((node.Replica.Cluster, node.Replica.Shard!.Id));
        if (tail is { WasAcknowledged: true } && !mayHaveLost)
        {
            throw new OracleViolation($"n{node.Index} reports the records after {tail.AfterLsn} as lost, but none was");
        }
    }

    private void Installs(SimulatedMember node)
    {
        Unsaid(node);
        world.Counts.Add(SimulationCounts.Progress.KeySnapshotsInstalled);
    }

    private static ulong EpochAt(EpochHistory history, ulong lsn)
    {
        for (var i = history.Entries.Count - 1; i >= 0; i--)
        {
            if (history.Entries[i].FirstLsn <= lsn)
            {
                return history.Entries[i].Epoch;
            }
        }

        return 0;
    }

    private sealed class WatchedLog(ShardOracle oracle, SimulatedMember node, IReplicatedLog log) : PassingLog(log)
    {
        public override ulong BeginEpoch(ClusterId cluster, ulong epoch)
        {
            oracle.Begins(node, this, cluster, epoch);
            return base.BeginEpoch(cluster, epoch);
        }

        public override bool Append(ulong lsn, ReadOnlySpan<byte> record)
        {
            var known = base.Append(lsn, record);
            oracle.Appended(node, this, lsn, record);
            return known;
        }

        public override void Rewind(ulong number, ulong lsn)
        {
            oracle.Rewinds(node, this, lsn);
            oracle.CheckAlarm(node, Tail);
            base.Rewind(number, lsn);
        }

        public override void Install(ulong transfer)
        {
            oracle.Installs(node);
            oracle.CheckAlarm(node, Tail);
            base.Install(transfer);
        }
    }
}
