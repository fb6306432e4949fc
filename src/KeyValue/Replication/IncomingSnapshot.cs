using Trefoil.KeyValue.Engine.Persistence;
using Trefoil.KeyValue.Eviction;
using Trefoil.Replication;
using Trefoil.Storage.Files;

namespace Trefoil.KeyValue.Replication;

/// <summary>Receives a primary's snapshot into a file. The core's driver calls it.</summary>
internal sealed class IncomingSnapshot(IDisk disk, DiskRoom room, MemoryLimit memory, Action<string, Action> run)
    : IDisposable
{
    /// <summary>The file is synced in the background after so many bytes, so that little is left to sync at the end.</summary>
    private const int SyncEveryBytes = 4 << 20;

    private const int MaxExtrapolation = 8;

    private IDiskFile? _file;
    private ulong _transfer;
    private long _length;
    private long _syncedLength;
    private volatile bool _isSyncing;

    /// <summary>Why the last snapshot could not be written; null if it could.</summary>
    public string? Problem { get; private set; }

    /// <summary>See <see cref="IRecoverableLog.RefusalOf"/>.</summary>
    public string? RefusalOf(long length, long received)
    {
        // The length is extrapolated from the keys so far, so a few large ones at the start must not decide.
        var likely = Math.Min(length, MaxExtrapolation * received);
        if (likely - received > room.ForRewrites)
        {
            return $"a snapshot of about {length >> 20} MiB does not fit on its disk. Free space on it, or enlarge it";
        }

        if (!memory.MayHold(likely))
        {
            return memory.RefuseCopy();
        }

        return received > 0 ? Problem : null;
    }

    /// <summary>See <see cref="IReplicatedLog.Receive"/>. After a failed write the other parts are ignored.</summary>
    public void Receive(ulong transfer, long offset, ReadOnlySpan<byte> part)
    {
        try
        {
            if (room.StopsRewrites)
            {
                throw new IOException("the disk is full");
            }

            if (offset == 0)
            {
                Begin(transfer);
            }

            if (_file is { } file && transfer == _transfer && offset <= _length)
            {
                room.Rewrite(file, offset, part);
                _length = Math.Max(_length, offset + part.Length);
                SyncBehind();
            }
        }
        catch (IOException failure)
        {
            Problem = $"the snapshot cannot be written: {failure.Message}";
            Discard();
        }
    }

    /// <summary>The file of this transfer, which the caller then owns; null if it has not arrived.</summary>
    public IDiskFile? Take(ulong transfer)
    {
        var file = transfer == _transfer ? _file : null;
        _file = file is null ? _file : null;
        return file;
    }

    /// <summary>Deletes what has arrived of an unfinished snapshot, which would only take disk space.</summary>
    public void Discard()
    {
        if (_file is not null)
        {
            Dispose();
            Delete(disk);
        }
    }

    /// <summary>Deletes the received file, if the disk allows.</summary>
    public static void Delete(IDisk disk)
    {
        try
        {
            disk.Delete(SnapshotFiles.Receiving);
        }
        catch (IOException)
        {
            // Left behind until the next snapshot or start.
        }
    }

    public void Dispose()
    {
        _file?.Dispose();
        _file = null;
    }

    private void Begin(ulong transfer)
    {
        Dispose();
        (_transfer, _length, _syncedLength, Problem) = (transfer, 0, 0, null);
        disk.CreateDirectory(KeyStorageOptions.SnapshotDirectory);
        _file = disk.Open(SnapshotFiles.Receiving, create: true);
        _file.Truncate(0);
    }

    private void SyncBehind()
    {
        if (_length - _syncedLength < SyncEveryBytes || _isSyncing)
        {
            return;
        }

        (_syncedLength, _isSyncing) = (_length, true);
        run("kv-receive", () =>
        {
            try
            {
                using var file = disk.Open(SnapshotFiles.Receiving, create: false);
                file.Sync();
            }
            catch (IOException)
            {
                // The file is gone, or its last sync fails too: an error is reported to every open handle.
            }

            _isSyncing = false;
        });
    }
}
