using Trefoil.KeyValue.Engine.Effects;
using Trefoil.Primitives;
using Trefoil.Replication;

namespace Trefoil.KeyValue.Engine.Log;

/// <summary>The replication side of the WAL: epochs, acknowledgements, and records from another node.</summary>
/// <remarks>The log either records local commands or appends another node's records. Only <see cref="Follow"/> and
/// <see cref="BeginEpoch"/> switch between the two. The core's driver calls its members from one thread at a
/// time, except for <see cref="AckedLsn"/> and those that say otherwise.</remarks>
internal sealed partial class KeyLog
{
    private ulong _acked = ulong.MaxValue;
    private bool _owesSync;
    private bool _owesReplies;
    private volatile bool _following;
    private EpochHistory _history = EpochHistory.Empty;
    private Backlog? _backlog;
    private LogNeeds _needs = LogNeeds.None;
    private bool _hasPeers;
    private int _readers;

    /// <summary>Called on any thread after a commit, write or sync. It may ship records but must not block.</summary>
    public Action? Appended { get; set; }

    /// <summary>Takes the place of <see cref="Released"/> after an acknowledgement. It must not block.</summary>
    public Action? SendReleased { get; set; }

    /// <summary>Records come from another node, and local commands are not recorded.</summary>
    public bool IsFollowing
    {
        get => _following;
        init => _following = value;
    }

    /// <summary>Syncs after every commit regardless of the policy, which still decides whether replies wait. For shards
    /// in which a copy counts only once it is durable.</summary>
    public bool SyncsAtOnce { get; set; }

    public EpochHistory History
    {
        get => Volatile.Read(ref _history);
        init => _history = value;
    }

    /// <summary>The state is a consistent cut of the log only from this LSN on, because slots of an installed snapshot
    /// contain records up to it.</summary>
    public ulong ConsistentLsn { get; set; }

    /// <summary>Whether the state matches a single point in the log.</summary>
    public bool IsConsistent => LastLsn >= ConsistentLsn;

    /// <summary>Bytes of records that are kept in memory for replicas (repl-backlog-size).</summary>
    public long BacklogLimit
    {
        get;
        set
        {
            field = value;
            _backlog?.LimitBytes = value;
        }
    } = 64L << 20;

    /// <summary>Whether records are kept in memory for replicas. Enabling it starts with the next record.</summary>
    public bool KeepsBacklog
    {
        get => _hasPeers;
        set
        {
            lock (_gate)
            {
                _hasPeers = value;
                KeepBacklog();
            }
        }
    }

    public long BacklogBytes => _backlog?.Bytes ?? 0;

    /// <summary>The oldest LSN that <see cref="Read"/> can return; the next LSN if there is none.</summary>
    public ulong FirstLsn => Volatile.Read(ref _backlog)?.FirstLsn ?? LastLsn + 1;

    /// <summary>The last LSN that enough members hold; <see cref="ulong.MaxValue"/> if acks are not needed.</summary>
    public ulong AckedLsn
    {
        get
        {
            lock (_gate)
            {
                return _acked;
            }
        }
    }

    public LogBatch Batch { get; } = new();

    private bool AreSyncsPaused => SyncsAtOnce && DurableLsn >= Batch.EndLsn;

    /// <summary>The backlog, if it must grow for a replica that lags. With a WAL, the files have those records.</summary>
    private Backlog? Pinning => IsWritten ? null : _backlog;

    /// <summary>Sets the acknowledged LSN from any thread. It may decrease if the shard needs more copies.</summary>
    public void Acked(ulong lsn)
    {
        SetAcked(lsn);
        EndRound();
    }

    /// <summary>As <see cref="Acked"/>, but held replies may wait until <see cref="EndRound"/>.</summary>
    public void SetAcked(ulong lsn)
    {
        lock (_gate)
        {
            if (_acked != lsn)
            {
                _acked = lsn;
                Release();
                ReviewReplies();
            }
        }
    }

    /// <summary>Has the held replies checked again, at <see cref="EndRound"/> at the latest.</summary>
    public void ReviewReplies()
    {
        lock (_gate)
        {
            TellReleased();
            Volatile.Write(ref _owesReplies, true);
        }
    }

    /// <summary>Sets <see cref="LogBatch.EndLsn"/>. A sync that this allows may wait until <see cref="EndRound"/>.</summary>
    public void LimitSyncs(ulong lsn)
    {
        lock (_gate)
        {
            var wasAtLimit = DurableLsn >= Batch.EndLsn;
            Batch.EndLsn = lsn;
            if (wasAtLimit && DurableLsn < lsn && !IsDurable)
            {
                Volatile.Write(ref _owesSync, true);
            }
        }
    }

