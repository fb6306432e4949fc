using Trefoil.KeyValue.Engine.Backup;
using Trefoil.KeyValue.Engine.Effects;
using Trefoil.Replication;
using Trefoil.Storage.Files;

namespace Trefoil.KeyValue.Engine.Log;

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
    /// <summary>Above this many buffered bytes, the WAL thread writes without waiting for a commit.</summary>
    private const int EarlyWriteBytes = 4 << 20;

    /// <summary>A larger record is not copied to add a note. The note precedes it, and has no replies.</summary>
    private const int MaxNotedBytes = 16 << 20;

    private readonly object _gate = new();
    private ulong _nextLsn = wal?.NextLsn ?? nextLsn;
    private ulong _committed;
    private ulong _written;
    private ulong _released;
    private ulong _announced; // the released LSN when waiters were last woken
    private bool _rolling;
    private bool _busy;
    private bool _missedWrite; // a commit found another thread's write under way
    private ulong _writtenMark = wal?.Mark ?? 0;
    private ulong _lsnAtLastMark;
    private volatile bool _isMarkDue; // no records are coming, so an empty group must carry the commit mark
    private ulong _syncTo;
    private ulong _trimTo;
    private volatile bool _hasGrownOnDisk = true;
    private (ulong Lsn, long Size) _begun;
    private TaskCompletionSource _nextRelease = NewSource();

    /// <summary>Its receipts may be used only through this class, which guards them.</summary>
    public LogNotes Notes { get; } = new((wal?.NextLsn ?? nextLsn) - 1);

    /// <summary>Whether records go to a file (<c>appendonly</c>).</summary>
    public bool IsWritten => wal is not null;

    /// <summary>Effects longer than this many bytes are split into several records, so a crash while writing them may
    /// keep only part of the command.</summary>
    public int SplitBytes { get; set; } = 256 << 20;

    /// <summary>Appends block above this many unwritten bytes, so a stalled disk cannot exhaust memory.</summary>
    public long MaxWaitingBytes { get; init; } = 256 << 20;

    /// <summary>Keeps covered segments for other members; null keeps none.</summary>
    public WalRetention? Retention { get; init; }

    /// <summary>The disk is stalled, so only the WAL thread may access it.</summary>
    public bool IsStalled { get => Volatile.Read(ref field); set => Volatile.Write(ref field, value); }

    /// <summary>When records are synced; may change at any time.</summary>
    public SyncPolicy Policy { get; set; } = SyncPolicy.EverySecond;

    public ulong LastLsn => Volatile.Read(ref _nextLsn) - 1;

    /// <summary>LSN at the end of the last committed round of commands. Records up to it may be shipped.</summary>
    public ulong CommittedLsn => Volatile.Read(ref _committed);

    /// <summary>Oldest record in the files; 0 without any.</summary>
    public ulong FirstWrittenLsn => wal?.FirstLsn ?? 0;

    /// <summary>The same with the files that are held for an archive.</summary>
    public ulong FirstReadableLsn => Math.Min(FirstWrittenLsn, wal?.Hold?.FirstLsn ?? ulong.MaxValue);

    /// <summary>Newest record handed to the kernel; without a file, <see cref="CommittedLsn"/>.</summary>
    public ulong WrittenLsn => Volatile.Read(ref _written);

    /// <summary>Replies that depend on records up to this LSN may be sent: both the sync policy and
    /// <see cref="AckedLsn"/> allow it.</summary>
    public ulong ReleasedLsn => Volatile.Read(ref _released);

    /// <summary>Records up to this LSN survive a power cut; 0 without a file.</summary>
    public ulong DurableLsn => wal?.DurableLsn ?? 0;

    public bool IsDurable => wal is null || DurableLsn == LastLsn;

    /// <summary>Bytes of records that wait to be handed to the kernel.</summary>
    public long WaitingBytes => wal?.WaitingBytes ?? 0;

    /// <summary>Records since the last finished snapshot (INFO's rdb_changes_since_last_save).</summary>
    public ulong Changes => LastLsn - SavedLsn;

    /// <summary>LSN that the last finished snapshot covers.</summary>
    public ulong SavedLsn { get; set; }

    /// <summary>Bytes logged since the last finished snapshot began, which a restart would replay.</summary>
    public long Size { get; set; }

    /// <summary>Called on any thread to wake the WAL thread, e.g. for an awaited sync or a full segment.</summary>
    public Action Wanted { get; set; } = () => { };

    /// <summary>Called on any thread when <see cref="ReleasedLsn"/> may have advanced or a commit is possible
    /// again.</summary>
    public Action Released { get; set; } = () => { };

    /// <summary>Notified when records are written; null if their times are not needed.</summary>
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

    private bool IsMarkDue => _isMarkDue || wal is { LacksMark: true };

    private bool SyncsEveryWrite => SyncsAtOnce || Policy == SyncPolicy.Always;

    /// <summary>Writes are left to the WAL thread: replies wait for its sync anyway, or the disk is stalled.</summary>
    private bool DefersWrites => wal is not null && (IsStalled
        || (_following ? SyncsAtOnce
            : Policy == SyncPolicy.Always || (SyncsAtOnce && Volatile.Read(ref _acked) != ulong.MaxValue)));

    /// <summary>Appends a finished record and returns its LSN. The caller holds the affected slots' locks.</summary>
    /// <remarks><paramref name="isLast"/> is false if further records of the same change follow.</remarks>
    public ulong Record(ReadOnlySpan<byte> record, bool isLast = true)
    {
        if (RecordNote.Author is not { } author)
        {
            return AppendOwn(record);
        }

        var isCopied = record.Length <= MaxNotedBytes;
        var noted = RecordNote.Begin(isCopied ? record : RecordNote.NoChange);
        lock (_gate)
        {
            AwaitRoom();
            author.WriteNote(noted, _nextLsn, isLast && isCopied);
            Append(noted.Written);
            return isCopied ? LastLsn : AppendOwn(record);
        }
    }

    /// <summary>Appends a note that changes no key, and returns its LSN. The caller holds a slot's lock, or all.</summary>
    public ulong Note(NoteKind kind, ReadOnlySpan<byte> text)
    {
        var noted = RecordNote.Begin(RecordNote.NoChange);
        noted.Byte((byte)kind);
        noted.Raw(text);
        return AppendOwn(noted.Written);
    }

    /// <summary>Ends a round of commands. Call it before sending the replies, which may then be sent up to
    /// <see cref="ReleasedLsn"/>.</summary>
    /// <remarks>While following a primary, this does no disk I/O; <see cref="CommitAll"/> does.</remarks>
    /// <exception cref="IOException">The disk failed; the process must exit.</exception>
    public void Commit()
    {
        if (CommittedLsn != LastLsn)
        {
            Commit(defers: _following || DefersWrites, mustCommit: false);
        }
    }

    /// <summary>Like <see cref="Commit()"/>, but also commits records that could not be written yet.</summary>
    public void CommitAll()
    {
        // Readers wait until the log reaches the slots' own LSNs, and nothing else would wake them.
        var areWaiting = CommittedLsn < ConsistentLsn;
        Commit(DefersWrites, mustCommit: true);
        if (areWaiting)
        {
            WakeWaiters();
        }
    }

    /// <summary>Does the writes left to the WAL thread and returns its next task: roll a full segment, sync, or delete
    /// segments that a snapshot covers. Null if there is none.</summary>
    /// <param name="syncIsDue">The sync interval has elapsed. Under <see cref="SyncPolicy.Always"/> a sync is always
    /// due.</param>
    /// <exception cref="IOException">The disk failed; the process must exit.</exception>
    public WalTask? Begin(bool syncIsDue)
    {
        var isPaused = AreSyncsPaused && !syncIsDue;
        var hasCommits = !isPaused && (DefersWrites || CommittedLsn > WrittenLsn);
        if (hasCommits || IsMarkDue || Volatile.Read(ref _syncTo) > WrittenLsn || WaitingBytes > EarlyWriteBytes)
        {
            TryWrite(isCommit: false);
        }

        if (_hasGrownOnDisk)
        {
            _hasGrownOnDisk = false;
            Retention?.Measure();
        }

        lock (_gate)
        {
            _rolling = wal!.IsFull && !wal.WantsSyncBeforeRoll && !wal.IsWriting;
            var isDue = syncIsDue || wal.IsFull || SyncsEveryWrite || wal.DurableLsn < _syncTo || wal.LacksDurableMark;
            var task = _rolling ? wal.BeginRoll() : (isDue ? wal.BeginSync() : null) ?? BeginDrop();
            _hasGrownOnDisk |= _rolling;
            _busy = task is not null;
            return task;
        }
    }

    /// <summary>Marks the start of a snapshot. Returns the last LSN it covers and the epochs up to that LSN.</summary>
    public (ulong Lsn, EpochHistory History) SnapshotBegins()
    {
        lock (_gate)
        {
            _begun = (LastLsn, Size + (wal?.WaitingBytes ?? 0));
            return (_begun.Lsn, _history);
        }
    }

    /// <summary>Marks the latest snapshot as durable, so the records it covers can be dropped.</summary>
    public void SnapshotSaved()
    {
        lock (_gate)
        {
            SavedLsn = _trimTo = _begun.Lsn;
            Size -= _begun.Size;
            _hasGrownOnDisk = true;
        }

        Wanted();
    }

    /// <summary>Blocks until all records so far are durable. The WAL thread must be running.</summary>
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

    /// <summary>Hands all records so far to the kernel, so that they can be read from the files.</summary>
    public void WriteAll()
    {
        lock (_gate)
        {
            AwaitIdle();
            Size += wal!.WaitingBytes;
            wal.Commit(sync: false, wal.Mark);
        }
    }

    /// <summary>Completes a task from <c>Begin</c> after it has run.</summary>
    public void End(WalTask task)
    {
        bool concernsClients;
        lock (_gate)
        {
            wal!.End(task);
            Release();
            concernsClients = _rolling || _released != _announced;
            _rolling = _busy = false;
            Monitor.PulseAll(_gate);
            TellReleased();
        }

        if (concernsClients)
        {
            Released();
        }

        Grown();
    }

    /// <summary>Requests a sync of all committed records. True if they are durable or there is no file.</summary>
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

    /// <summary>Requests a sync and waits until the already committed <paramref name="lsn"/> is durable.</summary>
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

    /// <summary>Writes, syncs and seals the WAL on a clean shutdown. No writes may follow.</summary>
    public void Close()
    {
        lock (_gate)
        {
            AwaitIdle();
            wal?.Seal(wal.Mark);
            wal?.Dispose();
        }
    }

    /// <summary>Waits while the size of the keys is out of date, since it would drop too much.</summary>
    /// <remarks>It also waits until the newest segment has the commit mark durably.</remarks>
    private WalTask? BeginDrop() => _hasGrownOnDisk || wal!.LacksDurableMark ? null
        : wal.BeginDrop(Retention?.DropsBefore(wal, _trimTo + 1, _needs) ?? _trimTo + 1);

    private ulong AppendOwn(ReadOnlySpan<byte> record)
    {
        lock (_gate)
        {
            AwaitRoom();
            Append(record);
            return LastLsn;
        }
    }

    private void Append(ReadOnlySpan<byte> record)
    {
        if (RecordNote.IsOn(record))
        {
            Notes.Read(_nextLsn, RecordNote.Of(record));
        }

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

        if (wal is not null && (wal.IsFull || (SyncsEveryWrite && !AreSyncsPaused) || IsStalled))
        {
            Wanted();
        }

        if (hasGrown)
        {
            Grown();
        }
    }

    /// <summary>Hands buffered records to the kernel; false if there are none, or a roll or write is running.</summary>
    /// <param name="isCommit">The caller will send the replies and announce the records.</param>
    private bool TryWrite(bool isCommit)
    {
        WalWrite write;
        lock (_gate)
        {
            var writesMark = IsMarkDue && !isCommit;
            if (wal is null || (wal.WaitingBytes == 0 && !writesMark) || _rolling || (_missedWrite = wal.IsWriting))
            {
                return false;
            }

            Size += wal.WaitingBytes;
            (_writtenMark, _isMarkDue) = (wal.Mark, false);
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

        // Commits and sync requests that other threads made meanwhile are left to the WAL thread.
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

    /// <summary>Publishes the written, committed and released LSNs. The caller holds <c>_gate</c>.</summary>
    /// <returns>Whether the committed or released LSN advanced.</returns>
    private bool Release(ulong commits = 0)
    {
        var committed = Math.Max(Math.Max(_committed, commits), wal?.WrittenLsn ?? 0);
        var written = wal?.WrittenLsn ?? committed;
        if (committed != _committed)
        {
            Timeline?.Written(committed, isShipped: _following);
        }

        // An acknowledgement already means that a node's kernel or disk has the record; it need not be this node.
        var own = wal is not null && Policy == SyncPolicy.Always ? wal.DurableLsn
            : _following || _acked != ulong.MaxValue ? committed
            : written;

        var isMore = committed > _committed || Math.Min(_acked, own) > _released;

        // Order matters: a thread that finds nothing to commit must see its replies released, or it is never woken.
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
        _announced = _released;
        _nextRelease.SetResult();
        _nextRelease = NewSource();
    }
}
