using Trefoil.KeyValue.Backup;
using Trefoil.Replication;
using Trefoil.Storage;

namespace Trefoil.KeyValue.Log;

/// <summary>The append-only log of what commands changed: one record per command, numbered by LSN.</summary>
/// <remarks>
/// <code>effects (outside the gate) → Record (in memory) → Commit (one write for all of a round) → ReleasedLsn → replies leave</code>
/// The gate is taken under a slot's lock, never the other way round, and is not held during a write. Syncs, rolls and
/// trims are <see cref="WalTask"/>s of the log's thread (<see cref="KeyLogThread"/>). Where replies wait for a sync anyway,
/// that thread also writes, while the records are shipped to the replicas. Without a file (<c>appendonly no</c>) records
/// are only numbered.
/// </remarks>
internal sealed partial class KeyLog(Wal? wal, ulong nextLsn)
{
    /// <summary>The log's thread writes so many waiting bytes without being asked by a commit.</summary>
    private const int EarlyWriteBytes = 4 << 20;

    private readonly object _gate = new();
    private ulong _nextLsn = wal?.NextLsn ?? nextLsn;
    private ulong _committed;
    private ulong _written;
    private ulong _released;
    private bool _rolling;
    private bool _busy;
    private bool _missedWrite; // a commit found another thread's write under way
    private ulong _syncTo;
    private ulong _trimTo;
    private (ulong Lsn, long Size) _begun;
    private TaskCompletionSource _nextRelease = NewSource();

    /// <summary>Whether records go to a file (<c>appendonly</c>).</summary>
    public bool IsWritten => wal is not null;

    /// <summary>
    /// A command whose effects are longer than this, in bytes, takes several records: a crash in the middle of writing them may then keep a
    /// part of what it did.
    /// </summary>
    public int SplitBytes { get; set; } = 256 << 20;

    /// <summary>Beyond so many unwritten bytes whoever appends waits: a disk that hangs may not fill the memory.</summary>
    public long MaxWaitingBytes { get; init; } = 256 << 20;

    /// <summary>The disk hangs: only the log's thread may touch it.</summary>
    public bool IsStalled { get => Volatile.Read(ref field); set => Volatile.Write(ref field, value); }

    /// <summary>When records are synced; may change at any time.</summary>
    public SyncPolicy Policy { get; set; } = SyncPolicy.EverySecond;

    /// <summary>LSN of the newest record.</summary>
    public ulong LastLsn => Volatile.Read(ref _nextLsn) - 1;

    /// <summary>Newest record that a round of commands has ended with. It may be shipped.</summary>
    public ulong CommittedLsn => Volatile.Read(ref _committed);

    /// <summary>Newest record handed to the kernel; without a file, <see cref="CommittedLsn"/>.</summary>
    public ulong WrittenLsn => Volatile.Read(ref _written);

    /// <summary>Replies that depend on records up to this LSN may leave: the policy says so, and so does <see cref="AckedLsn"/>.</summary>
    public ulong ReleasedLsn => Volatile.Read(ref _released);

    /// <summary>Records up to this LSN survive a power cut; 0 without a file.</summary>
    public ulong DurableLsn => wal?.DurableLsn ?? 0;

    /// <summary>Whether nothing waits for a sync.</summary>
    public bool IsDurable => wal is null || DurableLsn == LastLsn;

    /// <summary>Bytes of records that wait to be handed to the kernel.</summary>
    public long WaitingBytes => wal?.WaitingBytes ?? 0;

    /// <summary>Records since the last finished snapshot (INFO's rdb_changes_since_last_save).</summary>
    public ulong Changes => LastLsn - SavedLsn;

    /// <summary>LSN that the last finished snapshot covers.</summary>
    public ulong SavedLsn { get; set; }

    /// <summary>Bytes of records since the last finished snapshot began: what a restart would have to read.</summary>
    public long Size { get; set; }

    /// <summary>Told, on any thread, that the log's thread has something to do: a sync that replies wait for, or a full segment.</summary>
    public Action Wanted { get; set; } = () => { };

    /// <summary>Told, on the log's thread, that <see cref="ReleasedLsn"/> may have grown or that a commit is possible again.</summary>
    public Action Released { get; set; } = () => { };

    /// <summary>Told when records are written; null if nobody needs their times.</summary>
    public LogTimeline? Timeline { get; set; }

    /// <summary>Completes when <see cref="ReleasedLsn"/> may have changed.</summary>
    public Task NextRelease
    {
        get
        {
            lock (_gate)
            {
                return _nextRelease.Task;
            }
        }
    }

    private bool SyncsEveryWrite => SyncsAtOnce || Policy == SyncPolicy.Always;

