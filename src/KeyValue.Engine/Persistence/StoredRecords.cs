using Trefoil.KeyValue.Engine.Log;
using Trefoil.Primitives;
using Trefoil.Replication;
using Trefoil.Storage.Files;

namespace Trefoil.KeyValue.Engine.Persistence;

/// <summary>Records that have left the backlog, read from the WAL's files a block ahead of the replicas. Thread-safe.</summary>
/// <param name="storage">Whose WAL it is.</param>
/// <param name="run">Starts a named job in the background.</param>
/// <param name="fetched">Called when a block has been read.</param>
internal sealed class StoredRecords(KeyStorage storage, Action<string, Action> run, Action fetched)
{
    /// <summary>For two replicas: the block that each is sent, the one before for retransmissions, and the next.</summary>
    private const int MostBlocks = 6;

    private readonly Lock _lock = new();
    private List<Block> _blocks = []; // the least recently used first
    private WalFiles? _files;
    private bool _isFetching;
    private ulong _unreadableLsn;

    /// <summary>Never the first LSN: a replica without any record may also lack keys that were loaded from a file.</summary>
    /// <remarks>What is held for an archive counts, because a full copy would leave the replica without it.</remarks>
    public ulong FirstLsn => storage.Log.IsWritten
        ? Math.Max(Math.Max(storage.Log.FirstReadableLsn, 2), Volatile.Read(ref _unreadableLsn) + 1)
        : ulong.MaxValue;

    /// <summary>See <see cref="IRecoverableLog.Prepare"/>.</summary>
    public bool Prepare(ulong lsn)
    {
        lock (_lock)
        {
            var block = Find(lsn);
            var wanted = block?.End ?? lsn;
            if (!_isFetching && wanted < storage.Log.FirstLsn && Find(wanted) is null)
            {
                _isFetching = true;
                var (files, blocks) = (_files ??= new WalFiles(storage.Disk, KeyStorageOptions.LogDirectory), _blocks);
                run("kv-wal-read", () => Fetch(files, wanted, blocks));
            }

            return block is not null;
        }
    }

    /// <summary>See <see cref="IReplicatedLog.Read"/>.</summary>
    public LogCursor Read(LogCursor from, int maxBytes, ByteWriter target)
    {
        lock (_lock)
        {
            return Find(from.Lsn) is { } block ? block.Records.Read(from, block.End - 1, maxBytes, target) : from;
        }
    }

    /// <summary>Frees the blocks. Call it too before the log can be cut or replaced.</summary>
    public void Forget()
    {
        lock (_lock)
        {
            if (_files is not null)
            {
                (_blocks, _files) = ([], null);
            }
        }
    }

    private Block? Find(ulong lsn)
    {
        var block = _blocks.Find(each => each.First <= lsn && lsn < each.End);
        if (block is not null && block != _blocks[^1])
        {
            _blocks.Remove(block);
            _blocks.Add(block);
        }

        return block;
    }

    private void Fetch(WalFiles files, ulong first, List<Block> blocks)
    {
        var last = storage.Log.WrittenLsn;
        var records = new Backlog(first, storage.BufferBytes) { KeepsAll = true };
        var end = first;
        try
        {
            end = files.Read(first, last, storage.BufferBytes, records.Append);
        }
        catch (IOException)
        {
            // The replica gets a snapshot instead.
        }

        lock (_lock)
        {
            _isFetching = false;
            if (end > first)
            {
                blocks.Add(new Block(first, end, records));
                blocks.RemoveRange(0, Math.Max(0, blocks.Count - MostBlocks));
            }
            else if (first <= last && blocks == _blocks)
            {
                Volatile.Write(ref _unreadableLsn, Math.Max(_unreadableLsn, first));
            }
        }

        // A record that is not written yet is asked for again at the next housekeeping.
        if (first <= last)
        {
            fetched();
        }
    }

    private sealed record Block(ulong First, ulong End, Backlog Records);
}
