using Trefoil.KeyValue.Store;

namespace Trefoil.KeyValue.Persistence;

/// <summary>Replaces the keys with what a restart would read from disk, for DEBUG RELOAD and DEBUG LOADAOF.</summary>
/// <remarks>The files are loaded into a second keyspace, which is swapped in only if no record was appended meanwhile.
/// The state at that LSN is unchanged, so the WAL and replicas are unaffected. The caller holds no slot lock.</remarks>
internal sealed class KeyReload(KeyStorage storage, Keyspace keys, Func<Keyspace, LoadLimit?> limitOf)
{
    /// <summary>Takes a snapshot and loads it. Returns null, or why the keys were left as they are.</summary>
    public string? FromSnapshot()
    {
        storage.Snapshots.Join();
        var lsn = storage.Log.LastLsn;
        if (!storage.Snapshots.TryStart(isRewrite: false, out _))
        {
            return "no snapshot can be taken now";
        }

        storage.Snapshots.Join();
        return storage.Snapshots.LastError is { Length: > 0 } error ? error : Load(lsn, replaysLog: false);
    }

    /// <summary>As <see cref="FromSnapshot"/>, from the last snapshot and the WAL after it.</summary>
    public string? FromLog()
    {
        storage.Snapshots.Join();
        return storage.Log.IsWritten
            ? Load(storage.Log.LastLsn, replaysLog: true)
            : "there is no WAL while appendonly is no";
    }

    private string? Load(ulong lsn, bool replaysLog)
    {
        var aside = keys.Another();
        try
        {
            return Read(aside, lsn, replaysLog)
                ?? (keys.Adopt(aside, () => storage.Log.LastLsn == lsn) ? null : "keys changed meanwhile. Try again");
        }
        finally
        {
            aside.Discard();
        }
    }

    private string? Read(Keyspace aside, ulong lastLsn, bool replaysLog)
    {
        using var workers = new ReplayWorkers(storage.RunsInPlace);
        var limit = limitOf(aside);
        var snapshot = SnapshotReader.Load(storage.Disk, SnapshotFiles.Current, aside, workers, limit);
        var replay = new LogReplay(aside, workers, snapshot, limit);
        if (replaysLog && snapshot.Refusal is null)
        {
            storage.Log.ReadBack(snapshot.Lsn + 1, (lsn, record) => replay.Visit(Storage.WalStep.Record, lsn, record));
            replay.Finish();
        }

        return snapshot.Refusal ?? replay.Refusal
            ?? (snapshot.Lsn + (ulong)replay.Records < lastLsn ? "the files lack some changes. Run SAVE" : null)
            ?? (limit is { IsExceeded: true } ? "there is no memory for a second copy of the keys" : null);
    }
}
