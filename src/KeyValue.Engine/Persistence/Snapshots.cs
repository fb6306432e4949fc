using Trefoil.KeyValue.Engine.Log;
using Trefoil.KeyValue.Engine.Store;
using Trefoil.Replication;
using Trefoil.Storage.Files;

namespace Trefoil.KeyValue.Engine.Persistence;

/// <summary>Takes background snapshots, one at a time, and trims the WAL. Serves BGSAVE, SAVE and
/// BGREWRITEAOF.</summary>
/// <remarks>In Redis, a save and a log rewrite produce two files. Here the snapshot is the rewritten log: once it is
/// durable, and the WAL is durable up to the snapshot's newest record, the covered segments are deleted.</remarks>
internal sealed class Snapshots(IDisk disk, Keyspace keys, KeyLog log, TimeProvider time, long lastBytes, Func<string, Action, Action> background) : IDisposable
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan LookEvery = TimeSpan.FromMilliseconds(20);

    private readonly Lock _starting = new();
    private bool _mayWait;
    private volatile bool _cancelled;
    private volatile bool _excluded;
    private volatile bool _calledOff;
    private volatile bool _inProgress;
    private volatile SnapshotWriter? _writer;
    private Action? _join;
    private long _startedTicks;
    private ulong _covered;

    public DiskRoom Room { get; init; } = new();

    public bool InProgress => _inProgress;

    /// <summary>Completes when the latest snapshot ends; true if it is durable.</summary>
    public Task<bool> Current { get; private set; } = Task.FromResult(false);

    /// <summary>Whether the running snapshot was requested as a log rewrite.</summary>
    public bool IsRewrite { get; private set; }

    /// <summary>Keys written by the running snapshot.</summary>
    public long KeysSoFar => _writer?.Keys ?? 0;

    /// <summary>End of the last successful snapshot in Unix seconds (LASTSAVE); initially the startup time.</summary>
    public long LastSavedAt { get; private set; } = time.GetUtcNow().ToUnixTimeSeconds();

    /// <summary>Time of the last attempt, successful or not, in Unix seconds.</summary>
    public long LastTriedAt { get; private set; }

    /// <summary>Duration of the last snapshot; -1 before the first.</summary>
    public long LastSeconds { get; private set; } = -1;

    /// <summary>Elapsed time of the running snapshot; -1 if there is none.</summary>
    public long CurrentSeconds => InProgress ? (long)time.GetElapsedTime(_startedTicks).TotalSeconds : -1;

    /// <summary>The last snapshot's error; empty if it had none.</summary>
    public string LastError { get; private set; } = "";

    /// <summary>Successful snapshots since startup.</summary>
    public long Saves { get; private set; }

    /// <summary>Successful snapshots that were requested as log rewrites.</summary>
    public long Rewrites { get; private set; }

    public long FailuresInRow { get; private set; }

    /// <summary>Size of the last snapshot.</summary>
    public long LastBytes { get; private set; } = lastBytes;

    /// <summary>Starts a snapshot; false if one is running or the state matches no single LSN
    /// (<see cref="KeyLog.IsConsistent"/>). The task completes when it ends, with true if it is durable.</summary>
    /// <remarks>One that <paramref name="mayWait"/> is published only once the shard has acknowledged its records, or
    /// after <see cref="Patience"/>. A record in the snapshot can no longer be rewound.</remarks>
    public bool TryStart(bool isRewrite, out Task<bool> done, bool mayWait = false)
    {
        lock (_starting)
        {
            if (InProgress || _cancelled || _excluded || !log.IsConsistent || keys.IsUnloaded)
            {
                done = Task.FromResult(false);
                return false;
            }

            var finished = new TaskCompletionSource<bool>(TaskCreationOptions.RunContinuationsAsynchronously);
            Current = done = finished.Task;
            (IsRewrite, _mayWait, _calledOff, _inProgress) = (isRewrite, mayWait, false, true);
            _startedTicks = time.GetTimestamp();
            LastTriedAt = time.GetUtcNow().ToUnixTimeSeconds();
            _join = Begin(finished);
            return true;
        }
    }

    /// <summary>What the next snapshot, or the running one, has yet to write before the WAL can be trimmed; about.</summary>
    public long BytesToWrite() =>
        log.IsWritten ? Math.Max(0, Math.Min(keys.Bytes, LastBytes + log.Size) - (_writer?.Bytes ?? 0)) : 0;

    /// <summary>Cancels the running snapshot unless it is already written. This is not a failure.</summary>
    public void CallOff() => _calledOff = true;

    /// <summary>Blocks until the running snapshot ends. The caller holds no slot lock.</summary>
    public void Join() => _join?.Invoke();

    /// <summary>Cancels the running snapshot, and starts no other until the work is done.</summary>
    public T Excluded<T>(Func<T> work)
    {
        Action? running;
        lock (_starting)
        {
            _excluded = true;
            running = _join;
        }

        running?.Invoke();
        try
        {
            return work();
        }
        finally
        {
            _excluded = false;
        }
    }

    /// <summary>A primary's snapshot of this length has become the current one.</summary>
    public void Replaced(long bytes)
    {
        LastBytes = bytes;
        LastSavedAt = time.GetUtcNow().ToUnixTimeSeconds();
    }

    /// <summary>Cancels the running snapshot and prevents new ones.</summary>
    public void Dispose()
    {
        lock (_starting)
        {
            _cancelled = true;
        }

        _join?.Invoke();
    }

    /// <summary>The caller may be an I/O thread, so all disk access happens in the background.</summary>
    private Action Begin(TaskCompletionSource<bool> finished)
    {
        (_covered, var history) = log.SnapshotBegins();
        return background("kv-snapshot", () => Run(history, finished));
    }

    private void Run(EpochHistory history, TaskCompletionSource<bool> finished)
    {
        IDiskFile? file = null;
        string? problem;
        try
        {
            disk.CreateDirectory(KeyStorageOptions.SnapshotDirectory);
            file = disk.Open(SnapshotFiles.Temporary, create: true);
            file.Truncate(0);
            var writer = _writer = new SnapshotWriter(file, keys)
            {
                Room = Room,
                History = history,
                IsOfOneLsn = keys.IsStandalone && !(IsRewrite && log.IsWritten),
            };
            var isWhole = writer.Run(_covered, time.GetUtcNow().ToUnixTimeMilliseconds(), MustStop)
                && AwaitAcknowledged(writer.LastLsn);
            problem = _calledOff ? "" : isWhole ? null : _cancelled ? "the server stops" : "";
            file.Dispose();
            if (problem is null)
            {
                Publish(writer.Bytes);
            }
        }
#pragma warning disable CA1031 // Whatever it is (a full disk, too little memory): a snapshot that fails costs nothing but itself.
        catch (Exception failure)
#pragma warning restore CA1031
        {
            // The old snapshot and the WAL still hold everything.
            file?.Dispose();
            problem = failure.Message;
        }

        if (problem is not null)
        {
            Discard();
        }

        Finish(problem);
        finished.SetResult(problem is null);
    }

    /// <summary>What a snapshot has written in vain would only take disk space.</summary>
    private void Discard()
    {
        try
        {
            disk.Delete(SnapshotFiles.Temporary);
        }
        catch (IOException)
        {
            // Left behind until the next snapshot or start.
        }
    }

    /// <summary>A snapshot that took the last free bytes would make the WAL fail, which ends the process.</summary>
    private bool MustStop() => Room.StopsRewrites ? throw new IOException("the disk is full") : IsCancelled();

    private bool IsCancelled() => _cancelled || _excluded || _calledOff;

    /// <summary>False if it was cancelled meanwhile.</summary>
    private bool AwaitAcknowledged(ulong lsn)
    {
        var began = time.GetTimestamp();
        while (_mayWait && log.IsWritten && time.GetElapsedTime(began) < Patience
            && !log.AwaitAcknowledged(Math.Max(lsn, _covered), LookEvery))
        {
            if (IsCancelled())
            {
                return false;
            }
        }

        return true;
    }

    /// <summary>Syncs the WAL up to the snapshot's newest record before publishing it. Otherwise a power cut could
    /// leave one slot's newer state beside another's older state.</summary>
    private void Publish(long bytes)
    {
        log.WaitUntilDurable();
        SnapshotFiles.Publish(disk, SnapshotFiles.Temporary, SnapshotFiles.Current);
        log.SnapshotSaved();
        LastBytes = bytes;
        LastSavedAt = time.GetUtcNow().ToUnixTimeSeconds();
        Saves++;
        Rewrites += IsRewrite ? 1 : 0;
    }

    /// <summary><paramref name="problem"/> is null on success and empty on cancellation.</summary>
    private void Finish(string? problem)
    {
        if (problem is not "")
        {
            LastError = problem ?? "";
            FailuresInRow = problem is null ? 0 : FailuresInRow + 1;
        }

        LastSeconds = (long)time.GetElapsedTime(_startedTicks).TotalSeconds;
        _writer?.Dispose();
        _writer = null;
        _inProgress = false;
    }
}