    /// <summary>Does what a round of replication has put off until its messages were sent and its lock was free.</summary>
    /// <remarks>Any thread, which may then send replies itself.</remarks>
    public void EndRound()
    {
        if (Interlocked.Exchange(ref _owesSync, false))
        {
            Wanted();
        }

        if (Interlocked.Exchange(ref _owesReplies, false))
        {
            (SendReleased ?? Released)();
        }
    }

    /// <summary>Lets the next batch begin. Any thread.</summary>
    public void EndGathering()
    {
        Batch.IsGathering = false;
        Grown();
    }

    /// <summary>Stops recording commands. The caller holds every slot's lock, so no change is in progress.</summary>
    public void Follow()
    {
        lock (_gate)
        {
            _following = true;
            _acked = ulong.MaxValue;
            Batch.EndLsn = LogBatch.None;
            Release(LastLsn);
            TellReleased();
        }

        if (WaitingBytes > 0)
        {
            Wanted();
        }
    }

    /// <summary>Appends the epoch record and returns its LSN. Commands are then recorded, and nothing is acknowledged
    /// yet.</summary>
    /// <remarks>Slots already use the LSNs up to <see cref="ConsistentLsn"/>, so a copy that has not reached it repeats
    /// the record until it has. The last one shares its commit group with what follows: a crash keeps both, or leaves a
    /// copy that still knows it is incomplete.</remarks>
    public ulong BeginEpoch(ClusterId cluster, ulong epoch)
    {
        lock (_gate)
        {
            var record = EpochRecord.Of(cluster, epoch);
            do
            {
                Begun(cluster, epoch);
                Append(record);
            }
            while (!IsConsistent);
            _acked = 0;
            Release();
            _following = false;
            return LastLsn;
        }
    }

    /// <summary>As <see cref="BeginEpoch"/>, then a clear-all record at the next LSN in the same group.</summary>
    public ulong BeginEmptyEpoch(ClusterId cluster, ulong epoch)
    {
        lock (_gate)
        {
            AwaitRoom();
            var lsn = BeginEpoch(cluster, epoch);
            Append(EffectWriter.ClearAll);
            return lsn;
        }
    }

    /// <summary>Call before applying the record.</summary>
    /// <exception cref="InvariantViolation">The LSN is not next, or the log is not following.</exception>
    public void CheckNext(ulong lsn)
    {
        Invariant.Check(_following, "a primary's log takes no record from another node");
        Invariant.Check(lsn == _nextLsn, "a shipped record follows the last one", lsn, _nextLsn - 1);
    }

    /// <summary>Appends the next record of another node's log (<see cref="CheckNext"/>). The caller holds the locks of
    /// the slots that it changes.</summary>
    public void AppendShipped(ulong lsn, ReadOnlySpan<byte> record)
    {
        lock (_gate)
        {
            CheckNext(lsn);
            AwaitRoom();
            if (EpochRecord.TryRead(record, out var cluster, out var epoch))
            {
                Begun(cluster, epoch);
            }

            Append(record);
        }
    }

    /// <summary>Reads committed, framed records from a cursor on; see <see cref="IReplicatedLog.Read"/>.</summary>
    public LogCursor Read(LogCursor from, int maxBytes, ByteWriter target) => _backlog?.Read(from, CommittedLsn, maxBytes, target) ?? from;

    /// <summary>Registers a reader, so that records from the next one on stay in memory, as for replicas. False if
    /// commands are not recorded here. Pair with <see cref="EndReading"/>.</summary>
    public bool BeginReading()
    {
        lock (_gate)
        {
            if (_following)
            {
                return false;
            }

            _readers++;
            KeepBacklog();
            return true;
        }
    }

    public void EndReading()
    {
        lock (_gate)
        {
            _readers--;
            KeepBacklog();
        }
    }

    /// <summary>Visits committed records; see <see cref="Backlog.Visit"/>.</summary>
    public bool Visit(ref ulong nextLsn, int maxBytes, RecordVisitor visit)
    {
        var last = CommittedLsn;
        return nextLsn > last || (_backlog?.Visit(ref nextLsn, last, maxBytes, visit) ?? false);
    }

    /// <summary>Visits records up to <paramref name="lastLsn"/>, which must be committed.</summary>
    public bool Visit(ref ulong nextLsn, ulong lastLsn, int maxBytes, RecordVisitor visit) =>
        _backlog?.Visit(ref nextLsn, lastLsn, maxBytes, visit) ?? false;

    /// <summary>Starts a snapshot transfer. It covers the returned LSN, and later records are kept for it.</summary>
    public (ulong Lsn, EpochHistory History) TransferBegins(ulong transfer)
    {
        lock (_gate)
        {
            Pinning?.Pin(transfer, _nextLsn);
            return (LastLsn, _history);
        }
    }