    /// <summary>The log's thread writes: nothing is acknowledged before it has synced anyway, or the disk hangs.</summary>
    private bool DefersWrites => wal is not null && (IsStalled
        || (_following ? SyncsAtOnce
            : Policy == SyncPolicy.Always || (SyncsAtOnce && Volatile.Read(ref _acked) != ulong.MaxValue)));

    /// <summary>Appends a finished record and returns its LSN. The caller holds the locks of the slots that it changes.</summary>
    public ulong Record(ReadOnlySpan<byte> record)
    {
        lock (_gate)
        {
            AwaitRoom();
            Append(record);
            return LastLsn;
        }
    }

    /// <summary>Ends a round of commands. To be called before its replies leave; they may up to <see cref="ReleasedLsn"/>.</summary>
    /// <remarks>In a log that follows, this never touches the disk: <see cref="CommitAll"/> does.</remarks>
    /// <exception cref="IOException">The disk failed: the process must end.</exception>
    public void Commit()
    {
        if (CommittedLsn != LastLsn)
        {
            Commit(defers: _following || DefersWrites, mustCommit: false);
        }
    }

    /// <summary>As <see cref="Commit()"/>, and afterwards all is committed, even if it could not be written yet.</summary>
    public void CommitAll()
    {
        // Until the log has reached what slots say of themselves readers wait, and nobody else would wake them.
        var areWaiting = CommittedLsn < ConsistentLsn;
        Commit(DefersWrites, mustCommit: true);
        if (areWaiting)
        {
            WakeWaiters();
        }
    }

    /// <summary>
    /// Writes what is left to the log's thread, and returns what it has to do next: roll a full segment, sync, or delete
    /// what a snapshot covers; null: nothing.
    /// </summary>
    /// <param name="syncIsDue">Whether the policy's time has come; under <see cref="SyncPolicy.Always"/> it always has.</param>
    /// <exception cref="IOException">The disk failed: the process must end.</exception>
    public WalTask? Begin(bool syncIsDue)
    {
        if (DefersWrites || Math.Max(CommittedLsn, Volatile.Read(ref _syncTo)) > WrittenLsn || WaitingBytes > EarlyWriteBytes)
        {
            TryWrite(isCommit: false);
        }

        lock (_gate)
        {
            _rolling = wal!.IsFull && !wal.WantsSyncBeforeRoll && !wal.IsWriting;
            var isDue = syncIsDue || wal.IsFull || SyncsEveryWrite || wal.DurableLsn < _syncTo;
            var task = _rolling ? wal.BeginRoll() : (isDue ? wal.BeginSync() : null) ?? wal.BeginDrop(_trimTo + 1);
            _busy = task is not null;
            return task;
        }
    }

    /// <summary>A snapshot begins: what is logged from here on is not in it. Returns the LSN that it will cover, and the epochs up to there.</summary>
    public (ulong Lsn, EpochHistory History) SnapshotBegins()
    {
        lock (_gate)
        {
            _begun = (LastLsn, Size + (wal?.WaitingBytes ?? 0));
            return (_begun.Lsn, _history);
        }
    }

    /// <summary>The snapshot that began last is durable: records that it covers are not needed any more.</summary>
    public void SnapshotSaved()
    {
        lock (_gate)
        {
            SavedLsn = _trimTo = _begun.Lsn;
            Size -= _begun.Size;
        }

        Wanted();
    }

    /// <summary>Returns once everything recorded so far is durable. For threads that may wait; the log's own must be running.</summary>
    public void WaitUntilDurable()
    {
        if (wal is null)
        {
            return;
        }

        lock (_gate)
        {
            var lsn = _syncTo = LastLsn;
            while (wal.DurableLsn < lsn)
            {
                Wanted();
                if (wal.DurableLsn < lsn)
                {
                    Monitor.Wait(_gate);
                }
            }
        }
    }

    /// <summary>Reads the records from an LSN on back from the files. Nothing can be appended meanwhile.</summary>
    public void ReadBack(ulong from, Action<ulong, ReadOnlySpan<byte>> visit)
    {
        lock (_gate)
        {
            AwaitIdle();
            Size += wal!.WaitingBytes;
            wal.Commit(sync: false);
            while (wal.Read(from, int.MaxValue, visit) is var next && next != from)
            {
                from = next;
            }
        }
    }

    /// <summary>The task has run.</summary>
    public void End(WalTask task)
    {
        lock (_gate)
        {
            wal!.End(task);
            _rolling = _busy = false;
            Release();
            Monitor.PulseAll(_gate);
            TellReleased();
        }

        Released();
        Grown();
    }

    /// <summary>Asks for a sync of everything that is committed; true if there is nothing to wait for, or no file.</summary>
    public bool MakeDurable()
    {
        if (wal is null || DurableLsn >= CommittedLsn)
        {
            return true;
        }

        lock (_gate)
        {
            _syncTo = Math.Max(_syncTo, CommittedLsn);
        }

        Wanted();
        return false;
    }

