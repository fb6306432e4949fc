using Trefoil.KeyValue.Engine.Store;
using Trefoil.Storage.Files;

namespace Trefoil.KeyValue.Engine.Persistence;

/// <summary>Replaces keys with what a restart would read from disk: all of them, or those that the log's tail touched.</summary>
/// <remarks>The files are loaded into a second keyspace, which is then swapped in. Each method returns null, or why the
/// keys were left as they are. The caller holds no slot lock.</remarks>
internal sealed class KeyReload(KeyStorage storage, Keyspace keys, Func<Keyspace, LoadLimit?> limitOf)
{
    /// <summary>After so many passes that met a rename or copy from another key, its whole table is rebuilt.</summary>
    private const int MostNarrowPasses = 2;

    /// <summary>Moves can lead through any number of tables, so after this many passes all are rebuilt.</summary>
    private const int MostPartialPasses = 4;

    private const string Unreadable = "the WAL cannot be read";
    private const string TailIsSaved = "its snapshot contains records that the primary does not have";

    private readonly WalFiles _wal = new(storage.Disk, KeyStorageOptions.LogDirectory);

    /// <summary>Takes a snapshot and loads it, unless a record is appended meanwhile (DEBUG RELOAD).</summary>
    public string? FromSnapshot()
    {
        storage.Snapshots.Join();
        var lsn = storage.Log.LastLsn;
        if (!storage.Snapshots.TryStart(isRewrite: false, out _))
        {
            return "no snapshot can be taken now";
        }

        storage.Snapshots.Join();
        return storage.Snapshots.LastError is { Length: > 0 } error ? error : Load(lsn);
    }

    /// <summary>As <see cref="FromSnapshot"/>, from the last snapshot and the WAL after it.</summary>
    public string? FromLog()
    {
        storage.Snapshots.Join();
        if (!storage.Log.IsWritten)
        {
            return "there is no WAL while appendonly is no";
        }

        var lsn = storage.Log.LastLsn;
        storage.Log.WriteAll();
        return Load(lsn);
    }

    /// <summary>Gives a replica's keys the state that they had at <paramref name="lsn"/>, and cuts its WAL there.</summary>
    /// <remarks>No snapshot may be taken meanwhile. <paramref name="commit"/> runs the step that changes things, or
    /// says why it did not.</remarks>
    /// <exception cref="IOException">A file cannot be read, or the cut cannot be prepared. Nothing was changed, unless
    /// it is a <see cref="DiskFailure"/>.</exception>
    public string? Rewind(ulong lsn, Func<Action, string?> commit)
    {
        if (!storage.Log.IsWritten || storage.Log.SavedLsn > lsn)
        {
            return storage.Log.IsWritten ? TailIsSaved : "appendonly is no";
        }

        storage.Log.WaitUntilDurable();
        var touched = new KeySelection();
        if (!_wal.TryReadAll(lsn + 1, storage.Log.LastLsn, (_, record) => touched.AddChangesOf(record)))
        {
            return Unreadable;
        }

        for (var pass = 1; ; pass++)
        {
            var aside = keys.Another();
            try
            {
                var problem = Read(aside, lsn, touched);
                if (problem is not null || !touched.LacksSources)
                {
                    return problem ?? commit(() =>
                    {
                        storage.Log.CutAfter(lsn);
                        keys.CreateTablesOf(aside);
                        keys.Revise(lsn, table => Restore(table, aside.Table(table.Slot), touched));
                    });
                }
            }
            finally
            {
                aside.Discard();
            }

            touched.AddSources(wholeTables: pass >= MostNarrowPasses);
            if (pass >= MostPartialPasses)
            {
                touched.AddAll();
            }
        }
    }

    private static void Restore(SlotTable table, SlotTable rebuilt, KeySelection touched)
    {
        if (touched.IsWhole(table.Slot))
        {
            table.Become(rebuilt);
        }
        else if (touched.Touches(table.Slot))
        {
            table.TakeOver(rebuilt, touched.KeysOf(table.Slot));
        }
    }

    private string? Load(ulong lsn)
    {
        var aside = keys.Another();
        try
        {
            return Read(aside, lsn, only: null)
                ?? (keys.Adopt(aside, () => storage.Log.LastLsn == lsn) ? null : "keys changed meanwhile. Try again");
        }
        finally
        {
            aside.Discard();
        }
    }

    private string? Read(Keyspace aside, ulong lastLsn, KeySelection? only)
    {
        using var workers = new ReplayWorkers(storage.RunsInPlace);
        var limit = limitOf(aside);
        var snapshot = SnapshotReader.Load(storage.Disk, SnapshotFiles.Current, aside, workers, limit, only);
        if (snapshot.Refusal is not null || (only is not null && snapshot.LastLsn > lastLsn))
        {
            return snapshot.Refusal ?? TailIsSaved;
        }

        // The WAL begins later than the snapshot ends only after a run without one, or after it was cut. Its first
        // record then says that no other replica has this state, so a rewind must not drop it.
        var first = Math.Max(snapshot.Lsn + 1, storage.Log.FirstWrittenLsn);
        var replay = new LogReplay(aside, workers, snapshot, limit) { Only = only };
        var isWhole = storage.Log.IsWritten
            ? _wal.TryReadAll(first, lastLsn, (lsn, record) => replay.Visit(WalStep.Record, lsn, record))
            : snapshot.Lsn >= lastLsn;
        replay.Finish();
        var hidesGap = only is not null && first > snapshot.Lsn + 1 && lastLsn < first;
        var isTrimmed = first > snapshot.LastLsn + 1 || hidesGap;
        return replay.Refusal
            ?? (isWhole && !isTrimmed ? null : "the files lack some changes. Run SAVE")
            ?? (limit is { IsExceeded: true } ? "there is no memory for a second copy of the keys" : null);
    }
}
