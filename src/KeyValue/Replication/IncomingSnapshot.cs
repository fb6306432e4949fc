using Trefoil.KeyValue.Eviction;
using Trefoil.KeyValue.Persistence;
using Trefoil.KeyValue.Store;
using Trefoil.Replication;
using Trefoil.Storage;

namespace Trefoil.KeyValue.Replication;

/// <summary>A primary's snapshot on its way into this store: received into a file, checked, loaded aside, swapped in whole.</summary>
/// <remarks>
/// <code>receiving.rdb → sync → load aside → incoming.rdb (from here on it counts, and the log does not) → swap, log begins anew → dump.rdb</code>
/// Until the rename everything is as it was; from there on the next start finishes what a crash cut off (<see cref="KeyStorage.Open"/>).
/// </remarks>
internal sealed class IncomingSnapshot(
    KeyStorage storage, Keyspace keys, MemoryLimit memory, Action<IOException> fatal, Action<ReplicaInput> post,
    Action<string, Action> run) : IDisposable
{
    private readonly Lock _swapping = new();
    private IDiskFile? _file;
    private ulong _transfer;
    private volatile bool _installing;
    private bool _disposed; // under _swapping

    /// <summary>See <see cref="IReplicatedLog.Receive"/>. A failed write is detected at verification.</summary>
    public void Receive(ulong transfer, long offset, ReadOnlySpan<byte> part)
    {
        if (_installing)
        {
            return;
        }

        try
        {
            if (offset == 0)
            {
                Begin(transfer);
            }

            if (_file is { } file && transfer == _transfer && offset <= file.Length)
            {
                file.Write(offset, part);
            }
        }
        catch (IOException)
        {
            Forget();
        }
    }

    /// <summary>See <see cref="IReplicatedLog.Install"/>.</summary>
    public void Install(ulong transfer)
    {
        if (_installing || _file is not { } file || transfer != _transfer)
        {
            post(new ReplicaInput.Installed(transfer, false));
            return;
        }

        _installing = true;
        _file = null;
        run("kv-install", () => Run(transfer, file));
    }

    /// <summary>Waits for a swap in progress, which writes to the WAL. Drops a snapshot still loading.</summary>
    public void Dispose()
    {
        lock (_swapping)
        {
            _disposed = true;
        }

        Forget();
    }

    private void Run(ulong transfer, IDiskFile file)
    {
        var (isGood, aside) = (false, keys.Another());
        try
        {
            isGood = TryInstall(file, aside);
        }
        catch (DiskFailure failure)
        {
            fatal(failure);
            throw;
        }
        catch (IOException failure)
        {
            // The disk may hold either state, and only a restart can determine which.
            fatal(failure);
            throw;
        }

        aside.Discard(); // The next try may come long before a collection would free a refused copy.
        _installing = false;
        post(new ReplicaInput.Installed(transfer, isGood));
    }

    private bool TryInstall(IDiskFile file, Keyspace aside)
    {
        if (!TryLoad(file, aside, out var load))
        {
            return false;
        }

        using var swapping = _swapping.EnterScope();
        if (_disposed)
        {
            return false;
        }

        storage.Snapshots.Replace(load.Bytes, () =>
        {
            SnapshotFiles.Publish(storage.Disk, SnapshotFiles.Receiving, SnapshotFiles.Incoming);
            storage.Log.ConsistentLsn = Math.Max(storage.Log.ConsistentLsn, load.LastLsn); // before its keys are visible
            keys.Adopt(aside);
            storage.Log.Reset(load.Lsn, load.LastLsn, load.History);
            if (!storage.Log.IsWritten)
            {
                storage.DropLogFiles(load.Lsn + 1);
            }

            SnapshotFiles.Publish(storage.Disk, SnapshotFiles.Incoming, SnapshotFiles.Current);
        });
        return true;
    }

    /// <summary>Accepts only a complete, durable snapshot of a primary. A full disk fails only this try.</summary>
    private bool TryLoad(IDiskFile file, Keyspace aside, out SnapshotLoad load)
    {
        load = SnapshotLoad.None;
        try
        {
            using (file)
            {
                file.Sync();
            }

            using var workers = new ReplayWorkers(storage.RunsInPlace);
            var limit = memory.LimitAside(aside);
            load = SnapshotReader.Load(storage.Disk, SnapshotFiles.Receiving, aside, workers, limit);
            if (limit is { IsExceeded: true })
            {
                memory.WarnOfFullCopy();
                return false;
            }

            return load is { Refusal: null, IsShipped: true };
        }
        catch (IOException failure) when (failure is not DiskFailure)
        {
            return false;
        }
    }

    private void Begin(ulong transfer)
    {
        Forget();
        storage.Disk.CreateDirectory(KeyStorageOptions.SnapshotDirectory);
        _file = storage.Disk.Open(SnapshotFiles.Receiving, create: true);
        _file.Truncate(0);
        _transfer = transfer;
    }

    private void Forget()
    {
        _file?.Dispose();
        _file = null;
    }
}