    /// <summary>Takes in what the shard needs of this log.</summary>
    public void Keep(LogNeeds needs)
    {
        lock (_gate)
        {
            _needs = needs;
            Monitor.PulseAll(_gate);
            if (wal is not null && needs.Commit != default)
            {
                wal.Mark = needs.Commit.Bits;
                _isMarkDue = wal.Mark != _writtenMark && (needs.IsCommitUrgent || LastLsn == _lsnAtLastMark);
                _lsnAtLastMark = LastLsn;
            }
        }

        if (_isMarkDue)
        {
            Wanted();
        }
    }

    /// <inheritdoc cref="IRecoverableLog.CommitMark"/>
    public CommitMark CommitMark => new(wal?.Mark ?? 0);

    /// <summary>Blocks for a while at most; true if the shard has acknowledged the records up to this LSN.</summary>
    public bool AwaitAcknowledged(ulong lsn, TimeSpan timeout)
    {
        lock (_gate)
        {
            return _needs.Acknowledged >= lsn || (Monitor.Wait(_gate, timeout) && _needs.Acknowledged >= lsn);
        }
    }

    public void Retain(ulong lsn) => Pinning?.Retain(lsn);

    /// <inheritdoc cref="Backlog.SpareBytes"/>
    public void LetBacklogGrowTo(long bytes) => Pinning?.SpareBytes = bytes;

    /// <summary>Lets the backlog and the receipts age.</summary>
    public void Tick(long nowMs)
    {
        _backlog?.Tick(nowMs);
        lock (_gate)
        {
            Notes.Receipts.Tick(nowMs);
        }
    }

    /// <inheritdoc cref="Receipts.Find"/>
    public Outcome OutcomeOf(ReceiptId id, long replied, long delivered, ulong lsn)
    {
        lock (_gate)
        {
            return Notes.Receipts.Find(id, replied, delivered, lsn);
        }
    }

    /// <summary>Called when the snapshot has been delivered or is no longer needed.</summary>
    public void TransferEnds(ulong transfer) => _backlog?.Unpin(transfer);

    /// <summary>Durably drops all records and continues after the snapshot that replaced the state. It has every record
    /// up to <paramref name="coveredLsn"/>, and some up to <paramref name="consistentLsn"/>.</summary>
    /// <exception cref="IOException">The disk failed: the process must exit.</exception>
    public void Reset(ulong coveredLsn, ulong consistentLsn, EpochHistory history)
    {
        lock (_gate)
        {
            AwaitIdle();
            wal?.Reset(coveredLsn + 1);
            ConsistentLsn = consistentLsn;
            SavedLsn = _trimTo = coveredLsn;
            (Size, _begun) = (0, default);
            ContinueAfter(coveredLsn, history);
        }

        Released();
    }

    /// <summary>Durably drops a replica's records after <paramref name="lsn"/>; see <see cref="Storage.Files.Wal.CutAfter"/>.</summary>
    public void CutAfter(ulong lsn)
    {
        lock (_gate)
        {
            Invariant.Check(_following && lsn >= SavedLsn, "only a replica's unsaved records are cut", lsn, SavedLsn);
            AwaitIdle();
            wal!.CutAfter(lsn);
            wal.Mark = 0;
            ContinueAfter(lsn, _history.TruncateAfter(lsn));
        }

        Released();
    }

    private void ContinueAfter(ulong lsn, EpochHistory history)
    {
        Volatile.Write(ref _nextLsn, lsn + 1);
        Volatile.Write(ref _history, history);
        _backlog?.Restart(lsn + 1);
        Timeline?.Restart(lsn);
        Notes.Receipts.Forget(lsn);
        (_syncTo, _committed) = (0, lsn);
        Release();
        TellReleased();
    }

    /// <summary>Notes that the next record is an epoch record. A repeat in the same epoch changes nothing.</summary>
    private void Begun(ClusterId cluster, ulong epoch) => Volatile.Write(ref _history, After(_history, cluster, epoch, _nextLsn));

    /// <summary>The history after an epoch record at <paramref name="lsn"/>.</summary>
    public static EpochHistory After(EpochHistory history, ClusterId cluster, ulong epoch, ulong lsn) =>
        history.Entries is [.., var last] && last.Cluster == cluster && last.Epoch == epoch ? history : history.Append(new EpochStart(cluster, epoch, lsn));

    /// <summary>Keeps the backlog while replicas or readers need it. The caller holds <c>_gate</c>.</summary>
    private void KeepBacklog() => _backlog = _hasPeers || _readers > 0 ? _backlog ?? new Backlog(_nextLsn, BacklogLimit) : null;

    private void Grown() => Appended?.Invoke();
}
