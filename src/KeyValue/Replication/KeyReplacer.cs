using Trefoil.KeyValue.Engine.Persistence;
using Trefoil.KeyValue.Engine.Store;
using Trefoil.KeyValue.Eviction;
using Trefoil.Replication;
using Trefoil.Storage.Files;

namespace Trefoil.KeyValue.Replication;

/// <summary>Changes a replica's keys and log other than by records: installs a snapshot, or rewinds a diverged tail.</summary>
/// <remarks>
/// <code>receiving.rdb → sync, check → free the old keys → load → incoming.rdb (it counts, and the log does not) → log begins anew → dump.rdb</code>
/// Until the rename the old files are as they were, and a failure loads them again. From there on the next start finishes
/// what a crash cut off (<see cref="KeyStorage.Open"/>). Each job runs in the background, and is answered by
/// <see cref="ReplicaInput.Installed"/>.
/// </remarks>
internal sealed class KeyReplacer(
    KeyStorage storage, Keyspace keys, MemoryLimit memory, Action<IOException> fatal, Action<ReplicaInput> post,
    Action<string, Action> run) : IDisposable
{
    private const string Stopping = "the node is stopping";

    private readonly Lock _swapping = new();
    private volatile bool _isBusy;
    private bool _disposed; // under _swapping

    public bool IsBusy => _isBusy;

    /// <summary>Why the last job failed; null if it did not.</summary>
    public string? Problem { get; private set; }

    /// <inheritdoc cref="IRecoverableLog.Tail"/>
    public DivergedTail? Tail { get; set; }

    /// <summary>See <see cref="IReplicatedLog.Install"/>. It takes over the received file.</summary>
    public void Install(ulong transfer, IDiskFile file) => Start("kv-install", transfer, () =>
    {
        var problem = Check(file) ?? SetTailAside() ?? storage.Snapshots.Excluded(Replace);
        if (problem is not (null or Stopping))
        {
            IncomingSnapshot.Delete(storage.Disk);
        }

        return problem;
    });

    /// <summary>See <see cref="IRecoverableLog.Rewind"/>.</summary>
    public void Rewind(ulong number, ulong lsn) => Start("kv-rewind", number, () => storage.Snapshots.Excluded(
        () => SetTailAside() ?? Attempt(() => new KeyReload(storage, keys, memory.LimitAside).Rewind(lsn, Commit))));

    /// <summary>Waits for a swap in progress, which writes to the WAL. Drops a job that is still loading.</summary>
    public void Dispose()
    {
        lock (_swapping)
        {
            _disposed = true;
        }
    }

    /// <summary>Turns a failure that has changed nothing, such as a full disk, into this try's problem.</summary>
    private static string? Attempt(Func<string?> work)
    {
        try
        {
            return work();
        }
        catch (IOException failure) when (failure is not DiskFailure)
        {
            return failure.Message;
        }
    }

    private void Start(string name, ulong number, Func<string?> job)
    {
        _isBusy = true;
        run(name, () =>
        {
            try
            {
                Problem = job();
            }
            catch (IOException failure)
            {
                // The disk may hold either state, and only a restart can determine which.
                fatal(failure);
                throw;
            }

            _isBusy = false;
            post(new ReplicaInput.Installed(number, Problem is null));
        });
    }

    /// <summary>A failure keeps the replica as it is only if it would discard acknowledged writes.</summary>
    private string? SetTailAside()
    {
        if (Tail is not { } tail || !storage.Log.IsWritten)
        {
            return null;
        }

        storage.Log.WaitUntilDurable();
        var problem = Attempt(() => Commit(() => storage.Discarded.SetAside(tail, storage.Log.LastLsn)));
        return tail.WasAcknowledged ? problem : null;
    }

    private string? Commit(Action change)
    {
        using var swapping = _swapping.EnterScope();
        if (_disposed)
        {
            return Stopping;
        }

        change();
        return null;
    }

    /// <summary>Loading checks the file too, but by then the old keys are gone.</summary>
    private string? Check(IDiskFile file) => Attempt(() =>
    {
        using (file)
        {
            file.Sync();
            return keys.TotalCount == 0 || SnapshotFiles.IsIntact(file) ? null : "the snapshot is damaged";
        }
    });

    private string? Replace()
    {
        if (keys.TotalCount > 0)
        {
            keys.Unload();
        }

        var (loaded, load) = (keys.Another(), SnapshotLoad.None);
        var problem = Attempt(() => Load(loaded, out load)) ?? Commit(() => Swap(loaded, load));
        loaded.Discard();
        if (problem is not (null or Stopping) && keys.IsUnloaded)
        {
            keys.Unload(); // This waits until the refused keys are freed.
            _ = Commit(LoadOldKeys);
        }

        return problem;
    }

    /// <summary>Accepts only a complete snapshot of a primary.</summary>
    private string? Load(Keyspace loaded, out SnapshotLoad load)
    {
        using var workers = new ReplayWorkers(storage.RunsInPlace);
        var limit = memory.LimitAside(loaded);
        load = SnapshotReader.Load(storage.Disk, SnapshotFiles.Receiving, loaded, workers, limit);
        if (limit is { IsExceeded: true })
        {
            return memory.RefuseCopy();
        }

        return load.Refusal ?? (load.IsShipped ? null : "the snapshot is not a primary's");
    }

    private void Swap(Keyspace loaded, SnapshotLoad load)
    {
        SnapshotFiles.Publish(storage.Disk, SnapshotFiles.Receiving, SnapshotFiles.Incoming);
        storage.Log.ConsistentLsn = Math.Max(storage.Log.ConsistentLsn, load.LastLsn); // before its keys are visible
        keys.Adopt(loaded);
        RestartLog(load);
        SnapshotFiles.Publish(storage.Disk, SnapshotFiles.Incoming, SnapshotFiles.Current);
        storage.Snapshots.Replaced(load.Bytes);
    }

    /// <summary>Without a WAL the old keys are on no disk, so the replica becomes one that has never had any.</summary>
    private void LoadOldKeys()
    {
        if (!storage.Log.IsWritten)
        {
            RestartLog(SnapshotLoad.None);
            keys.Adopt(keys.Another());
        }
        else if (new KeyReload(storage, keys, static _ => null).FromLog() is { } problem)
        {
            throw new IOException($"This replica's own keys cannot be loaded again: {problem}");
        }
    }

    private void RestartLog(SnapshotLoad load)
    {
        storage.Log.Reset(load.Lsn, load.LastLsn, load.History);
        if (!storage.Log.IsWritten)
        {
            storage.DropLogFiles(load.Lsn + 1);
        }
    }
}