    /// <summary>Completes once records up to <paramref name="lsn"/> are durable, which are committed already; asks for a sync of its own.</summary>
    public async Task WaitDurableAsync(ulong lsn)
    {
        while (DurableLsn < lsn)
        {
            Task next;
            lock (_gate)
            {
                _syncTo = Math.Max(_syncTo, lsn);
                next = _nextRelease.Task;
            }

            if (DurableLsn < lsn)
            {
                Wanted();
                await next;
            }
        }
    }

    /// <summary>At a clean stop: everything written, synced, and marked as whole. Nobody may write any more.</summary>
    public void Close()
    {
        lock (_gate)
        {
            AwaitIdle();
            wal?.Seal(0);
            wal?.Dispose();
        }
    }

    private void Append(ReadOnlySpan<byte> record)
    {
        wal?.Append(record);
        _backlog?.Append(_nextLsn, record);
        Volatile.Write(ref _nextLsn, _nextLsn + 1);
    }

    private void Commit(bool defers, bool mustCommit)
    {
        var hasGrown = !defers && TryWrite(isCommit: true);
        var commitsAll = defers || mustCommit || wal is null;

        // Records that were recovered or written earlier are released here too: no write is left to do it.
        if ((commitsAll || !hasGrown) && CommittedLsn != LastLsn)
        {
            lock (_gate)
            {
                hasGrown |= Release(commitsAll ? LastLsn : 0);
            }
        }

        if (wal is not null && (wal.IsFull || SyncsEveryWrite || IsStalled))
        {
            Wanted();
        }

        if (hasGrown)
        {
            Grown();
        }
    }

    /// <summary>Hands the waiting records to the kernel; false if there are none, or a roll or write is under way.</summary>
    /// <param name="isCommit">The caller goes on to send replies and to announce the records.</param>
    private bool TryWrite(bool isCommit)
    {
        WalWrite write;
        lock (_gate)
        {
            if (wal is not { WaitingBytes: > 0 } || _rolling || (_missedWrite = wal.IsWriting))
            {
                return false;
            }

            Size += wal.WaitingBytes;
            write = wal.BeginWrite(preallocates: SyncsEveryWrite);
        }

        try
        {
            write.Run();
        }
        catch (IOException error)
        {
            lock (_gate)
            {
                throw wal.Fail(error);
            }
        }

        bool isMissed, isNews;
        lock (_gate)
        {
            wal.EndWrite(write);
            isNews = (Release() || !SyncsEveryWrite) && !isCommit;
            Monitor.PulseAll(_gate);
            (isMissed, _missedWrite) = (_missedWrite, false);
        }

        if (isMissed || isNews)
        {
            WakeWaiters();
        }

        if (isNews)
        {
            Grown();
        }

        // What another thread committed meanwhile, or wants synced, is left to the log's thread.
        if (isMissed && (CommittedLsn > WrittenLsn || wal.DurableLsn < _syncTo))
        {
            Wanted();
        }

        return true;
    }

    private void AwaitRoom()
    {
        for (; wal?.WaitingBytes > EarlyWriteBytes; Monitor.Wait(_gate))
        {
            Wanted();
            if (wal.WaitingBytes <= MaxWaitingBytes)
            {
                return;
            }
        }
    }

    private void AwaitIdle()
    {
        while (_busy || wal is { IsWriting: true })
        {
            Monitor.Wait(_gate);
        }
    }

    private static TaskCompletionSource NewSource() => new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>Under the gate: publishes how far the log is written, committed and released.</summary>
    /// <returns>Whether more is committed or released than before.</returns>
    private bool Release(ulong commits = 0)
    {
        var committed = Math.Max(Math.Max(_committed, commits), wal?.WrittenLsn ?? 0);
        var written = wal?.WrittenLsn ?? committed;
        if (committed != _committed)
        {
            Timeline?.Written(committed);
        }

        // An acknowledgement already says whose kernel or disk has a record, and that need not be this node's.
        var own = wal is not null && Policy == SyncPolicy.Always ? wal.DurableLsn
            : _following || _acked != ulong.MaxValue ? committed
            : written;

        var isMore = committed > _committed || Math.Min(_acked, own) > _released;

        // In this order: a thread that finds nothing to commit must also find its replies released, or nobody would wake it.
        Volatile.Write(ref _released, Math.Min(_acked, own));
        Volatile.Write(ref _written, written);
        Volatile.Write(ref _committed, committed);
        return isMore;
    }

    private void WakeWaiters()
    {
        lock (_gate)
        {
            TellReleased();
        }

        Released();
    }

    private void TellReleased()
    {
        _nextRelease.SetResult();
        _nextRelease = NewSource();
    }
}
